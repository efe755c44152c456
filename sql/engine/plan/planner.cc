#include "sql/engine/plan/planner.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/plan/bind/query_binder.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/optimize/physical_planner.h"
#include "sql/engine/plan/optimize/rewrite.h"
#include "sql/engine/plan/write/batch_rules.h"
#include "sql/engine/plan/write/change_planner.h"
#include "sql/engine/plan/write/write_order.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"

namespace sql {
namespace {

// The protocol counts the columns of a result in 16 bits.
constexpr size_t kResultColumnsMax = UINT16_MAX;

// Whether the plan reads only one row, by primary key.
bool ReadsOneKey(const Plan& plan) {
  if (const auto* project = std::get_if<ProjectPlan>(&plan.node))
    return ReadsOneKey(*project->input);
  if (const auto* limit = std::get_if<LimitPlan>(&plan.node)) return ReadsOneKey(*limit->input);
  const auto* const scan = std::get_if<ScanPlan>(&plan.node);
  return scan != nullptr && ReadsOneRow(*scan);
}

// Whether the plan reads, locks or changes one row by its primary key, and reads nothing else. No
// estimate can change such a plan.
bool UsesOneKey(const Plan& plan) {
  if (const auto* update = std::get_if<UpdatePlan>(&plan.node)) return UsesOneKey(*update->input);
  if (const auto* remove = std::get_if<DeletePlan>(&plan.node)) return UsesOneKey(*remove->input);
  if (const auto* lock = std::get_if<LockRowsPlan>(&plan.node)) return UsesOneKey(*lock->input);
  if (const auto* project = std::get_if<ProjectPlan>(&plan.node))
    return UsesOneKey(*project->input);
  return ReadsOneKey(plan);
}

// Records for which other parameters or literals the estimates of the plan are good enough.
void KeepEstimates(PlannedStatement* planned, Binding* binding) {
  planned->decisive_tables = binding->estimator().DecisiveTables();
  if (binding->estimator().asked_about_locks())
    planned->priced_with_locks = binding->estimator().TakesLocks();
  if (UsesOneKey(*planned->plan) && binding->inline_subqueries().empty() &&
      planned->changes.empty()) {
    return;
  }
  planned->assumptions = binding->estimator().TakeAssumptions();
  if (binding->literals() != nullptr && !planned->decisive_tables.empty())
    binding->literals()->PinEstimated();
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

std::vector<ObjectId> RoutinesInPlan(Binding* binding) {
  std::set<ObjectId>& ids = binding->inlined_routines();
  for (const TableId target : binding->targets()) {
    for (const ObjectId used : binding->catalog().FindTable(target)->UsedObjects()) {
      if (binding->catalog().FindRoutine(used) != nullptr) ids.insert(used);
    }
  }
  return {ids.begin(), ids.end()};
}

absl::StatusOr<PlannedStatement> Finish(PlannedStatement::Kind kind, Step step, Binding* binding,
                                        const PhysicalPlanner& planner,
                                        std::shared_ptr<const Catalog> catalog) {
  RETURN_IF_ERROR(planner.status());
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  if (step.plan->output.size() > kResultColumnsMax) {
    return SqlError(sqlstate::kTooManyColumns,
                    absl::StrCat("target lists can have at most ", kResultColumnsMax, " entries"));
  }
  PlannedStatement planned;
  planned.kind = kind;
  planned.plan = std::move(step.plan);
  planned.catalog = std::move(catalog);
  planned.parameters = std::move(binding->parameters().types);
  planned.variables = binding->variables();
  planned.steps = binding->steps();
  planned.working_tables = binding->working_tables();
  planned.ranges = binding->ranges();
  planned.transition_tables = std::move(binding->transition_tables());
  for (const Binding::Materialized& query : binding->materialized()) {
    if (query.source != nullptr && query.source->change != nullptr)
      planned.changes.push_back(query.plan);
  }
  planned.changes_rows = kind != PlannedStatement::Kind::kSelect || !planned.changes.empty();
  planned.targets = binding->targets();
  planned.stamped_columns = std::move(binding->stamped_columns());
  planned.needs_read_point = binding->needs_read_point();
  planned.has_locking_clause = binding->locks_rows();
  planned.writes = planned.changes_rows || planned.has_locking_clause;
  planned.isolation = binding->isolation();
  planned.traits = binding->resolver().traits();
  RETURN_IF_ERROR(ChooseWriteOrder(&planned, binding));
  planned.needs_read_point |= planned.row_by_row;
  // A function that reads must not see what the statement has written so far.
  planned.needs_read_point |= planned.changes_rows && (planned.traits & kReadsRows) != 0;
  planned.update_masks = MasksOfUpdate(planned);
  planned.routines = RoutinesInPlan(binding);
  planned.own_functions = std::move(binding->own_functions());
  planned.single_read = ReadsOneKey(*planned.plan) && (planned.traits & kReadsRows) == 0 &&
                        binding->inline_subqueries().empty();
  planned.needs = std::move(binding->access().needs);
  planned.called = binding->resolver().called();
  // Even a stable routine may call one that writes. The statement could not then start again in a
  // read-write transaction, if it has made a call that cannot be undone.
  const auto is_routine = [](const Function* called) { return called->routine != nullptr; };
  if (std::ranges::any_of(planned.called, is_routine) &&
      std::ranges::any_of(planned.called, &Function::outlasts_attempt)) {
    planned.traits |= kWritesRows;
  }
  for (const auto& [table, columns] : binding->cursor().keys)
    planned.cursor_keys.push_back({table->id, columns, table->is_union()});
  planned.for_one_user = binding->access().for_one_user;
  std::ranges::set_union(binding->relations(), binding->related(),
                         std::back_inserter(planned.relations));
  std::ranges::set_difference(binding->related(), binding->relations(),
                              std::back_inserter(planned.related));
  planned.kept_calls = KeptCallsOf(planned, binding);
  planned.premises = binding->estimator().premises()->Take();
  KeepEstimates(&planned, binding);
  return planned;
}

absl::StatusOr<PlannedStatement> PlanSelect(const syntax::Select& select, Binding* binding,
                                            std::shared_ptr<const Catalog> catalog) {
  RETURN_IF_ERROR(BindChanges(binding, select.with));
  ASSIGN_OR_RETURN(Query query, BindQuery(binding, select, nullptr, nullptr));
  RETURN_IF_ERROR(ResolveUnknown(binding, &query.columns));
  query = Simplify(std::move(query), &binding->estimator());
  PhysicalPlanner planner(binding);
  return Finish(PlannedStatement::Kind::kSelect, planner.Build(query), binding, planner,
                std::move(catalog));
}

template <typename Change>
absl::StatusOr<PlannedStatement> PlanChange(
    PlannedStatement::Kind kind, const Change& change, Binding* binding,
    std::shared_ptr<const Catalog> catalog,
    ChangePlanner::Role role = ChangePlanner::Role::kStatement) {
  ChangePlanner planner(binding, role);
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
  if (const auto* merge = std::get_if<syntax::Merge>(&statement.node))
    return PlanChange(Kind::kMerge, *merge, binding, std::move(catalog));
  const auto* const deletion = std::get_if<syntax::Delete>(&statement.node);
  if (deletion == nullptr) return InternalError("this kind of statement has no plan");
  return PlanChange(Kind::kDelete, *deletion, binding, std::move(catalog));
}

absl::StatusOr<PlannedStatement> PlanWritten(const syntax::Statement& statement, Binding* binding,
                                             std::shared_ptr<const Catalog> catalog) {
  binding->access().of_statement = true;
  if (const Estimator& estimator = binding->estimator();
      estimator.Allows(PlanRewrite::kParameterValues)) {
    estimator.premises()->Open(&binding->parameters().types, estimator.run().parameters);
  }
  ASSIGN_OR_RETURN(PlannedStatement planned,
                   Guarded([&] { return PlanNode(statement, binding, std::move(catalog)); }));
  RETURN_IF_ERROR(CheckParameters(planned.parameters, static_cast<size_t>(statement.parameters)));
  return planned;
}

}  // namespace

absl::StatusOr<PlannedStatement> PlanStatement(const syntax::Statement& statement,
                                               std::shared_ptr<const Catalog> catalog,
                                               std::vector<Type> parameters, TableSizes* sizes,
                                               Isolation isolation, const Evaluation& run) {
  const Catalog& tables = *catalog;
  parameters.resize(std::max(parameters.size(), static_cast<size_t>(statement.parameters)),
                    kUnknownType);
  if (std::ranges::count(parameters, TypeId::kUnknown, &Type::id) > 0) {
    Binding first(tables, parameters, sizes, isolation, run);
    first.bound_ahead().emplace();
    absl::StatusOr<PlannedStatement> planned = PlanWritten(statement, &first, catalog);
    if (first.bound_ahead()->empty()) return planned;
    // If that failed, the uses of the WITH queries decide the types, as in release 0.2.0.
    if (planned.ok()) parameters = std::move(planned->parameters);
  }
  Binding binding(tables, std::move(parameters), sizes, isolation, run);
  return PlanWritten(statement, &binding, std::move(catalog));
}

absl::StatusOr<PlannedStatement> PlanTemplate(const syntax::Statement& statement,
                                              std::shared_ptr<const Catalog> catalog, Row* literals,
                                              TableSizes* sizes, Isolation isolation,
                                              const SessionFacts* session) {
  const auto open = std::make_shared<OpenLiterals>(*literals);
  Binding binding(*catalog, {}, sizes, isolation,
                  {.parameters = &open->values(), .session = session});
  binding.set_literals(open.get());
  ASSIGN_OR_RETURN(PlannedStatement planned, PlanWritten(statement, &binding, std::move(catalog)));
  planned.literal_steps = open->TakeSteps();
  *literals = open->values();
  return planned;
}

absl::StatusOr<PlannedStatement> PlanCursor(const syntax::Statement& statement,
                                            std::shared_ptr<const Catalog> catalog,
                                            std::vector<Type> parameters, TableSizes* sizes,
                                            Isolation isolation, const Evaluation& run) {
  Binding binding(*catalog, std::move(parameters), sizes, isolation, run);
  binding.cursor().query = std::get_if<syntax::Select>(&statement.node);
  return PlanWritten(statement, &binding, std::move(catalog));
}

absl::StatusOr<PlannedStatement> PlanPopulation(const syntax::Statement& insert,
                                                std::shared_ptr<const Catalog> catalog,
                                                std::vector<Type> parameters, TableSizes* sizes,
                                                Isolation isolation) {
  const auto* const change = std::get_if<syntax::Insert>(&insert.node);
  if (change == nullptr) return InternalError("only an INSERT can fill a table");
  Binding binding(*catalog, std::move(parameters), sizes, isolation);
  return Guarded([&]() -> absl::StatusOr<PlannedStatement> {
    if (change->source != nullptr) RETURN_IF_ERROR(BindChanges(&binding, change->source->with));
    return PlanChange(PlannedStatement::Kind::kInsert, *change, &binding, catalog,
                      ChangePlanner::Role::kPopulation);
  });
}

absl::StatusOr<PlannedStatement> PlanBatch(const syntax::Statement& statement,
                                           std::shared_ptr<const Catalog> catalog,
                                           TableSizes* sizes, Isolation isolation) {
  RETURN_IF_ERROR(CheckFormOfBatch(statement));
  Binding binding(*catalog, {}, sizes, isolation);
  binding.access().of_statement = true;
  return Guarded([&]() -> absl::StatusOr<PlannedStatement> {
    using Kind = PlannedStatement::Kind;
    const bool updates = std::holds_alternative<syntax::Update>(statement.node);
    ChangePlanner planner(&binding, ChangePlanner::Role::kBatch);
    ASSIGN_OR_RETURN(Step step, planner.Plan(statement));
    return Finish(updates ? Kind::kUpdate : Kind::kDelete, std::move(step), &binding,
                  planner.planner(), catalog);
  });
}

absl::StatusOr<PlannedStatement> PlanCopyFrom(const syntax::Copy& copy,
                                              std::shared_ptr<const Catalog> catalog) {
  const Catalog& tables = *catalog;
  Binding binding(tables, {});
  binding.access().of_statement = true;
  return Guarded([&] {
    return PlanChange(PlannedStatement::Kind::kInsert, copy, &binding, std::move(catalog));
  });
}

}  // namespace sql
