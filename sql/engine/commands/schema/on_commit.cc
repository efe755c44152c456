#include "sql/engine/commands/schema/on_commit.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/frame/query_run.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/plan/planner.h"

namespace sql {

using runtime::Task;

namespace {

// Returns the names of the session's tables that have this clause.
std::vector<std::string> TablesWithClause(const Catalog& catalog, Table::OnCommit clause) {
  std::vector<std::string> names;
  for (const Table* table : catalog.objects().Listed<Table>(ObjectSet::List::WithCommitAction())) {
    if (table->schema != catalog.scope().temporary_schema || table->on_commit != clause) continue;
    // Each partition keeps or loses its rows by its own clause.
    if (table->partitioning && clause == Table::OnCommit::kDeleteRows) continue;
    names.push_back(absl::StrCat(clause == Table::OnCommit::kDrop ? "" : "ONLY ", "pg_temp.",
                                 QuoteIdentifier(table->name)));
  }
  return names;
}

// A drop runs no code of a user, so a superuser can make it.
Task<absl::Status> DropAtCommit(Frame* caller, std::vector<std::string> names) {
  Frame frame(caller, /*statement=*/nullptr, caller->transaction());
  if (frame.stored_catalog()->enforces_rights()) {
    const Object* const built_in = frame.catalog().FindSchema("pg_catalog");
    if (built_in != nullptr) frame.ActAsOwnerOf(*built_in);
  }
  co_return co_await RunText(
      &frame, absl::StrCat("DROP TABLE ", absl::StrJoin(names, ", "), " CASCADE"), nullptr);
}

// Plans a statement that needs no privilege on its tables, and obeys no policy.
absl::StatusOr<PlannedStatement> PlanWithoutRights(const Frame& frame, TableSizes* sizes) {
  NameScope scope = frame.catalog().scope();
  scope.user.clear();
  ASSIGN_OR_RETURN(PlannedStatement plan,
                   PlanStatement(*frame.statement().statement, frame.catalog().WithScope(scope),
                                 /*parameters=*/{}, sizes, frame.transaction()->isolation()));
  plan.needs.clear();
  return plan;
}

// A deletion runs the functions of indexes, so the current user stays. One statement empties all
// tables, so their foreign keys impose no order.
Task<absl::Status> EmptyAtCommit(Frame* frame, std::vector<std::string> names) {
  for (size_t i = 0; i < names.size(); ++i)
    names[i] = absl::StrCat("d", i, " AS (DELETE FROM ", names[i], ")");
  CO_ASSIGN_OR_RETURN(
      const auto parsed,
      co_await ParseText(frame, absl::StrCat("WITH ", absl::StrJoin(names, ", "), " SELECT 1")));
  const BoundStatement deletion = BoundStatement::Of(parsed->front());
  QueryOptions options;
  if (frame->stored_catalog()->enforces_rights()) options.planner = &PlanWithoutRights;
  frame->transaction()->ExpectSeveral();
  CO_RETURN_IF_ERROR(co_await frame->transaction()->PassGate(txn::Effect::kOtherRead));
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<QueryRun> run,
                      co_await QueryRun::Open(frame, &deletion, std::move(options)));
  co_return (co_await run->Next()).status();
}

}  // namespace

Task<absl::Status> RunOnCommitClauses(Frame* frame) {
  SqlTransaction& transaction = *frame->transaction();
  if (transaction.is_snapshot() || !transaction.begun() || transaction.may_give_way())
    co_return absl::OkStatus();
  // A commit needs no rights. The statements of the clauses pass the gate themselves.
  CO_ASSIGN_OR_RETURN(std::shared_ptr<const Catalog> catalog, co_await transaction.Catalog());
  frame->UseCatalog(std::move(catalog));
  std::vector<std::string> dropped = TablesWithClause(frame->catalog(), Table::OnCommit::kDrop);
  std::vector<std::string> emptied =
      TablesWithClause(frame->catalog(), Table::OnCommit::kDeleteRows);
  if (dropped.empty() && emptied.empty()) co_return absl::OkStatus();
  transaction.RefuseWrites(false);
  frame->SuppressTriggers();
  if (!dropped.empty()) {
    CO_RETURN_IF_ERROR(co_await DropAtCommit(frame, std::move(dropped)));
    // A drop may have taken partitions with it.
    CO_ASSIGN_OR_RETURN(catalog, co_await transaction.Catalog());
    frame->UseCatalog(std::move(catalog));
    emptied = TablesWithClause(frame->catalog(), Table::OnCommit::kDeleteRows);
  }
  if (emptied.empty()) co_return absl::OkStatus();
  co_return co_await EmptyAtCommit(frame, std::move(emptied));
}

}  // namespace sql
