#include "sql/engine/plan/conditions/cast_bounds.h"

#include <algorithm>
#include <cstdint>
#include <optional>

#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/time/calendar.h"
#include "sql/engine/types/time/posix_zone.h"
#include "sql/engine/types/time/time_zone.h"

namespace sql {
namespace {

enum class End : uint8_t { kLow, kHigh };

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

}  // namespace

std::vector<CastBound> CastBoundsOf(const ExpressionPtr& operand, Comparison comparison,
                                    const ExpressionPtr& moment) {
  const TypeId id = operand->type.id;
  const Call* const cast = As<Call>(operand);
  if ((id != TypeId::kTimestamp && id != TypeId::kTimestamptz) || operand->type.array ||
      moment->type.id != id || cast == nullptr || comparison == Comparison::kNotEqual) {
    return {};
  }
  const Type date{TypeId::kDate};
  const Type timestamp{TypeId::kTimestamp};
  const bool is_date = cast->function == FindCast(date, Type{id}).function;
  if (!is_date &&
      (id == timestamp.id || cast->function != FindCast(timestamp, Type{id}).function)) {
    return {};
  }
  std::vector<CastBound> bounds;
  const auto add = [&](Comparison side, ExpressionPtr value) {
    if (is_date) value = MakeExpression(date, Call{FindCast(timestamp, date).function, {value}});
    bounds.push_back({cast->arguments[0], side, value});
  };
  if (!Satisfies(comparison, -1)) add(Comparison::kGreaterEqual, TimestampBound<End::kLow>(moment));
  if (!Satisfies(comparison, 1)) add(Comparison::kLessEqual, TimestampBound<End::kHigh>(moment));
  return bounds;
}

}  // namespace sql
