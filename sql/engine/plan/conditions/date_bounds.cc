#include "sql/engine/plan/conditions/date_bounds.h"

#include <cstdint>

#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/functions/records.h"
#include "sql/engine/plan/attribute.h"
#include "sql/engine/types/time/calendar.h"

namespace sql {
namespace {

template <int kDays>
int64_t ShiftedDateBound(int64_t date) {
  return IsInfinite(date) ? date : date + kDays;
}

}  // namespace

std::vector<DateBound> DateBoundsOf(const ExpressionPtr& operand, Comparison comparison,
                                    const ExpressionPtr& moment) {
  const TypeId id = operand->type.id;
  const Call* const cast = As<Call>(operand);
  if ((id != TypeId::kTimestamp && id != TypeId::kTimestamptz) || operand->type.array ||
      moment->type.id != id || cast == nullptr || comparison == Comparison::kNotEqual) {
    return {};
  }
  const Type date{TypeId::kDate};
  if (cast->function != FindCast(date, Type{id}).function) return {};
  ExpressionPtr low = MakeExpression(date, Call{FindCast(Type{id}, date).function, {moment}});
  ExpressionPtr high = low;
  // A time zone may skip or repeat a midnight, or even a whole day.
  if (id == TypeId::kTimestamptz) {
    low = InternalCall<ShiftedDateBound<-1>, true>("day_before", date, {low});
    high = InternalCall<ShiftedDateBound<1>, true>("day_after", date, {high});
  }
  std::vector<DateBound> bounds;
  if (!Satisfies(comparison, -1))
    bounds.push_back({cast->arguments[0], Comparison::kGreaterEqual, low});
  if (!Satisfies(comparison, 1))
    bounds.push_back({cast->arguments[0], Comparison::kLessEqual, high});
  return bounds;
}

}  // namespace sql
