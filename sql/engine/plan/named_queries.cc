// Binds the uses of WITH queries and of views.
//
// A view is bound again at each use, so each use gets its own best plan. So is a WITH query that is
// used once or is NOT MATERIALIZED, unless it writes or is volatile. Any other WITH query is
// materialized, as in PostgreSQL: it is planned once, and all uses read the same rows.
#include <algorithm>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/plan/bind/access.h"
#include "sql/engine/plan/bind/query_binder.h"
#include "sql/engine/plan/bind/resolution.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/plan/optimize/rewrite.h"
#include "sql/engine/plan/rewrites.h"
#include "sql/engine/plan/write/change_planner.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

namespace {

const CommonTablePlan* FindMaterialized(Binding* binding, const syntax::CommonTable& table) {
  const auto found =
      std::ranges::find(binding->materialized(), &table, &Binding::Materialized::source);
  return found == binding->materialized().end() ? nullptr : &found->plan;
}

const CommonTablePlan& Materialize(Binding* binding, const syntax::CommonTable& table,
                                   PlanPtr plan) {
  binding->materialized().push_back({&table, {binding->AddWorkingTable(), std::move(plan)}});
  return binding->materialized().back().plan;
}

template <typename Columns, typename TypeOf>
Query ReadKept(Binding* binding, logical::WorkingTable rows, const Columns& columns,
               TypeOf type_of) {
  // The estimates of queries that each join the one before with itself would overflow.
  constexpr double kEstimateMax = 1e9;
  rows.rows = std::min(rows.rows, kEstimateMax);
  Query query;
  for (const auto& column : columns) {
    rows.columns.push_back(binding->Add(column.name, type_of(column)));
    query.columns.push_back({column.name, binding->Ref(rows.columns.back())});
  }
  query.relation = logical::Make(std::move(rows));
  return query;
}

Query ReadMaterialized(Binding* binding, const CommonTablePlan& plan) {
  return ReadKept(binding,
                  {.table = plan.table,
                   .columns = {},
                   .rows = plan.query->rows,
                   .materialized = true,
                   .query = plan.query},
                  plan.query->output, [](const OutputColumn& column) { return column.type; });
}

Query ReadDependent(Binding* binding, const DependentQueries::Entry& entry, DependentQueries* all) {
  ++all->uses;
  return ReadKept(binding,
                  {.table = entry.table,
                   .columns = {},
                   .rows = binding->estimator().RowsOf(*entry.query.relation),
                   .materialized = true},
                  entry.query.columns,
                  [](const Query::Column& column) { return column.value->type; });
}

// Counts the uses so far of the visible tables whose rows change while the statement runs.
size_t UsesOfChangingTables(const CommonTables& with) {
  size_t uses = 0;
  for (const CommonTables* around = &with; around != nullptr; around = around->outer) {
    if (around->working != nullptr) uses += around->working->uses;
    if (around->dependent != nullptr) uses += around->dependent->uses;
  }
  return uses;
}

bool IsCorrelated(const Query& query) {
  return !OuterAttributesOf(*query.relation).empty() ||
         std::ranges::any_of(query.columns, [&](const Query::Column& column) {
           return !query.relation->attributes.HasAll(AttributesOf(*column.value));
         });
}

}  // namespace

absl::Status InferParametersOf(Binding* binding, const CommonTables& with, size_t index) {
  const syntax::CommonTable& table = (*with.tables)[index];
  if (!binding->bound_ahead() || table.change != nullptr || !binding->open_views().empty() ||
      !binding->open_routines().empty() ||
      std::ranges::count(binding->parameters().types, TypeId::kUnknown, &Type::id) == 0 ||
      !binding->bound_ahead()->insert(table.position).second) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(Query query, BindCommonQuery(binding, with, index, /*repeated=*/false, -1));
  return ResolveUnknown(binding, &query.columns);
}

absl::Status BindChanges(Binding* binding, const std::vector<syntax::CommonTable>& with) {
  for (size_t i = 0; i < with.size(); ++i) {
    const CommonTables before{.tables = &with, .visible = i};
    RETURN_IF_ERROR(InferParametersOf(binding, before, i));
    if (with[i].change == nullptr) continue;
    ChangePlanner planner(binding, ChangePlanner::Role::kWithQuery, &before);
    ASSIGN_OR_RETURN(const Step step, planner.Plan(*with[i].change));
    RETURN_IF_ERROR(planner.planner().status());
    Materialize(binding, with[i], step.plan);
    binding->NeedReadPoint();
  }
  return absl::OkStatus();
}

absl::Status CheckCommonTables(Binding* binding, const std::vector<syntax::CommonTable>& with) {
  std::set<std::string_view> names;
  for (const syntax::CommonTable& table : with) {
    if (table.change != nullptr && FindMaterialized(binding, table) == nullptr) {
      return SqlError(sqlstate::kFeatureNotSupported,
                      "WITH clause containing a data-modifying statement must be at the top level",
                      table.position);
    }
    if (names.insert(table.name).second) continue;
    return SqlError(sqlstate::kDuplicateAlias,
                    absl::StrCat("WITH query name \"", table.name, "\" specified more than once"),
                    table.position);
  }
  return absl::OkStatus();
}

void DependentQueries::Enclose(Query* query) && {
  if (entries.empty()) return;
  logical::With with{.input = std::move(query->relation), .queries = {}};
  for (Entry& entry : entries) {
    with.queries.push_back({entry.table, {std::move(entry.query.relation), {}}});
    for (Query::Column& column : entry.query.columns)
      with.queries.back().rows.values.push_back(std::move(column.value));
  }
  query->relation = logical::Make(std::move(with));
}

