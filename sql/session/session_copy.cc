// Runs COPY FROM STDIN and COPY TO STDOUT.
//
// COPY FROM first receives all rows, which spill to disk, and then inserts them as one statement.
// A slow client therefore holds no locks, and the statement can be retried after a conflict.
#include <algorithm>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "sql/commands/copy/copy_format.h"
#include "sql/exec/spill/row_store.h"
#include "sql/frame/settings/search_path.h"
#include "sql/session/session_core.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;

// The table and the columns that a COPY FROM named when it began.
struct CopyTarget {
  TableId table;
  std::string name;
  std::vector<Column> columns = {};
};

namespace {

// Reads the received rows, and leaves them in place for another attempt.
class ReceivedRows final : public Cursor {
 public:
  ReceivedRows(const RowStore* rows, CopyProgress* progress) : rows_(*rows), progress_(*progress) {}

  Task<absl::StatusOr<Batch>> Next() override {
    ShowProgress();
    co_return CollectBatch(rows_.size() - next_, [this]() -> absl::StatusOr<Row> {
      ASSIGN_OR_RETURN(const Row* const row, reader_.Get(next_++));
      return *row;
    });
  }

 private:
  void ShowProgress() {
    const runtime::OnLoop on_loop;
    progress_.rows = static_cast<int64_t>(next_);
  }

  const RowStore& rows_;
  RowStore::Reader reader_{&rows_};
  CopyProgress& progress_;
  size_t next_ = 0;
};

Task<absl::Status> ReceiveRows(ResultSink* sink, CopyReader* reader, RowStore* rows,
                               CopyProgress* progress) {
  constexpr size_t kSliceBytes = 16 << 10;  // A client may send all its data in one message.
  std::vector<Row> parsed;
  const auto store = [&]() -> absl::Status {
    for (Row& row : parsed) RETURN_IF_ERROR(rows->Add(std::move(row)));
    parsed.clear();
    return runtime::CheckInterrupt();
  };
  for (;;) {
    CO_ASSIGN_OR_RETURN(const std::optional<std::string> piece, co_await sink->CopyData());
    if (!piece.has_value()) break;
    for (size_t at = 0; at < piece->size(); at += kSliceBytes) {
      CO_RETURN_IF_ERROR(reader->Add(absl::string_view(*piece).substr(at, kSliceBytes), &parsed));
      CO_RETURN_IF_ERROR(store());
    }
    progress->bytes += std::ssize(*piece);
  }
  CO_RETURN_IF_ERROR(reader->Finish(&parsed));
  co_return store();
}

absl::StatusOr<CopyTarget> FindCopyTarget(const syntax::Copy& copy,
                                          const std::shared_ptr<const Catalog>& catalog) {
  // The planner checks the names before the client is asked for data.
  RETURN_IF_ERROR(PlanCopyFrom(copy, catalog).status());
  ASSIGN_OR_RETURN(const Table* const table,
                   ResolveTable(*catalog, copy.table.name, copy.position));
  CopyTarget target{.table = table->id, .name = table->name};
  for (const Column& column : table->columns) {
    if (copy.columns.empty() && !column.hidden && !column.generated())
      target.columns.push_back(column);
  }
  for (const std::string& name : copy.columns) {
    target.columns.push_back(table->columns[*table->FindColumn(name)]);
  }
  return target;
}

// The schema may change while the client sends. Columns are followed by id, so values reach the
// columns that they were sent for, whatever has been added, dropped or renamed around them.
absl::StatusOr<PlannedStatement> PlanCopyInto(const CopyTarget& target,
                                              const std::shared_ptr<const Catalog>& catalog) {
  const Table* const table = catalog->FindTable(target.table);
  if (table == nullptr) {
    return SqlError(sqlstate::kUndefinedTable,
                    absl::StrCat("relation \"", target.name, "\" was dropped during COPY"));
  }
  syntax::Copy copy{.table = {.name = {table->schema, table->name}}, .from = true};
  for (const Column& column : target.columns) {
    const auto now = std::ranges::find(table->columns, column.id, &Column::id);
    if (now == table->columns.end() || now->type != column.type) {
      return SqlError(sqlstate::kUndefinedColumn,
                      absl::StrCat("column \"", column.name, "\" of relation \"", target.name,
                                   "\" was dropped or changed during COPY"));
    }
    copy.columns.push_back(now->name);
  }
  // To the planner, an empty list means all columns.
  if (copy.columns.empty() && !std::ranges::all_of(table->columns, &Column::hidden)) {
    return SqlError(sqlstate::kBadCopyFormat,
                    "missing data for a column that was added during COPY");
  }
  return PlanCopyFrom(copy, catalog);
}

// COPY table TO is COPY (SELECT columns FROM table) TO.
syntax::Select SelectAll(const syntax::Copy& copy) {
  syntax::Select select{.position = copy.position};
  const auto add = [&](syntax::Expression::Node node) {
    select.items.push_back({std::make_unique<syntax::Expression>(std::move(node), copy.position)});
  };
  for (const std::string& column : copy.columns) add(syntax::ColumnName{{column}});
  if (copy.columns.empty()) add(syntax::Star{});
  auto from = std::make_unique<syntax::FromItem>();
  from->node = syntax::TableName{.name = copy.table.name};
  from->position = copy.position;
  select.from.push_back(std::move(from));
  return select;
}

}  // namespace

