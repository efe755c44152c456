#include "tests/sql/exec/statement_runner.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/plan/trees/step_parts.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"

namespace sql {

using runtime::Task;

namespace {

using Result = std::optional<absl::StatusOr<std::vector<Row>>>;

Task<absl::StatusOr<std::vector<Row>>> ReadAll(Cursor* cursor) {
  std::vector<Row> rows;
  for (;;) {
    CO_ASSIGN_OR_RETURN(Batch batch, co_await cursor->Next());
    if (batch.empty()) co_return rows;
    CHECK(batch.size() <= kBatchRows) << "a batch of " << batch.size();
    size_t text_bytes = 0;
    for (size_t i = 1; i + 1 < batch.size(); ++i) {
      for (const Datum& value : batch[i])
        text_bytes += value.kind() == Datum::Kind::kText ? value.text().size() : 0;
    }
    CHECK(text_bytes <= 2 * kBatchBytes) << "a batch of " << text_bytes << " bytes";
    std::move(batch.begin(), batch.end(), std::back_inserter(rows));
  }
}

Task<void> Keep(Task<absl::StatusOr<std::vector<Row>>> task, Result* result) {
  result->emplace(co_await std::move(task));
}

class GivenRows final : public Cursor {
 public:
  explicit GivenRows(std::vector<Row> rows) : rows_(std::move(rows)) {}
  Task<absl::StatusOr<Batch>> Next() override { co_return std::exchange(rows_, {}); }

 private:
  Batch rows_;
};

std::vector<std::shared_ptr<const Table>> Share(std::vector<Table> tables) {
  std::vector<std::shared_ptr<const Table>> shared;
  for (Table& table : tables) shared.push_back(std::make_shared<const Table>(std::move(table)));
  return shared;
}

syntax::Statement ParseOne(const std::string& text) {
  absl::StatusOr<std::vector<syntax::Statement>> statements = syntax::Parse(text);
  CHECK(statements.ok() && statements->size() == 1) << text << ": " << statements.status();
  return std::move(statements->front());
}

}  // namespace

StatementRunner::StatementRunner(std::vector<Table> tables, const Builtins* builtins)
    : catalog_(std::make_shared<const Catalog>(
          1, ObjectSet(Share(std::move(tables))).WithBuiltins(builtins))) {}

PlannedStatement StatementRunner::PlanOf(const std::string& statement) const {
  absl::StatusOr<PlannedStatement> planned = PlanStatement(ParseOne(statement), catalog_, {});
  CHECK(planned.ok()) << statement << ": " << planned.status();
  return *std::move(planned);
}

std::string StatementRunner::Run(const std::string& statement, Row parameters) {
  return Run(PlanOf(statement), std::move(parameters));
}

std::string StatementRunner::Run(const PlannedStatement& planned, Row parameters) {
  return Shown(*planned.plan, Rows(planned, std::move(parameters)));
}

std::string StatementRunner::Run(const PlanPtr& plan) {
  PlannedStatement planned;
  planned.plan = plan;
  planned.catalog = catalog_;
  planned.changes_rows = IsWriteStep(*plan);
  return Run(planned, {});
}

absl::StatusOr<std::vector<Row>> StatementRunner::Rows(const PlannedStatement& planned,
                                                       Row parameters) {
  std::optional<MemoryRows> earlier;
  const auto open = [&](ExecutionContext* context) {
    context->writes = &store_;
    if (planned.needs_read_point) {
      context->rows = &earlier.emplace(store_.AtReadPoint());
      context->links.read_point = &*earlier;
    }
    return Open(planned, context);
  };
  return RunCursor(open, std::move(parameters));
}

std::string StatementRunner::Copy(const std::string& statement, std::vector<Row> rows) {
  const syntax::Statement parsed = ParseOne(statement);
  const absl::StatusOr<PlannedStatement> planned =
      PlanCopyFrom(std::get<syntax::Copy>(parsed.node), catalog_);
  CHECK(planned.ok()) << planned.status();
  const auto open = [&](ExecutionContext* context) {
    return OpenCopyFrom(*planned, std::make_unique<GivenRows>(std::move(rows)), context);
  };
  return Shown(*planned->plan, RunCursor(open, {}));
}

absl::StatusOr<std::vector<Row>> StatementRunner::RunCursor(const Opener& opener, Row parameters) {
  MemoryBudget memory(limits_);
  ExecutionContext context = {.rows = &store_,
                              .session = this,
                              .parameters = std::move(parameters),
                              .memory = &memory,
                              .figures = figures_,
                              .scans_by_column = scans_by_column_};
  Result result;
  {
    absl::StatusOr<std::unique_ptr<Cursor>> cursor = opener(&context);
    RETURN_IF_ERROR(cursor.status());
    runtime::TaskScope scope(executor_);
    scope.Spawn(Keep(ReadAll(cursor->get()), &result));
    executor_.Run();
  }
  CHECK(result.has_value()) << "the cursor waits for something";
  CHECK(memory.taken() == 0) << memory.taken() << " bytes were not given back";
  rows_changed_ = context.rows_changed;
  return *std::move(result);
}

std::string StatementRunner::Shown(const Plan& plan,
                                   const absl::StatusOr<std::vector<Row>>& rows) const {
  if (!rows.ok()) {
    const ErrorReport error = ReportOf(rows.status());
    return absl::StrCat(error.sqlstate, " ", error.message,
                        error.detail.empty() ? "" : absl::StrCat(" / ", error.detail));
  }
  std::vector<std::string> lines;
  for (const Row& row : *rows) {
    CHECK(row.size() == plan.output.size()) << row.size() << " values, " << plan.output.size();
    std::vector<std::string> values;
    for (size_t i = 0; i < row.size(); ++i) {
      values.push_back(row[i].is_null() ? "null" : ToText(plan.output[i].type, row[i], format_));
    }
    lines.push_back(absl::StrJoin(values, " "));
  }
  if (rows_changed_ > 0) lines.push_back(absl::StrCat("(", rows_changed_, ")"));
  return absl::StrJoin(lines, "; ");
}

Column MakeColumn(const std::string& name, Type type, bool not_null) {
  return {.id = {}, .name = name, .type = type, .not_null = not_null};
}

Table MakeTable(uint64_t id, const std::string& name, std::vector<Column> columns,
                std::vector<size_t> primary_key) {
  Table table{{.id = TableId(id), .name = name}, {}, std::move(columns)};
  for (size_t i = 0; i < table.columns.size(); ++i) {
    table.columns[i].id = ColumnId(static_cast<uint32_t>(i) + 1);
  }
  for (const size_t column : primary_key) table.columns[column].not_null = true;
  table.indexes.push_back(MakeIndex(1, name + "_pkey", true, std::move(primary_key)));
  return table;
}

Index MakeIndex(uint32_t id, const std::string& name, bool unique, std::vector<size_t> columns) {
  Index index{.id = IndexId(id), .name = name, .unique = unique, .columns = {}};
  for (const size_t column : columns) index.columns.push_back({.column = column});
  return index;
}

}  // namespace sql
