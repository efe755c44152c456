// Runs COPY FROM STDIN and COPY TO STDOUT.
//
// Outside a transaction block, data is committed in parts of about half the transaction size limit.
// Inside a block, all data belongs to the block, unless FREEZE allows committing it early.
#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/session/copy_format.h"
#include "sql/session/search_path.h"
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

// A cursor over rows in memory, which must outlive it.
class GivenRows final : public Cursor {
 public:
  explicit GivenRows(absl::Span<const Row> rows) : rows_(rows) {}

  Task<absl::StatusOr<Batch>> Next() override {
    const absl::Span<const Row> next = rows_.subspan(0, kBatchRows);
    rows_.remove_prefix(next.size());
    co_return Batch(next.begin(), next.end());
  }

 private:
  absl::Span<const Row> rows_;
};

absl::StatusOr<CopyTarget> FindCopyTarget(const syntax::Copy& copy,
                                          const std::shared_ptr<const Catalog>& catalog) {
  // The planner checks the names before the client is asked for data.
  RETURN_IF_ERROR(PlanCopyFrom(copy, catalog).status());
  ASSIGN_OR_RETURN(const Table* const table,
                   ResolveTable(*catalog, copy.table.name, copy.position));
  CopyTarget target{.table = table->id, .name = table->name};
  for (const Column& column : table->columns) {
    if (copy.columns.empty() && !column.hidden) target.columns.push_back(column);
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
                                   "\" was dropped during COPY"));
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
  CopyTarget target;
  // The current estimate of how many rows fit into one transaction.
  size_t rows_max = std::numeric_limits<size_t>::max();
  uint64_t written = 0;
};

Task<absl::Status> Session::Core::Copy(const BoundStatement* bound, ResultSink* sink) {
  const auto& copy = std::get<syntax::Copy>(bound->statement->node);
  if (copy.from) co_return co_await CopyFrom(&copy, sink);
  CO_ASSIGN_OR_RETURN(const CopyOptions options, ReadCopyOptions(copy));
  BoundStatement query;
  if (copy.query != nullptr) {
    query = bound->Within(*copy.query);
  } else {
    query = BoundStatement::Of(
        std::make_shared<ParsedStatement>(syntax::Statement{.node = SelectAll(copy)}));
  }
  const Work work = [&](SqlTransaction* transaction, ResultSink* results) {
    return CopyTo(&copy, &query, &options, transaction, results);
  };
  co_return co_await Transact(work, /*writes=*/false, sink);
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
  uint64_t rows = 0;
  while (!batch.empty()) {
    for (const Row& row : batch) {
      CO_RETURN_IF_ERROR(co_await sink->PutCopyData(std::exchange(header, {}) + writer.Write(row)));
    }
    rows += batch.size();
    CO_ASSIGN_OR_RETURN(batch, co_await run->Next());
  }
  if (std::string trailer = header + writer.Trailer(); !trailer.empty()) {
    CO_RETURN_IF_ERROR(co_await sink->PutCopyData(std::move(trailer)));
  }
  CO_RETURN_IF_ERROR(co_await sink->EndCopyOut());
  co_return co_await sink->Complete(absl::StrCat("COPY ", rows));
}

Task<absl::Status> Session::Core::CopyFrom(const syntax::Copy* copy, ResultSink* sink) {
  CO_ASSIGN_OR_RETURN(const CopyOptions options, ReadCopyOptions(*copy));
  CO_RETURN_IF_ERROR(CheckWritable("COPY FROM"));
  if (!options.freeze || !block_.open()) co_return co_await Load(copy, &options, sink);
  // With FREEZE, commit the block so far, load the rows, and then open a new block.
  if (block_.transaction()->begun()) {
    Warn("00000", "COPY WITH (FREEZE) commits what the transaction has done before");
  }
  const bool is_explicit = block_.is_explicit();
  CO_RETURN_IF_ERROR(co_await CommitBlock());
  const absl::Status loaded = co_await Load(copy, &options, sink);
  block_.Open(is_explicit, WriteOptions());
  co_return loaded;
}

