#include "sql/plan/definition_binder.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "runtime/status_macros.h"
#include "sql/plan/bind/change_target.h"
#include "sql/plan/optimize/physical_planner.h"
#include "sql/syntax/parse.h"
#include "sql/types/internal_error.h"

namespace sql {

namespace {

// A WITH query is bound at each of its uses, so its names are recorded several times.
template <typename Use>
void SortUses(std::vector<Use>* uses) {
  std::ranges::sort(*uses, {}, &Use::position);
  const auto same = [](const Use& a, const Use& b) {
    return a.position == b.position && a.position >= 0;
  };
  uses->erase(std::unique(uses->begin(), uses->end(), same), uses->end());
}

absl::StatusOr<QueryDescription> Describe(Binding* binding, const syntax::Select& select) {
  QueryDescription description;
  binding->RecordUses(&description.uses);
  RETURN_IF_ERROR(BindChanges(binding, select.with));
  ASSIGN_OR_RETURN(Query query, BindQuery(binding, select, nullptr, nullptr));
  RETURN_IF_ERROR(ResolveUnknown(binding, &query.columns));
  binding->RecordUses(nullptr);
  SortUses(&description.uses.relations);
  SortUses(&description.uses.columns);
  SortUses(&description.uses.stars);
  description.columns = PhysicalPlanner(binding).OutputOf(query.columns);
  description.changes_rows = binding->holds_writes();
  ASSIGN_OR_RETURN(description.not_updatable, WhyNotUpdatable(binding, select));
  return description;
}

}  // namespace

absl::StatusOr<QueryDescription> DescribeQuery(const Catalog& catalog, const std::string& text,
                                               std::vector<Type> parameters, LiteralDates* dates) {
  ASSIGN_OR_RETURN(const std::vector<syntax::Statement> parsed, syntax::Parse(text));
  const auto* const select =
      parsed.size() == 1 ? std::get_if<syntax::Select>(&parsed[0].node) : nullptr;
  if (select == nullptr) return InternalError("the text of a definition is not a query");
  Binding binding(catalog, std::move(parameters));
  binding.resolver().dates().order = dates == nullptr ? DateOrder::kMdy : dates->order;
  absl::StatusOr<QueryDescription> description =
      Guarded([&] { return Describe(&binding, *select); });
  if (dates != nullptr) *dates = binding.resolver().dates();
  return description;
}

}  // namespace sql
