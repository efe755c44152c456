#include "sql/engine/plan/optimize/joined_subquery.h"

#include <algorithm>
#include <cstddef>
#include <variant>

#include "sql/engine/plan/conditions/term_order.h"
#include "sql/engine/plan/optimize/join_keys.h"
#include "sql/engine/plan/optimize/rewrite.h"
#include "sql/engine/plan/rewrites.h"
#include "sql/engine/plan/trees/logical_parts.h"

namespace sql {
namespace {

bool IsStoredScan(const logical::Relation& step) {
  const auto* const scan = std::get_if<logical::Scan>(&step.node);
  return scan != nullptr && !scan->table.table->indexes.empty();
}

// Whether the relation is more than a row source, and reads a table.
bool IsQueryOfTables(const logical::RelationPtr& relation) {
  return logical::As<logical::Scan>(relation) == nullptr &&
         logical::As<logical::Subquery>(relation) == nullptr &&
         logical::AnyStep(relation, IsStoredScan);
}

// Whether a step must run only once, although its rows depend on nothing but the attributes
// `outer`. A LIMIT might pick other rows each time, and the cost of the others is unknown. The
// result of an uncorrelated Subquery is kept anyway.
bool HasStepToRunOnce(const logical::RelationPtr& relation, const AttributeSet& outer) {
  if (logical::As<logical::Subquery>(relation) != nullptr) return false;
  if (const auto* const apply = logical::As<logical::Apply>(relation))
    return HasStepToRunOnce(apply->input, outer);
  const auto* const limit = logical::As<logical::Limit>(relation);
  const auto* const function = logical::As<logical::FunctionScan>(relation);
  if ((limit != nullptr && !limit->barrier) ||
      (function != nullptr && (function->function->waits() || AnyWaits(function->arguments))) ||
      logical::As<logical::Recursion>(relation) != nullptr ||
      logical::As<logical::With>(relation) != nullptr)
    return outer.HasAll(OuterAttributesOf(*relation));
  bool found = false;
  logical::VisitParts(
      &relation->node,
      [&](logical::RelationPtr* input) { found = found || HasStepToRunOnce(*input, outer); },
      [](ExpressionPtr*) {});
  return found;
}

// Whether both terms compare the same value of the side `own` by its order, as those of BETWEEN do.
bool AreBoundsOfOneValue(const ExpressionPtr& a, const ExpressionPtr& b, const AttributeSet& own) {
  const auto bounded = [&own](const ExpressionPtr& term) -> ExpressionPtr {
    const Call* const call = As<Call>(term);
    if (call == nullptr) return nullptr;
    const Comparison comparison = call->function->comparison;
    if (comparison == Comparison::kNone || Satisfies(comparison, -1) == Satisfies(comparison, 1))
      return nullptr;
    return call->arguments[AttributesOf(*call->arguments[0]).HasAnyOf(own) ? 0 : 1];
  };
  const ExpressionPtr of_a = bounded(a);
  const ExpressionPtr of_b = bounded(b);
  return of_a != nullptr && of_b != nullptr && AlikeButForType(*of_a, *of_b);
}

// Removes and returns the conditions of a join that may enter a side with the attributes `own`.
//
// Precondition: they will see rows that the side itself would drop, so they are harmless on those.
// If the statement has a security barrier, they are leakproof too. With `as_keys`, the other
// operand of a comparison may fail if any join would compute it for each left row. The second
// bound of a range may enter too, because it fails only for a row that has passed the first.
Conditions TakeEntering(Conditions* conditions, const AttributeSet& own, bool as_keys,
                        const Estimator& estimator) {
  const auto is_safe = [&own](const ExpressionPtr& operand) {
    return IsHarmless(operand) || !AttributesOf(*operand).HasAnyOf(own);
  };
  const ExpressionPtr first = conditions->empty() ? nullptr : conditions->front();
  size_t number = 0;
  return TakeIf(conditions, [&](const ExpressionPtr& term) {
    ++number;
    const bool runs_for_all =
        number == 1 || IsEquality(term) || (number == 2 && AreBoundsOfOneValue(first, term, own));
    if (IsVolatile(term) || !AttributesOf(*term).HasAnyOf(own) ||
        (estimator.has_barriers() && !IsLeakproof(term, own)))
      return false;
    const Call* const call = As<Call>(term);
    return IsHarmless(term) || (as_keys && runs_for_all && call != nullptr &&
                                call->function->comparison != Comparison::kNone &&
                                std::ranges::all_of(call->arguments, is_safe));
  });
}

double CostOfStarting(const logical::RelationPtr& relation) {
  double cost = kRunCost;
  logical::AnyStep(relation, [&cost](const logical::Relation& step) {
    if (IsStoredScan(step)) cost += kRunCost;
    return false;
  });
  return cost;
}

}  // namespace

bool CanRunInParts(const logical::RelationPtr& relation) {
  return IsQueryOfTables(relation) && !logical::HasVolatileStep(relation) &&
         !HasStepToRunOnce(relation, OuterAttributesOf(*relation));
}

std::shared_ptr<JoinedSubquery> JoinedSubquery::Of(PhysicalPlanner* planner,
                                                   const logical::RelationPtr& relation,
                                                   const Conditions& own, const AttributeSet& read,
                                                   SearchDepth depth) {
  if (!CanRunInParts(relation) || std::ranges::any_of(own, IsVolatile)) return nullptr;
  logical::RelationPtr rows =
      own.empty() ? relation
                  : logical::Make(logical::Join{.inputs = {relation}, .conditions = own});
  return std::make_shared<JoinedSubquery>(planner, std::move(rows), read, depth);
}

const Effort& JoinedSubquery::whole() {
  const SearchDepth depth =
      depth_ == SearchDepth::kPlan ? SearchDepth::kLookups : SearchDepth::kTables;
  if (!whole_) whole_ = EffortOf(&planner_, rows_, {.attributes = read_}, depth);
  return *whole_;
}

Effort JoinedSubquery::InOrder(const std::vector<OrderColumn>& order, double rows) const {
  return EffortOf(&planner_, rows_, {read_, order, rows}, SearchDepth::kLookups);
}

bool JoinedSubquery::locks_rows() const { return logical::HasLockingScan(rows_); }

const SubqueryLookup* JoinedSubquery::LookupFor(const Conditions& conditions) {
  if (depth_ == SearchDepth::kTables || !planner_.Allows(PlanRewrite::kSubqueryLookups))
    return nullptr;
  for (const auto& [asked, lookup] : lookups_) {
    if (asked == conditions) return &lookup;
  }
  Estimator& estimator = planner_.binding().estimator();
  SubqueryLookup lookup{.rows = nullptr, .rest = conditions};
  Conditions entering = TakeEntering(&lookup.rest, rows_->attributes, /*as_keys=*/true, estimator);
  if (entering.empty()) return nullptr;
  lookup.rows = NarrowedCopy(rows_, std::move(entering), &estimator);
  const bool goes_deeper = depth_ == SearchDepth::kPlan || lookups_.empty();
  const Effort effort = EffortOf(&planner_, lookup.rows, {.attributes = read_},
                                 goes_deeper ? SearchDepth::kLookups : SearchDepth::kTables);
  lookup.row_count = effort.rows;
  lookup.cost = CostOfStarting(lookup.rows) + effort.cost;
  return &lookups_.emplace_back(conditions, std::move(lookup)).second;
}

// The estimate takes the matches to be spread evenly. A left row may have none, and its lookup then
// reads all that it would read otherwise. So only a part of the saving counts.
double JoinedSubquery::CostOfFirstRow(const SubqueryLookup& lookup) const {
  constexpr double kSavedMax = 20;
  if (lookup.row_count <= 2 || depth_ != SearchDepth::kPlan) return lookup.cost;
  const Effort first = EffortOf(&planner_, lookup.rows, {read_, {}, 2}, SearchDepth::kLookups);
  return std::clamp(CostOfStarting(lookup.rows) + first.cost, lookup.cost / kSavedMax, lookup.cost);
}

logical::RelationPtr NarrowedLateral(const logical::RelationPtr& relation, Conditions* conditions,
                                     Estimator* estimator) {
  if (conditions->empty() || !estimator->Allows(PlanRewrite::kSubqueryLookups) ||
      !IsQueryOfTables(relation) || logical::HasVolatileStep(relation) ||
      std::ranges::any_of(*conditions, IsVolatile))
    return relation;
  Conditions entering =
      TakeEntering(conditions, relation->attributes, /*as_keys=*/false, *estimator);
  return entering.empty() ? relation : NarrowedCopy(relation, std::move(entering), estimator);
}

}  // namespace sql
