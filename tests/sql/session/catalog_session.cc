#include "tests/sql/session/catalog_session.h"

#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/task_scope.h"
#include "sql/assembly/session_builtins.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/plan/definitions/definition_binder.h"
#include "sql/engine/plan/planner.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/types/error.h"
#include "sql/engine/views/catalog_builtins.h"

namespace sql {
namespace {

using runtime::Task;
using Result = absl::StatusOr<std::vector<Row>>;

std::shared_ptr<const Catalog> MakeCatalog() {
  Table t;
  t.id = TableId(16389);
  t.name = "t";
  t.columns = {
      {.id = ColumnId(1), .name = "id", .type = kBigintType, .not_null = true},
      {.id = ColumnId(2),
       .name = "name",
       .type = {.id = TypeId::kVarchar, .modifier = 24},
       .not_null = true,
       .default_value = {"'x'"}},
      {.id = ColumnId(3), .name = "amount", .type = {.id = TypeId::kNumeric, .modifier = 655366}},
  };
  t.indexes = {
      {.id = IndexId(1), .name = "t_pkey", .unique = true, .columns = {{0}}, .constraint = true},
      {.id = IndexId(2),
       .name = "t_name_key",
       .unique = true,
       .columns = {{1}},
       .constraint = true},
      {.id = IndexId(3),
       .name = "t_amount",
       .columns = {{2, {.descending = true, .nulls_first = true}}, {1}},
       .include = {0}},
  };
  t.checks = {{"t_amount_check", {"amount > 0"}}};
  // This table declares no primary key, so its key is a hidden column.
  Table u;
  u.id = TableId(16399);
  u.name = "u";
  u.columns = {
      {.id = ColumnId(1), .name = "a", .type = kIntegerType},
      {.id = ColumnId(2), .name = "b", .type = kTextType},
      {.id = ColumnId(3), .name = "row_id", .type = kBigintType, .not_null = true, .hidden = true},
  };
  u.indexes = {{.id = IndexId(1), .name = "u_pkey", .unique = true, .columns = {{2}}}};
  u.acls["t"] = {{kBuiltInOwner, kBuiltInOwner, AllPrivileges(AclKind::kTable)},
                 {ObjectId(), kBuiltInOwner, privilege::kSelect}};
  const ObjectSet empty = ObjectSet().WithBuiltins(&SessionBuiltins());
  CatalogChanges tables = {{t.id, std::make_shared<const Table>(t)},
                           {u.id, std::make_shared<const Table>(u)}};
  CHECK(TakeOverTexts(empty, &tables).ok());
  return std::make_shared<const Catalog>(1, empty.With(tables));
}

Task<Result> ReadAll(Cursor* cursor) {
  std::vector<Row> rows;
  for (;;) {
    CO_ASSIGN_OR_RETURN(Batch batch, co_await cursor->Next());
    if (batch.empty()) co_return rows;
    std::move(batch.begin(), batch.end(), std::back_inserter(rows));
  }
}

Task<void> Keep(Task<Result> task, std::optional<Result>* result) {
  result->emplace(co_await std::move(task));
}

}  // namespace

CatalogSession::CatalogSession() : catalog_(MakeCatalog()) {}

std::vector<std::string> CatalogSession::Query(const std::string& text) {
  const auto shown = [](const absl::Status& error) {
    const ErrorReport report = ReportOf(error);
    return std::vector{absl::StrCat(report.sqlstate, ": ", report.message)};
  };
  const absl::StatusOr<std::vector<syntax::Statement>> parsed = syntax::Parse(text);
  if (!parsed.ok()) return shown(parsed.status());
  const absl::StatusOr<PlannedStatement> planned = PlanStatement(parsed->front(), catalog_, {});
  if (!planned.ok()) return shown(planned.status());

  MemoryBudget memory(64 << 20);
  ExecutionContext context = {.session = this, .memory = &memory};
  absl::StatusOr<std::unique_ptr<Cursor>> cursor = Open(*planned, &context);
  if (!cursor.ok()) return shown(cursor.status());
  std::optional<Result> rows;
  {
    runtime::TaskScope scope(executor_);
    scope.Spawn(Keep(ReadAll(cursor->get()), &rows));
    executor_.Run();
  }
  CHECK(rows) << "a query of the catalog waits for something";
  if (!rows->ok()) return shown(rows->status());
  std::vector<std::string> lines;
  for (const Row& row : **rows) {
    std::vector<std::string> values;
    for (size_t i = 0; i < row.size(); ++i) {
      const Type& type = planned->plan->output[i].type;
      values.push_back(row[i].is_null() ? "" : ToText(type, row[i], format_));
    }
    lines.push_back(absl::StrJoin(values, "|"));
  }
  return lines;
}

std::optional<std::string> CatalogSession::Setting(absl::string_view name) const {
  if (name == "server_version") return "15.0";
  return std::nullopt;
}

Task<absl::StatusOr<std::vector<Row>>> CatalogSession::ReadView(const ViewRequest* request) const {
  // Without a frame, a view that needs one has no rows here.
  if (std::holds_alternative<SystemView::WaitingFill>(
          SystemViewOf(*catalog_, *request->view)->rows))
    co_return std::vector<Row>();
  co_return ReadCatalogView(*request, *this);
}

}  // namespace sql
