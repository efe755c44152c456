#include "sql/plan/planner.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/plan/binding.h"
#include "sql/plan/change_planner.h"
#include "sql/plan/physical_planner.h"
#include "sql/plan/query_binder.h"
#include "sql/plan/rewrite.h"
#include "sql/types/error.h"
#include "sql/types/internal_error.h"

namespace sql {
namespace {

// Whether the plan reads only one row, by primary key.
bool ReadsOneKey(const Plan& plan) {
  if (const auto* project = std::get_if<ProjectPlan>(&plan.node))
    return ReadsOneKey(*project->input);
  if (const auto* limit = std::get_if<LimitPlan>(&plan.node)) return ReadsOneKey(*limit->input);
  const auto* const scan = std::get_if<ScanPlan>(&plan.node);
  // A secondary index could need a second read to fetch the row.
  return scan != nullptr && scan->index == &scan->table->primary() && scan->spans.size() == 1 &&
         scan->spans[0].arrays.empty() &&
         scan->spans[0].prefix.size() == scan->index->columns.size();
}

// Fails if the type of a parameter could not be inferred.
absl::Status CheckParameters(const std::vector<Type>& types, size_t count) {
  for (size_t i = 0; i < std::max(count, types.size()); ++i) {
    if (i < types.size() && types[i].id != TypeId::kUnknown) continue;
    return SqlError(sqlstate::kIndeterminateType,
                    absl::StrCat("could not determine data type of parameter $", i + 1));
  }
  return absl::OkStatus();
}

absl::StatusOr<PlannedStatement> Finish(PlannedStatement::Kind kind, Step step, Binding* binding,
                                        const PhysicalPlanner& planner,
                                        std::shared_ptr<const Catalog> catalog) {
  RETURN_IF_ERROR(planner.status());
  PlannedStatement planned;
  planned.kind = kind;
  planned.plan = std::move(step.plan);
  planned.catalog = std::move(catalog);
  planned.parameters = std::move(binding->parameters().types);
  planned.variables = planner.variables();
  planned.steps = planner.steps();
  planned.working_tables = binding->working_tables();
  planned.writes = kind != PlannedStatement::Kind::kSelect || binding->locks_rows();
  planned.single_read = ReadsOneKey(*planned.plan);
  return planned;
}

absl::StatusOr<PlannedStatement> PlanSelect(const syntax::Select& select, Binding* binding,
                                            std::shared_ptr<const Catalog> catalog) {
  ASSIGN_OR_RETURN(Query query, BindQuery(binding, select, nullptr, nullptr));
  RETURN_IF_ERROR(ResolveUnknown(binding, &query.columns));
  query.relation = Simplify(std::move(query.relation));
  PhysicalPlanner planner(binding);
  return Finish(PlannedStatement::Kind::kSelect, planner.Build(query), binding, planner,
                std::move(catalog));
}

template <typename Change>
absl::StatusOr<PlannedStatement> PlanChange(PlannedStatement::Kind kind, const Change& change,
                                            Binding* binding,
                                            std::shared_ptr<const Catalog> catalog) {
  ChangePlanner planner(binding);
  ASSIGN_OR_RETURN(Step step, planner.Plan(change));
  return Finish(kind, std::move(step), binding, planner.planner(), std::move(catalog));
}

absl::StatusOr<PlannedStatement> PlanNode(const syntax::Statement& statement, Binding* binding,
                                          std::shared_ptr<const Catalog> catalog) {
  using Kind = PlannedStatement::Kind;
  if (const auto* select = std::get_if<syntax::Select>(&statement.node))
    return PlanSelect(*select, binding, std::move(catalog));
  if (const auto* insert = std::get_if<syntax::Insert>(&statement.node))
    return PlanChange(Kind::kInsert, *insert, binding, std::move(catalog));
  if (const auto* update = std::get_if<syntax::Update>(&statement.node))
    return PlanChange(Kind::kUpdate, *update, binding, std::move(catalog));
  const auto* const deletion = std::get_if<syntax::Delete>(&statement.node);
  if (deletion == nullptr) return InternalError("this kind of statement has no plan");
  return PlanChange(Kind::kDelete, *deletion, binding, std::move(catalog));
}

}  // namespace

absl::StatusOr<PlannedStatement> PlanStatement(const syntax::Statement& statement,
                                               std::shared_ptr<const Catalog> catalog,
                                               std::vector<Type> parameters, TableSizes* sizes) {
  const Catalog& tables = *catalog;
  Binding binding(tables, std::move(parameters), sizes);
  ASSIGN_OR_RETURN(PlannedStatement planned,
                   Guarded([&] { return PlanNode(statement, &binding, std::move(catalog)); }));
  RETURN_IF_ERROR(CheckParameters(planned.parameters, static_cast<size_t>(statement.parameters)));
  return planned;
}

absl::StatusOr<PlannedStatement> PlanCopyFrom(const syntax::Copy& copy,
                                              std::shared_ptr<const Catalog> catalog) {
  const Catalog& tables = *catalog;
  Binding binding(tables, {});
  return Guarded([&] {
    return PlanChange(PlannedStatement::Kind::kInsert, copy, &binding, std::move(catalog));
  });
}

}  // namespace sql