Task<absl::Status> Session::Core::Load(const syntax::Copy* copy, const CopyOptions* options,
                                       ResultSink* sink) {
  CO_RETURN_IF_ERROR(co_await UseNewestCatalog());
  CO_ASSIGN_OR_RETURN(CopyTarget target, FindCopyTarget(*copy, VisibleCatalog()));
  std::vector<CopyColumn> columns;
  for (const Column& column : target.columns) columns.push_back({column.name, column.type});
  CO_RETURN_IF_ERROR(ApplyColumnOptions(*copy, &columns));
  CO_RETURN_IF_ERROR(co_await sink->BeginCopyIn(
      {.binary = options->format == CopyOptions::Format::kBinary, .columns = columns.size()}));
  CopyReader reader(*options, std::move(columns), &format_);
  Loading loading{.target = std::move(target)};
  const size_t part_bytes = database_.gateway().options().write_bytes_max / 2;
  std::vector<Row> rows;
  size_t bytes = 0;
  while (true) {
    CO_ASSIGN_OR_RETURN(const std::optional<std::string> piece, co_await sink->CopyData());
    if (!piece.has_value()) break;
    CO_RETURN_IF_ERROR(reader.Add(*piece, &rows));
    bytes += piece->size();
    if (bytes < part_bytes) continue;
    CO_RETURN_IF_ERROR(co_await Write(&loading, &rows));
    rows.clear();
    bytes = 0;
  }
  CO_RETURN_IF_ERROR(reader.Finish(&rows));
  CO_RETURN_IF_ERROR(co_await Write(&loading, &rows));
  progress_.rows_copied = 0;
  co_return co_await sink->Complete(absl::StrCat("COPY ", loading.written));
}

// Writes the rows. Outside a block, it uses several transactions if they do not fit into one.
Task<absl::Status> Session::Core::Write(Loading* loading, const std::vector<Row>* rows) {
  for (size_t begin = 0; begin < rows->size();) {
    const size_t count = std::min(rows->size() - begin, loading->rows_max);
    const Work work = [this, loading, rows, begin, count](SqlTransaction* transaction,
                                                          ResultSink*) {
      return InsertRows(loading, rows->data() + begin, count, transaction);
    };
    absl::Status status = co_await Transact(work, /*writes=*/true, /*sink=*/nullptr);
    if (status.ok()) {
      loading->written += count;
      if (!block_.open()) progress_.rows_copied = loading->written;
      begin += count;
    } else if (!absl::IsResourceExhausted(status) || count == 1) {
      co_return status;
    } else if (block_.open()) {
      co_return SqlError(
          {.sqlstate = sqlstate::kLimitExceeded,
           .message = "the rows exceed the size limit of a transaction",
           .detail = ReportOf(status).message,
           .hint = "Run COPY outside of a transaction block, or WITH (FREEZE) if others may see "
                   "the rows at once."});
    } else {
      loading->rows_max = count / 2;
    }
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Session::Core::InsertRows(const Loading* loading, const Row* rows, size_t count,
                                             SqlTransaction* transaction) {
  CO_ASSIGN_OR_RETURN(catalog_, co_await transaction->Catalog());
  CO_ASSIGN_OR_RETURN(PlannedStatement planned, PlanCopyInto(loading->target, catalog_));
  transaction->SetLockTimeout(settings_.effects().lock_timeout);
  HideWritesFromPortals(*transaction);
  QueryRun run(std::make_shared<const PlannedStatement>(std::move(planned)), transaction,
               Environment(), {});
  CO_RETURN_IF_ERROR(run.Open(std::make_unique<GivenRows>(absl::MakeSpan(rows, count))));
  for (bool more = true; more;) {
    CO_ASSIGN_OR_RETURN(const Batch batch, co_await run.Next());
    more = !batch.empty();
  }
  co_return absl::OkStatus();
}

}  // namespace sql
