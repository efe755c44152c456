#include "sql/engine/plan/optimize/join_way.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/plan/optimize/column_costs.h"
#include "sql/engine/plan/optimize/join_keys.h"
#include "sql/engine/plan/optimize/search_joins.h"
#include "sql/engine/plan/rewrites.h"

namespace sql {
namespace {

// Whether a path's spans depend on other tables, and so must be evaluated for each of their rows.
bool RefersTo(const AccessPath& path, const AttributeSet& others) {
  const auto refers = [&](const ExpressionPtr& value) {
    return AttributesOf(*value).HasAnyOf(others);
  };
  return std::any_of(path.spans.begin(), path.spans.end(), [&](const KeySpan& span) {
    return std::any_of(span.prefix.begin(), span.prefix.end(), refers) ||
           std::ranges::any_of(span.low, refers, &KeySpan::Bound::value) ||
           std::ranges::any_of(span.high, refers, &KeySpan::Bound::value);
  });
}

// Whether a lookup has many matches, and its first row is certain to be one.
bool CanStopAtFirstMatch(const logical::Scan& scan, const AccessPath& path,
                         const AttributeSet& others) {
  constexpr double kManyMatches = 16;
  if (path.rows < kManyMatches || scan.table.partitions != nullptr ||
      scan.lock != RowLock::kPlain || path.spans.size() != 1)
    return false;
  // The spans of two left rows are then equal or disjoint.
  const KeySpan& span = path.spans.front();
  const auto tests_right_row = [&](const ExpressionPtr& term) {
    const AttributeSet used = AttributesOf(*term);
    return !used.empty() && !used.HasAnyOf(others) && !Waits(*term) && !IsVolatile(term);
  };
  return span.low.empty() && span.high.empty() && span.arrays.empty() &&
         std::ranges::all_of(path.filter, tests_right_row);
}

// Estimates a join that reads all of its right side.
JoinWay WayByScan(const Binding& binding, JoinKind kind, double left_rows, const JoinSide& right,
                  const Conditions& conditions, const AttributeSet& wanted,
                  const AttributeSet& fixed) {
  Estimator& estimator = binding.estimator();
  JoinWay way;
  double right_rows = 0;
  double by_column = 0;
  if (right.subquery != nullptr) {
    right_rows = right.subquery->whole().rows;
    way.cost = right.subquery->whole().cost;
  } else if (right.scan == nullptr) {
    way.cost = estimator.RowsOf(*right.relation);
    right_rows = way.cost * estimator.ShareOf(right.conditions);
  } else {
    const AccessPath all = ChooseAccess(
        {.table = right.scan->table, .conditions = right.conditions, .wanted = wanted});
    right_rows = all.rows;
    way.cost = right.under_limit ? all.cost : CostForJoin(*right.scan, all);
    by_column = right.under_limit ? 0 : ShareByColumn(*right.scan, all);
  }
  // An inner join keeps its smaller side.
  const bool keeps_left =
      estimator.informed() && kind == JoinKind::kInner && left_rows < right_rows;
  const double by_row =
      keeps_left ? left_rows * kKeepCost + right_rows : right_rows * kKeepCost + left_rows;
  way.rows = left_rows * std::max(1.0, right_rows);
  const double keyed = KeyedTableRows(binding, conditions);
  const bool has_key = std::ranges::any_of(conditions, IsEquality);
  way.many_to_many = keyed == 0 && right_rows > 1 && left_rows > 1;
  if (!has_key) way.cost += left_rows * right_rows;
  if (estimator.informed() || !has_key) {
    way.rows *= estimator.ShareOf(conditions, fixed);
    const bool keeps_unmatched = kind != JoinKind::kInner && kind != JoinKind::kSemi;
    if (estimator.informed()) way.rows = std::max(way.rows, keeps_unmatched ? left_rows : 1);
  } else if (keyed > 0 && kind == JoinKind::kInner) {
    // Selectivities are guesses, and too low an estimate leads to many lookups.
    constexpr double kKeptMin = 0.1;
    way.rows = std::max({1.0, kKeptMin * left_rows, way.rows / keyed});
  } else {
    way.rows = std::max(left_rows, right_rows);
  }
  way.cost +=
      std::lerp(by_row, CostByColumn({left_rows, right_rows, way.rows, keeps_left}), by_column);
  way.unfiltered = by_column * CostByColumn({.right = right_rows, .pairs = right_rows});
  return way;
}

// Returns lookups into the right side if they are cheaper than `by_scan`, and else that.
JoinWay WayIntoSubquery(JoinKind kind, double left_rows, JoinedSubquery* right,
                        const Conditions& conditions, JoinWay by_scan) {
  // A lookup that saves less has found no index, and would multiply the cost of a wrong estimate.
  constexpr double kGainMin = 4;
  constexpr double kLookupsMin = 16;  // A few lookups must not lock whole tables.
  if (left_rows * kRunCost >= by_scan.cost) return by_scan;
  const SubqueryLookup* const lookup = right->LookupFor(conditions);
  if (lookup == nullptr) return by_scan;
  JoinWay way = std::move(by_scan);
  const double matches = std::max(lookup->row_count, kind == JoinKind::kInner ? 0.0 : 1.0);
  way.rows = std::max(1.0, std::min(way.rows, left_rows * matches));
  const bool first_match =
      (kind == JoinKind::kSemi || kind == JoinKind::kAnti) && lookup->rest.empty();
  const double each = first_match ? right->CostOfFirstRow(*lookup) : lookup->cost;
  if (left_rows * each >= way.cost || kGainMin * each > right->whole().cost) return way;
  way.lookups_max = static_cast<size_t>(
      std::clamp(2 * std::max(left_rows, way.cost / lookup->cost), kLookupsMin, 1e18));
  way.cost = left_rows * each;
  way.many_to_many = false;
  way.in_subquery = lookup;
  return way;
}

}  // namespace

Effort EffortInOrder(const JoinSide& side, const Wanted& wanted) {
  return side.scan != nullptr ? EffortOfScan(*side.scan, side.conditions, wanted)
                              : side.subquery->InOrder(wanted.order, wanted.rows);
}

JoinWay FindWay(const Binding& binding, JoinKind kind, double left_rows, const JoinSide& right,
                const Conditions& conditions, const AttributeSet& wanted,
                const AttributeSet& fixed) {
  const Estimator& estimator = binding.estimator();
  JoinWay way = WayByScan(binding, kind, left_rows, right, conditions, wanted, fixed);
  const bool possible = kind == JoinKind::kInner || kind == JoinKind::kLeft ||
                        kind == JoinKind::kSemi || kind == JoinKind::kAnti;
  // Precondition of a lookup: the join needs no right row without a partner, and no null key.
  if (right.subquery != nullptr && possible)
    return WayIntoSubquery(kind, left_rows, right.subquery.get(), conditions, std::move(way));
  if (right.scan == nullptr || !possible || conditions.empty() ||
      !estimator.Allows(PlanRewrite::kLookupJoins))
    return way;
  ConsiderSearches(kind, left_rows, right, conditions, wanted, &way);
  AccessRequest request{.table = right.scan->table,
                        .conditions = right.conditions,
                        .wanted = wanted,
                        .for_lookup_join = true};
  AttributeSet others;
  for (const ExpressionPtr& condition : conditions) {
    AddAttributes(*condition, &others);
    request.conditions.push_back(condition);
  }
  others.Remove(right.relation->attributes);
  AccessPath path = ChooseAccess(request);
  bool first_match = false;
  if ((kind == JoinKind::kSemi || kind == JoinKind::kAnti) && estimator.Knows(request.table) &&
      estimator.Allows(PlanRewrite::kFirstMatch)) {
    request.rows_wanted = 2;
    AccessPath shortened = ChooseAccess(request);
    first_match =
        RefersTo(shortened, others) && CanStopAtFirstMatch(*right.scan, shortened, others);
    if (first_match) path = std::move(shortened);
  }
  // Each range is a scan of its own, whereas many single keys share a request.
  const double each = path.cost + (estimator.informed() && !path.unique ? 2 * kLookupCost : 0);
  const double cost = left_rows * each;
  if (!RefersTo(path, others)) return way;
  if (!estimator.informed()) way.rows = std::min(way.rows, left_rows * path.rows);
  if (cost >= way.cost) return way;
  way.lookups_max = static_cast<size_t>(std::clamp(
      std::max(2 * left_rows, 2 * (way.cost + way.unfiltered) / each), kManyEntries, 1e18));
  way.cost = cost;
  way.first_match = first_match;
  way.many_to_many = false;
  // Without locks, a row need not match the index entry that led to it.
  // Each partition chooses its own spans, so these imply nothing either.
  if (right.scan->lock == RowLock::kNone || right.scan->table.partitions != nullptr)
    path.filter = request.conditions;
  way.lookup = std::move(path);
  return way;
}

}  // namespace sql