// The state of a running COPY FROM.
struct Session::Core::Loading {
  Loading(CopyTarget into, const MemoryLimits& limits) : target(std::move(into)), memory(limits) {}

  CopyTarget target;
  MemoryBudget memory;
  RowStore rows{&memory};
};

Task<absl::Status> Session::Core::Copy(const BoundStatement* bound, ResultSink* sink) {
  const auto& copy = std::get<syntax::Copy>(bound->statement->node);
  record_.copy = {.running = true, .from = copy.from};
  const absl::Cleanup ended = [this] { record_.copy = {}; };
  if (copy.from) co_return co_await CopyFrom(&copy, sink);
  CO_ASSIGN_OR_RETURN(const CopyOptions options, ReadCopyOptions(copy));
  BoundStatement query;
  if (copy.query != nullptr) {
    query = bound->Within(*copy.query);
  } else {
    query = BoundStatement::Of(
        std::make_shared<ParsedStatement>(syntax::Statement{.node = SelectAll(copy)}));
  }
  const auto work = [this, &copy, options, query](
                        const BoundStatement*, SqlTransaction* transaction, ResultSink* results) {
    return CopyTo(&copy, &query, &options, transaction, results);
  };
  BlockStep step{.work = work, .statement = bound};
  co_return co_await Transact(std::move(step), /*writes=*/false, sink);
}

Task<absl::Status> Session::Core::CopyTo(const syntax::Copy* copy, const BoundStatement* query,
                                         const CopyOptions* options, SqlTransaction* transaction,
                                         ResultSink* sink) {
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<QueryRun> run,
                      co_await OpenQuery(query, transaction, /*measure=*/false));
  std::vector<CopyColumn> columns;
  for (const OutputColumn& column : run->plan().plan->output) {
    columns.push_back({column.name, column.type});
  }
  CO_RETURN_IF_ERROR(ApplyColumnOptions(*copy, &columns));
  const ResultSink::CopyFormat format{.binary = options->format == CopyOptions::Format::kBinary,
                                      .columns = columns.size()};
  const CopyWriter writer(*options, std::move(columns), &format_);
  CO_ASSIGN_OR_RETURN(Batch batch, co_await run->Next());
  CO_RETURN_IF_ERROR(transaction->CheckSnapshot());
  CO_RETURN_IF_ERROR(co_await sink->BeginCopyOut(format));
  // The binary header shares a message with what follows it: drivers expect one message per row.
  std::string header = writer.Header();
  if (!format.binary && !header.empty()) {
    CO_RETURN_IF_ERROR(co_await sink->PutCopyData(std::exchange(header, {})));
  }
  if (copy->query == nullptr && !run->plan().relations.empty())
    record_.copy.relation = static_cast<int64_t>(run->plan().relations[0].value());
  record_.copy.rows = record_.copy.bytes = 0;  // An earlier attempt may have counted some.
  while (!batch.empty()) {
    for (const Row& row : batch) {
      std::string data = std::exchange(header, {}) + writer.Write(row);
      record_.copy.bytes += std::ssize(data);
      CO_RETURN_IF_ERROR(co_await sink->PutCopyData(std::move(data)));
    }
    record_.copy.rows += std::ssize(batch);
    CO_ASSIGN_OR_RETURN(batch, co_await run->Next());
  }
  if (std::string trailer = header + writer.Trailer(); !trailer.empty()) {
    CO_RETURN_IF_ERROR(co_await sink->PutCopyData(std::move(trailer)));
  }
  CO_RETURN_IF_ERROR(co_await sink->EndCopyOut());
  co_return co_await sink->Complete(absl::StrCat("COPY ", record_.copy.rows));
}

