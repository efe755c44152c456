#include "sql/engine/plan/optimize/window_limits.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "sql/engine/expression/evaluate.h"
#include "sql/engine/plan/optimize/sort_planner.h"
#include "sql/engine/plan/optimize/unique_rows.h"
#include "sql/engine/plan/trees/logical_parts.h"
#include "sql/engine/plan/trees/window_reach.h"

namespace sql {
namespace {

// Whether the call may read a row after the peers of its own.
bool LooksPastPeers(const WindowCallPlan& call) {
  const WindowReach reach = ReachOf(call);
  if (reach == WindowReach::kFrame) return call.frame.end == syntax::WindowFrame::Bound::kFollowing;
  if (reach != WindowReach::kLag) return reach != WindowReach::kRank;
  if (call.arguments.size() == 1) return false;
  const ExpressionPtr folded = Fold(call.arguments[1]);
  const Constant* const rows = As<Constant>(folded);
  return rows == nullptr || rows->value.is_null() || rows->value.integer() < 0;
}

bool ReadsPeers(const WindowCallPlan& call) {
  return ReachOf(call) == WindowReach::kFrame &&
         call.frame.unit != syntax::WindowFrame::Unit::kRows;
}

// Returns the keys of PARTITION BY that may differ between the rows.
std::vector<SortKey> VaryingPartitionKeys(const WindowCallPlan& call,
                                          const logical::Relation& rows) {
  std::vector<SortKey> keys;
  for (const ExpressionPtr& key : call.partition_by) {
    if (!IsSameInAllRows(rows, key)) keys.push_back({key, {}});
  }
  return keys;
}

// Returns the keys that sort the rows for a call. Partitions may come in any order, so they follow
// `wanted` where they can.
std::vector<SortKey> SortKeysOfCall(const WindowCallPlan& call, const logical::Relation& rows,
                                    const std::vector<OrderColumn>& wanted) {
  std::vector<SortKey> keys = VaryingPartitionKeys(call, rows);
  auto next = keys.begin();
  for (const OrderColumn& column : wanted) {
    const auto found = std::find_if(next, keys.end(), [&column](const SortKey& key) {
      const ColumnRef* const read = As<ColumnRef>(key.expression);
      return read != nullptr && read->slot == column.attribute;
    });
    if (found == keys.end()) continue;
    found->order = column.order;
    std::iter_swap(found, next++);
  }
  keys.insert(keys.end(), call.order_by.begin(), call.order_by.end());
  return keys;
}

// Returns keys that start with those of each call. Fails if a call needs all rows in any case.
std::optional<std::vector<SortKey>> SortKeysOfCalls(const std::vector<WindowCallPlan>& calls,
                                                    const logical::Relation& rows,
                                                    const std::vector<OrderColumn>& wanted) {
  const auto same_key = [](const SortKey& a, const SortKey& b) {
    return Alike(*a.expression, *b.expression) && a.order.descending == b.order.descending &&
           a.order.nulls_first == b.order.nulls_first;
  };
  std::vector<SortKey> longest;
  for (const WindowCallPlan& call : calls) {
    std::vector<SortKey> keys = SortKeysOfCall(call, rows, wanted);
    if (ReachOf(call) == WindowReach::kPartition && keys.size() == call.order_by.size())
      return std::nullopt;
    if (keys.size() > longest.size()) keys.swap(longest);
    if (!std::equal(keys.begin(), keys.end(), longest.begin(), same_key)) return std::nullopt;
  }
  for (const SortKey& key : longest) {
    if (IsVolatile(key.expression) || Waits(*key.expression)) return std::nullopt;
  }
  return longest;
}

// A key that an index computes is named by its hidden column, if `wanted` names it so.
Ordering OrderingForCall(const WindowCallPlan& call, const logical::RelationPtr& rows,
                         const std::vector<SortKey>& keys, const std::vector<OrderColumn>& wanted) {
  Ordering ordering;
  for (const SortKey& key : keys) {
    const ColumnRef* const column = As<ColumnRef>(key.expression);
    std::optional<Attribute> hidden = HiddenColumnFor(key.expression, rows);
    if (hidden && std::ranges::count(wanted, *hidden, &OrderColumn::attribute) == 0) hidden.reset();
    if (!hidden && column == nullptr) break;
    ordering.columns.push_back({.attribute = hidden ? *hidden : column->slot, .order = key.order});
  }
  for (const ExpressionPtr& key : call.partition_by) {
    if (As<ColumnRef>(key) != nullptr && IsSameInAllRows(*rows, key))
      ordering.constants.Add(As<ColumnRef>(key)->slot);
  }
  return ordering;
}

// Limits the input if the number of needed rows is known, so that a sort keeps only these.
logical::RelationPtr SortedForCalls(const std::vector<WindowCallPlan>& calls,
                                    const logical::RelationPtr& input,
                                    const std::vector<SortKey>& keys, const ExpressionPtr& first) {
  logical::RelationPtr sorted = keys.empty() ? input : logical::Make(logical::Sort{input, keys});
  if (first == nullptr || std::ranges::any_of(calls, LooksPastPeers)) return sorted;
  logical::Limit limit{.input = std::move(sorted), .count = first, .offset = nullptr};
  if (std::ranges::any_of(calls, ReadsPeers)) {
    for (const SortKey& key : keys) limit.ties.push_back(key.expression);
    // The call with the fewest keys has the most peers.
    for (const WindowCallPlan& call : calls) {
      if (ReadsPeers(call))
        limit.ties.resize(std::min(limit.ties.size(), SortKeysOfCall(call, *input, {}).size()));
    }
  }
  return logical::Make(std::move(limit));
}

// Returns the highest value of the operand at `side` for which the comparison holds, or null.
ExpressionPtr UpperBoundOf(const ExpressionPtr& condition, size_t side) {
  const Call& call = *As<Call>(condition);
  const Comparison comparison =
      side == 0 ? call.function->comparison : Mirrored(call.function->comparison);
  const ExpressionPtr& bound = call.arguments[1 - side];
  const bool is_less = comparison == Comparison::kLess || comparison == Comparison::kLessEqual;
  if ((!is_less && comparison != Comparison::kEqual) || !IsInteger(bound->type.id)) return nullptr;
  const auto number = [](int64_t value) { return MakeConstant(kBigintType, Datum(value)); };
  if (const Constant* const constant = As<Constant>(bound)) {
    if (constant->value.is_null() || constant->value.integer() < 1) return number(0);
    return number(constant->value.integer() - (comparison == Comparison::kLess ? 1 : 0));
  }
  if (!is_less || As<ParameterRef>(bound) == nullptr) return nullptr;
  // A limit must not be negative.
  std::vector<ExpressionPtr> first_passes = call.arguments;
  first_passes[side] = number(1);
  return MakeExpression(kBigintType,
                        CaseExpression{{{WithParts(*condition, std::move(first_passes)),
                                         Relabelled(bound, kBigintType)}},
                                       number(0)});
}

// Returns the partitions that have the wanted rows, or else all rows.
// Precondition: the wanted order starts with columns by which all calls are partitioned.
logical::RelationPtr LeadingPartitions(const std::vector<WindowCallPlan>& calls,
                                       const logical::RelationPtr& input, const Wanted& wanted) {
  logical::Sort sort{.input = input, .keys = {}};
  logical::Limit limit{.input = nullptr, .count = wanted.first, .offset = nullptr};
  for (const OrderColumn& column : wanted.order) {
    const auto is_column = [&column](const ExpressionPtr& key) {
      return As<ColumnRef>(key) != nullptr && As<ColumnRef>(key)->slot == column.attribute;
    };
    const auto has_column = [&is_column](const WindowCallPlan& call) {
      return std::ranges::any_of(call.partition_by, is_column);
    };
    if (column.nearest != nullptr || !std::ranges::all_of(calls, has_column)) break;
    limit.ties.push_back(*std::ranges::find_if(calls.front().partition_by, is_column));
    sort.keys.push_back({limit.ties.back(), column.order});
  }
  if (sort.keys.empty() || wanted.first == nullptr) return input;
  limit.input = logical::Make(std::move(sort));
  return logical::Make(std::move(limit));
}

bool WindowCallHasEffects(const WindowCallPlan& call) {
  return std::ranges::any_of(call.arguments, HasEffects) ||
         std::ranges::any_of(call.partition_by, HasEffects) ||
         std::ranges::any_of(call.order_by, HasEffects, &SortKey::expression) ||
         (call.filter != nullptr && HasEffects(call.filter));
}

}  // namespace

// Precondition: all rows are one partition of the call. No condition is volatile, because it would
// see fewer rows.
std::optional<RankLimit> FindRankLimit(const logical::Window& window,
                                       const Conditions& conditions) {
  if (std::ranges::any_of(conditions, IsVolatile)) return std::nullopt;
  for (const ExpressionPtr& condition : conditions) {
    const Call* const test = As<Call>(condition);
    if (test == nullptr || test->function->comparison == Comparison::kNone) continue;
    for (const size_t side : {0, 1}) {
      const ColumnRef* const column = As<ColumnRef>(test->arguments[side]);
      if (column == nullptr) continue;
      const auto call =
          std::ranges::find(window.calls, column->slot, &logical::Window::Call::result);
      if (call == window.calls.end() || ReachOf(call->plan) != WindowReach::kRank ||
          !VaryingPartitionKeys(call->plan, *window.input).empty()) {
        continue;
      }
      if (ExpressionPtr last = UpperBoundOf(condition, side))
        return RankLimit{&*call, std::move(last)};
    }
  }
  return std::nullopt;
}

// Precondition: nothing below is volatile, and no call has effects. To stop within a partition, one
// order must serve all calls. Without a limit on a rank, it must also give the wanted order.
WindowInput InputForFirstRows(const std::vector<WindowCallPlan>& calls,
                              const logical::RelationPtr& input, const Wanted& wanted,
                              const RankLimit* limit) {
  if (!std::isfinite(wanted.rows) || logical::HasVolatileStep(input) ||
      std::ranges::any_of(calls, WindowCallHasEffects)) {
    return {input};
  }
  if (const auto keys = SortKeysOfCalls(calls, *input, wanted.order)) {
    Ordering ordering = OrderingForCall(calls.front(), input, *keys, wanted.order);
    if (limit != nullptr) {
      const bool counts_rows = limit->call->plan.function->name == "row_number";
      return {SortedForCalls(calls, input, *keys, counts_rows ? limit->last : nullptr),
              std::move(ordering)};
    }
    if (ordering.Satisfies(wanted.order))
      return {SortedForCalls(calls, input, *keys, wanted.first), std::move(ordering)};
  }
  return {LeadingPartitions(calls, input, wanted)};
}

}  // namespace sql