absl::StatusOr<Query> BindCommonQuery(Binding* binding, const CommonTables& with, size_t index,
                                      bool repeated, int position) {
  const syntax::CommonTable& table = (*with.tables)[index];
  if (Resolution* const resolution = binding->resolution()) resolution->NoteUse(table);
  if (const CommonTablePlan* const plan = FindMaterialized(binding, table)) {
    if (table.change == nullptr || !plan->query->output.empty())
      return ReadMaterialized(binding, *plan);
    return SqlError(
        sqlstate::kFeatureNotSupported,
        absl::StrCat("WITH query \"", table.name, "\" does not have a RETURNING clause"), position);
  }
  DependentQueries* const dependent = with.dependent;
  if (dependent != nullptr) {
    const auto entry =
        std::ranges::find(dependent->entries, &table, &DependentQueries::Entry::source);
    if (entry != dependent->entries.end()) return ReadDependent(binding, *entry, dependent);
  }
  const CommonTables before{.tables = with.tables,
                            .visible = index,
                            .scope = with.scope,
                            .outer = with.outer,
                            .dependent = dependent,
                            .defining = table.recursive ? &table : nullptr};
  const size_t volatile_calls = binding->volatile_calls();
  const size_t changing_uses = UsesOfChangingTables(with);
  ASSIGN_OR_RETURN(std::optional<Query> query, BindRecursion(binding, table, with.scope, before));
  const bool recursion = query.has_value();
  if (!recursion) {
    ASSIGN_OR_RETURN(query, BindQuery(binding, *table.select, with.scope, &before));
  }
  const bool changes = UsesOfChangingTables(with) != changing_uses;
  // No condition can move into a recursion, so it gains nothing from a plan for each use. A
  // subquery's result is kept, so it must see changing rows through a With step.
  const bool shared = (table.used_twice && (recursion || !table.not_materialized)) ||
                      (repeated && (recursion || changes));
  // Precondition of inlining: the query calls nothing volatile, so each use finds the same rows.
  if (!shared && !table.materialized && binding->volatile_calls() == volatile_calls &&
      binding->estimator().Allows(PlanRewrite::kInlineWith))
    return *std::move(query);

  RETURN_IF_ERROR(ResolveUnknown(binding, &query->columns));
  if (dependent != nullptr && (changes || IsCorrelated(*query))) {
    dependent->entries.push_back({&table, binding->AddWorkingTable(), *std::move(query)});
    return ReadDependent(binding, dependent->entries.back(), dependent);
  }
  PhysicalPlanner planner(binding);
  const Step step = planner.Build(Simplify(*std::move(query), &binding->estimator()));
  RETURN_IF_ERROR(planner.status());
  return ReadMaterialized(binding, Materialize(binding, table, step.plan));
}

absl::StatusOr<Query> BindToRunOnce(Binding* binding, const CommonTables* with,
                                    absl::FunctionRef<absl::StatusOr<Query>()> binder) {
  const CommonTables visible{.outer = with};
  const size_t volatile_calls = binding->volatile_calls();
  const size_t changing_uses = UsesOfChangingTables(visible);
  ASSIGN_OR_RETURN(Query query, binder());
  if (binding->volatile_calls() == volatile_calls || binding->is_resolving() ||
      UsesOfChangingTables(visible) != changing_uses || IsCorrelated(query))
    return query;
  PhysicalPlanner planner(binding);
  const Step step = planner.Build(Simplify(query, &binding->estimator()));
  RETURN_IF_ERROR(planner.status());
  binding->materialized().push_back({nullptr, {binding->AddWorkingTable(), step.plan}});
  const Query kept = ReadMaterialized(binding, binding->materialized().back().plan);
  query.relation = kept.relation;
  for (size_t i = 0; i < query.columns.size(); ++i) query.columns[i].value = kept.columns[i].value;
  return query;
}

absl::StatusOr<Query> ExpandView(Binding* binding, const Table& view, int position) {
  constexpr size_t kViewDepthMax = 64;
  std::vector<TableId>& open = binding->open_views();
  if (std::ranges::count(open, view.id) > 0) {
    return SqlError(
        sqlstate::kInvalidObjectDefinition,
        absl::StrCat("infinite recursion detected in rules for relation \"", view.name, "\""));
  }
  if (open.size() == kViewDepthMax) {
    return SqlError(sqlstate::kStatementTooComplex,
                    absl::StrCat("views are nested more than ", kViewDepthMax, " deep"));
  }
  ASSIGN_OR_RETURN(const syntax::Select* const select, binding->OpenView(view));
  open.push_back(view.id);
  const WithinView within(binding, &view);
  absl::StatusOr<Query> query = BindQuery(binding, *select, nullptr, nullptr);
  open.pop_back();
  if (!query.ok()) {
    // A position in the view's text means nothing to the client.
    ErrorReport report = ReportOf(query.status());
    if (std::exchange(report.position, position) < 0) return query;
    return SqlError(std::move(report));
  }
  if (query->columns.size() < view.columns.size())
    return InternalError("a view has more columns than its query");
  if (view.view->security_barrier == true) query->relation = Barrier(std::move(query->relation));
  query->columns.resize(view.columns.size());
  for (size_t i = 0; i < view.columns.size(); ++i) query->columns[i].name = view.columns[i].name;
  return query;
}

}  // namespace sql
