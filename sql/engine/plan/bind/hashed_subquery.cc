#include "sql/engine/plan/bind/hashed_subquery.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sql/engine/plan/bind/query_binder.h"
#include "sql/engine/plan/bind/same_subquery.h"
#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/rewrites.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

// Returns the subquery without its probes. One that the query has already keeps its number.
SubqueryExpression TableOfSubquery(Binding* binding, const Found& found, logical::Subquery subquery,
                                   std::vector<Type> compared) {
  for (const ExpressionPtr& other : found.inline_subqueries) {
    SubqueryExpression node = *As<SubqueryExpression>(other);
    const Binding::InlineSubquery& known = binding->inline_subqueries()[node.number];
    if (known.compared != compared || !SameSubquery(binding, known.subquery, subquery)) continue;
    node.arguments.resize(known.outer.size());
    return node;
  }
  const ExpressionPtr made = ExpressionOfSubquery(binding, std::move(subquery));
  binding->inline_subqueries().back().compared = std::move(compared);
  return *As<SubqueryExpression>(made);
}

}  // namespace

// Precondition: the comparison is = ANY or <> ALL, and each of its operators compares as a hash
// table does. The subquery does not read the row of `scope`.
ExpressionPtr HashedComparison(Binding* binding, const Scope& scope, Found* found,
                               const logical::RelationPtr& rows, const ExpressionPtr& comparison,
                               bool all) {
  if (!binding->estimator().Allows(PlanRewrite::kHashedSubqueries) || binding->is_resolving())
    return nullptr;
  const auto* const any = As<OrExpression>(comparison);
  std::vector<ExpressionPtr> probes;
  std::vector<ExpressionPtr> keys;
  std::vector<RecordField> fields;
  std::vector<Type> compared;
  const Conditions terms = !all ? TermsOf(comparison) : any ? any->terms : Conditions{comparison};
  for (const ExpressionPtr& term : terms) {
    const Call* const call = As<Call>(term);
    if (call == nullptr ||
        call->function->comparison != (all ? Comparison::kNotEqual : Comparison::kEqual) ||
        AttributesOf(*call->arguments[0]).HasAnyOf(rows->attributes)) {
      return nullptr;
    }
    probes.push_back(call->arguments[0]);
    keys.push_back(call->arguments[1]);
    fields.push_back({absl::StrCat("f", keys.size()), keys.back()->type});
    compared.push_back(call->function->arguments[0]);
  }
  logical::Subquery subquery{
      .kind = SubqueryPlan::Kind::kAny,
      .query = rows,
      .value = MakeRecord(AnonymousRecordType(std::move(fields)), std::move(keys))};
  if (AttributesOf(probes).empty() || scope.HasAnyOf(OuterAttributesOf(subquery))) return nullptr;
  subquery.result = binding->Add("any", kBooleanType);
  SubqueryExpression node =
      TableOfSubquery(binding, *found, std::move(subquery), std::move(compared));
  MoveBehind(&node.arguments, std::move(probes));
  ExpressionPtr is_member = MakeExpression(kBooleanType, std::move(node));
  if (found->share_subqueries) found->inline_subqueries.push_back(is_member);
  return all ? MakeExpression(kBooleanType, NotExpression{std::move(is_member)}) : is_member;
}

}  // namespace sql
