#include "sql/plan/optimize/window_limits.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "sql/expression/evaluate.h"
#include "sql/expression/functions/records.h"
#include "sql/plan/logical_parts.h"
#include "sql/plan/optimize/unique_rows.h"

namespace sql {
namespace {

bool IsWindowFunction(const WindowCallPlan& call, const char* name) {
  return call.function->is_window() && call.function->name == name;
}

// How far a call looks ahead of its row.
struct WindowReach {
  int64_t rows = 0;
  bool peers = false;
};

std::optional<WindowReach> ReachOfOffset(const ExpressionPtr& offset, bool forward) {
  const ExpressionPtr folded = Fold(offset);
  const Constant* const rows = As<Constant>(folded);
  if (rows == nullptr || rows->value.is_null() || rows->value.integer() < 0) return std::nullopt;
  return WindowReach{.rows = forward ? rows->value.integer() : 0};
}

// Returns nothing if the call may need its whole partition.
std::optional<WindowReach> ReachOfCall(const WindowCallPlan& call) {
  using Frame = syntax::WindowFrame;
  if (IsWindowFunction(call, "row_number") || IsWindowFunction(call, "dense_rank"))
    return WindowReach{};
  if (IsWindowFunction(call, "rank")) return WindowReach{.peers = true};
  if (const bool leads = IsWindowFunction(call, "lead"); leads || IsWindowFunction(call, "lag")) {
    if (call.arguments.size() > 1) return ReachOfOffset(call.arguments[1], leads);
    return WindowReach{.rows = leads ? 1 : 0};
  }
  const bool reads_frame = call.function->is_aggregate() || call.function->name.ends_with("_value");
  if (!reads_frame || call.frame.end == Frame::Bound::kUnbounded) return std::nullopt;
  const bool counts_rows = call.frame.unit == Frame::Unit::kRows;
  if (call.frame.end != Frame::Bound::kFollowing) return WindowReach{.peers = !counts_rows};
  return counts_rows ? ReachOfOffset(call.bounds.back(), /*forward=*/true) : std::nullopt;
}

int64_t CountWithRowsAhead(int64_t count, int64_t ahead) {
  return count <= 0 ? count : count + std::min(ahead, INT64_MAX - count);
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

// Returns the partitions that have the wanted rows, or null.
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
  if (sort.keys.empty()) return nullptr;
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

// Precondition: no condition is volatile, because it would see fewer rows.
ExpressionPtr LastWantedRank(const logical::Window& window, const Conditions& conditions) {
  if (std::ranges::any_of(conditions, IsVolatile)) return nullptr;
  AttributeSet ranks;
  for (const logical::Window::Call& call : window.calls) {
    if (IsWindowFunction(call.plan, "row_number") || IsWindowFunction(call.plan, "rank"))
      ranks.Add(call.result);
  }
  for (const ExpressionPtr& condition : conditions) {
    const Call* const call = As<Call>(condition);
    if (call == nullptr || call->function->comparison == Comparison::kNone) continue;
    for (const size_t side : {0, 1}) {
      const ColumnRef* const column = As<ColumnRef>(call->arguments[side]);
      if (column == nullptr || !ranks.Has(column->slot)) continue;
      if (ExpressionPtr bound = UpperBoundOf(condition, side)) return bound;
    }
  }
  return nullptr;
}

// Precondition: nothing below is volatile. To end within a partition, that must be the only one.
// All calls then have one order, which gives the wanted one. They look ahead either to their row's
// peers, or by a constant number of rows.
WindowInput LeadingRowsFor(const std::vector<WindowCallPlan>& calls,
                           const logical::RelationPtr& input, const Wanted& wanted) {
  if (wanted.first == nullptr || calls.empty() || logical::HasVolatileStep(input) ||
      std::ranges::any_of(calls, WindowCallHasEffects)) {
    return {input};
  }
  if (logical::RelationPtr partitions = LeadingPartitions(calls, input, wanted))
    return {partitions};
  const std::vector<SortKey>& keys = calls.front().order_by;
  const auto same_key = [](const SortKey& a, const SortKey& b) {
    return Alike(*a.expression, *b.expression) && !IsVolatile(a.expression) &&
           !Waits(*a.expression) && a.order.descending == b.order.descending &&
           a.order.nulls_first == b.order.nulls_first;
  };
  const auto is_fixed = [&input](const ExpressionPtr& key) { return IsSameInAllRows(*input, key); };
  WindowReach reach;
  for (const WindowCallPlan& call : calls) {
    if (!std::ranges::equal(call.order_by, keys, same_key) ||
        !std::ranges::all_of(call.partition_by, is_fixed))
      return {input};
    const std::optional<WindowReach> own = ReachOfCall(call);
    if (!own) return {input};
    reach = {.rows = std::max(reach.rows, own->rows), .peers = reach.peers || own->peers};
  }
  if ((reach.peers && (keys.empty() || reach.rows > 0)) ||
      !Ordering{.columns = ColumnsOf(keys)}.Satisfies(wanted.order))
    return {input};
  logical::Limit limit{.input = keys.empty() ? input : logical::Make(logical::Sort{input, keys}),
                       .count = wanted.first,
                       .offset = nullptr};
  if (reach.peers) {
    for (const SortKey& key : keys) limit.ties.push_back(key.expression);
  } else if (reach.rows > 0) {
    limit.count = Fold(InternalCall<CountWithRowsAhead, true>(
        "with_rows_ahead", kBigintType,
        {wanted.first, MakeConstant(kBigintType, Datum(reach.rows))}));
  }
  return {.rows = logical::Make(std::move(limit)), .has_rows_ahead = reach.rows > 0};
}

}  // namespace sql
