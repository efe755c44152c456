#include "sql/engine/plan/conditions/implied_bounds.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string_view>
#include <utility>

#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/functions/containers/records.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/plan/key_tests.h"
#include "sql/engine/types/network.h"
#include "sql/engine/types/numbers/decimal.h"
#include "sql/engine/types/time/calendar.h"
#include "sql/engine/types/time/posix_zone.h"
#include "sql/engine/types/time/time_zone.h"

namespace sql {
namespace {

enum class End : uint8_t { kLow, kHigh };
using ImpliedBounds = std::vector<ImpliedBound>;

// --- Casts ---

// Returns the bound on the local times that mean `moment` or a later one (kLow), or `moment` or an
// earlier one (kHigh). A change of the zone's offset skips or repeats local times, so the bound has
// the most generous offset of the days around.
template <End kEnd>
int64_t LocalBound(const Evaluation& in, int64_t moment) {
  if (IsInfinite(moment)) return moment;
  const TimeZone& zone = ZoneOf(in);
  int offset = zone.OffsetAt(moment);
  const auto admit = [&offset](int other) {
    offset = kEnd == End::kLow ? std::min(offset, other) : std::max(offset, other);
  };
  // A zone of the tz database keeps each offset for days, and changes it by at most a day.
  for (int64_t away = -3 * kPerDay; away <= 3 * kPerDay; away += kPerDay / 2)
    admit(zone.OffsetAt(moment + away));
  // A POSIX rule may do otherwise, but it has only two offsets.
  if (const std::optional<PosixZone> rule = PosixZone::Parse(zone.name()); rule && rule->daylight) {
    admit(rule->standard.offset);
    admit(rule->daylight->offset);
  }
  return moment + offset * kPerSecond;
}

// Returns the bound on a timestamp without a time zone that compares with `moment`.
template <End kEnd>
ExpressionPtr TimestampBound(const ExpressionPtr& moment) {
  if (moment->type.id == TypeId::kTimestamp) return moment;
  static const auto* const function =
      new Function{.name = kEnd == End::kLow ? "earliest_local_time" : "latest_local_time",
                   .arguments = {},
                   .result = {},
                   .body = Wrap<LocalBound<kEnd>>,
                   .volatility = Volatility::kStable};
  return MakeExpression(Type{TypeId::kTimestamp}, Call{function, {moment}});
}

// Returns the bound on the integers whose nearest double is at least (kLow) or at most `number`.
template <End kEnd>
int64_t IntegerBound(double number) {
  constexpr double kExactMax = 0x1p53;
  constexpr double kRoundingMax = 2048;  // The distance between the doubles near 2^63, or more.
  if (std::abs(number) >= kExactMax) number += kEnd == End::kLow ? -kRoundingMax : kRoundingMax;
  // NaN is greater than all numbers.
  if (!(number < 0x1p63)) return std::numeric_limits<int64_t>::max();
  if (number <= -0x1p63) return std::numeric_limits<int64_t>::min();
  return static_cast<int64_t>(kEnd == End::kLow ? std::ceil(number) : std::floor(number));
}
template <End kEnd>
int64_t IntegerBoundOfDecimal(const Decimal& number) {
  return IntegerBound<kEnd>(number.ToDouble());
}

// Converts a bound on a cast of `operand` to a bound on `operand`.
template <End kEnd>
ExpressionPtr BoundBeforeCast(const ExpressionPtr& operand, const ExpressionPtr& bound) {
  const char* const rounding = kEnd == End::kLow ? "ceil" : "floor";
  if (bound->type.id == TypeId::kNumeric)
    return InternalCall<IntegerBoundOfDecimal<kEnd>, true>(rounding, kBigintType, {bound});
  if (IsInteger(operand->type.id))
    return InternalCall<IntegerBound<kEnd>, true>(rounding, kBigintType, {bound});
  ExpressionPtr moment = TimestampBound<kEnd>(bound);
  const Type date{TypeId::kDate};
  if (operand->type.id != date.id) return moment;
  return MakeExpression(date, Call{FindCast(Type{TypeId::kTimestamp}, date).function, {moment}});
}

void AddBoundsBeforeCast(const ImpliedBound& test, ImpliedBounds* bounds) {
  const ExpressionPtr operand = OperandOfOrderedCast(test.operand);
  // Only real and double precision compare without a cast.
  const TypeId id = test.value->type.id == TypeId::kReal ? TypeId::kDouble : test.value->type.id;
  if (operand == nullptr || id != test.operand->type.id) return;
  // A scan would run a subquery before the terms that guard it. Only a time is worth that.
  if (IsInteger(operand->type.id) && Waits(*test.value)) return;
  if (!Satisfies(test.comparison, -1)) {
    bounds->push_back(
        {operand, Comparison::kGreaterEqual, BoundBeforeCast<End::kLow>(operand, test.value)});
  }
  if (!Satisfies(test.comparison, 1)) {
    bounds->push_back(
        {operand, Comparison::kLessEqual, BoundBeforeCast<End::kHigh>(operand, test.value)});
  }
}

// --- Lists ---

// Returns the least (kLow) or the greatest element, or null if there is none.
template <End kEnd>
Datum EndOfArray(const Array& array, Arguments call) {
  Datum end;
  for (const Datum& element : array.elements) {
    if (element.is_null()) continue;
    const int order = end.is_null() ? 0 : Compare(call.result_type(), element, end);
    if (end.is_null() || (kEnd == End::kLow ? order < 0 : order > 0)) end = element;
  }
  return end;
}

// An index looks up each value of an equality, so that needs bounds only under a cast.
void AddBoundsOfAny(const ExpressionPtr& operand, Comparison comparison, const ExpressionPtr& array,
                    ImpliedBounds* bounds) {
  if (Waits(*array)) return;
  const bool equal = comparison == Comparison::kEqual;
  const auto add = [&](Comparison side, ExpressionPtr end) {
    const ImpliedBound bound{operand, equal ? side : comparison, std::move(end)};
    if (!equal) bounds->push_back(bound);
    AddBoundsBeforeCast(bound, bounds);
  };
  const Type& type = operand->type;
  if (!Satisfies(comparison, -1))
    add(Comparison::kGreaterEqual, InternalCall<EndOfArray<End::kLow>, true>("min", type, {array}));
  if (!Satisfies(comparison, 1))
    add(Comparison::kLessEqual, InternalCall<EndOfArray<End::kHigh>, true>("max", type, {array}));
}

// --- Other operators ---

template <End kEnd>
Datum EndOfNetwork(const Datum& value) {
  const Inet inet = Inet::Of(value);
  if (kEnd == End::kLow) return inet.network().ToDatum();
  return Inet{inet.width, inet.width, inet.address | inet.host_mask()}.ToDatum();
}

void AddBoundsOfNetwork(const ExpressionPtr& inner, const ExpressionPtr& outer,
                        ImpliedBounds* bounds) {
  const Type inet{TypeId::kInet};
  bounds->push_back({inner, Comparison::kGreaterEqual,
                     InternalCall<EndOfNetwork<End::kLow>, true>("network", inet, {outer})});
  bounds->push_back({inner, Comparison::kLessEqual,
                     InternalCall<EndOfNetwork<End::kHigh>, true>("last_address", inet, {outer})});
}

void AddBoundsOfOperator(const Call& call, ImpliedBounds* bounds) {
  constexpr std::pair<std::string_view, Comparison> kByteOrders[] = {
      {"~<~", Comparison::kLess},
      {"~<=~", Comparison::kLessEqual},
      {"~>~", Comparison::kGreater},
      {"~>=~", Comparison::kGreaterEqual}};
  const Function& function = *call.function;
  const ExpressionPtr& left = call.arguments[0];
  const ExpressionPtr& right = call.arguments[1];
  if (!function.is_operator || function.routine != nullptr || !function.extension.empty()) return;
  if (SameKind(function.arguments[0], Type{TypeId::kInet})) {
    if (function.name.starts_with("<<")) AddBoundsOfNetwork(left, right, bounds);
    if (function.name.starts_with(">>")) AddBoundsOfNetwork(right, left, bounds);
  }
  for (const auto& [name, comparison] : kByteOrders) {
    if (function.name != name) continue;
    if (left->type.collation.compares_bytes()) bounds->push_back({left, comparison, right});
    if (right->type.collation.compares_bytes())
      bounds->push_back({right, Mirrored(comparison), left});
  }
}

}  // namespace

ExpressionPtr OperandOfOrderedCast(const ExpressionPtr& value) {
  const Call* const cast = As<Call>(value);
  if (cast == nullptr || !cast->function->is_cast || cast->arguments.size() != 1 ||
      value->type.array) {
    return nullptr;
  }
  const TypeId from = cast->arguments[0]->type.id;
  const TypeId to = value->type.id;
  const bool keeps_order = IsInteger(from)
                               ? to == TypeId::kNumeric || to == TypeId::kDouble
                               : (from == TypeId::kDate && to == TypeId::kTimestamp) ||
                                     ((from == TypeId::kDate || from == TypeId::kTimestamp) &&
                                      to == TypeId::kTimestamptz);
  return keeps_order && cast->function == FindCast(Type{from}, Type{to}).function
             ? cast->arguments[0]
             : nullptr;
}

std::vector<ImpliedBound> ImpliedBoundsOf(const ExpressionPtr& test) {
  ImpliedBounds bounds;
  if (const Call* const call = As<Call>(test); call != nullptr && call->arguments.size() == 2) {
    const Comparison comparison = call->function->comparison;
    if (comparison == Comparison::kNone) {
      AddBoundsOfOperator(*call, &bounds);
    } else {
      AddBoundsBeforeCast({call->arguments[0], comparison, call->arguments[1]}, &bounds);
      AddBoundsBeforeCast({call->arguments[1], Mirrored(comparison), call->arguments[0]}, &bounds);
    }
  } else if (const auto* const in = As<InExpression>(test)) {
    if (OperandOfOrderedCast(in->operand) == nullptr) return {};
    const ExpressionPtr array =
        MakeExpression(ArrayTypeOf(in->operand->type), ArrayExpression{in->values});
    AddBoundsOfAny(in->operand, Comparison::kEqual, array, &bounds);
  } else if (const auto* const any = As<ArrayComparisonExpression>(test)) {
    if (!any->all && any->function->comparison != Comparison::kNone)
      AddBoundsOfAny(any->operand, any->function->comparison, any->array, &bounds);
  }
  return bounds;
}

}  // namespace sql