Task<absl::Status> Session::Core::CopyFrom(const syntax::Copy* copy, ResultSink* sink) {
  CO_ASSIGN_OR_RETURN(const CopyOptions options, ReadCopyOptions(*copy));
  CO_RETURN_IF_ERROR(CheckWritable("COPY FROM"));
  CO_RETURN_IF_ERROR(co_await UseNewestCatalog());
  CO_ASSIGN_OR_RETURN(CopyTarget target, FindCopyTarget(*copy, VisibleCatalog()));
  std::vector<CopyColumn> columns;
  for (const Column& column : target.columns) columns.push_back({column.name, column.type});
  CO_RETURN_IF_ERROR(ApplyColumnOptions(*copy, &columns));
  record_.copy.relation = static_cast<int64_t>(target.table.value());
  CO_RETURN_IF_ERROR(co_await sink->BeginCopyIn(
      {.binary = options.format == CopyOptions::Format::kBinary, .columns = columns.size()}));
  CopyReader reader(options, std::move(columns), &format_);
  const auto loading = std::make_shared<Loading>(std::move(target), Environment().memory);
  const RowStore& rows = loading->rows;
  CO_RETURN_IF_ERROR(co_await ReceiveRows(sink, &reader, &loading->rows, &record_.copy));
  const auto work = [this, loading](const BoundStatement*, SqlTransaction* transaction,
                                    ResultSink*) { return InsertRows(loading.get(), transaction); };
  BlockStep step{.work = work, .bytes = rows.bytes() + loading->memory.file_bytes()};
  if (!rows.empty())
    CO_RETURN_IF_ERROR(co_await Transact(std::move(step), /*writes=*/true, /*sink=*/nullptr));
  co_return co_await sink->Complete(absl::StrCat("COPY ", rows.size()));
}

Task<absl::Status> Session::Core::InsertRows(const Loading* loading, SqlTransaction* transaction) {
  CO_ASSIGN_OR_RETURN(catalog_, co_await transaction->BeginQuery());
  CO_ASSIGN_OR_RETURN(PlannedStatement planned, PlanCopyInto(loading->target, VisibleCatalog()));
  CO_RETURN_IF_ERROR(co_await transaction->Admit(&planned));
  transaction->SetLockTimeout(settings_.effects().lock_timeout);
  HideWritesFromPortals(*transaction);
  QueryRun run(std::make_shared<const PlannedStatement>(std::move(planned)), transaction,
               Environment(), {});
  CO_RETURN_IF_ERROR(run.Open(std::make_unique<ReceivedRows>(&loading->rows, &record_.copy)));
  for (bool more = true; more;) {
    CO_ASSIGN_OR_RETURN(const Batch batch, co_await run.Next());
    more = !batch.empty();
  }
  co_return absl::OkStatus();
}

}  // namespace sql
