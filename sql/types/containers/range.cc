#include "sql/types/containers/range.h"

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/types/error.h"
#include "sql/types/time/calendar.h"

namespace sql {
namespace {

// Moves a bound of a discrete type to the next value, if that gives the form [a,b).
absl::Status Normalize(const Type& subtype, RangeBound* bound) {
  if (bound->value.is_null()) {
    bound->inclusive = false;
    return absl::OkStatus();
  }
  const bool is_date = subtype.id == TypeId::kDate;
  if ((!is_date && !IsInteger(subtype.id)) || bound->inclusive != bound->is_upper)
    return absl::OkStatus();
  const int64_t value = bound->value.integer();
  if (is_date && IsInfinite(value)) return absl::OkStatus();
  if (is_date && !IsDate(value + 1))
    return SqlError(sqlstate::kDatetimeOverflow, "date out of range");
  if (value == (subtype.id == TypeId::kInteger ? INT32_MAX : INT64_MAX)) {
    return SqlError(sqlstate::kNumberOutOfRange, absl::StrCat(TypeName(subtype), " out of range"));
  }
  bound->value = Datum(value + 1);
  bound->inclusive = !bound->is_upper;
  return absl::OkStatus();
}

}  // namespace

Type SubtypeOf(TypeId range) {
  switch (range) {
    case TypeId::kInt4Range:
      return kIntegerType;
    case TypeId::kInt8Range:
      return kBigintType;
    case TypeId::kDateRange:
      return {TypeId::kDate};
    case TypeId::kTsRange:
      return {TypeId::kTimestamp};
    case TypeId::kTstzRange:
      return {TypeId::kTimestamptz};
    case TypeId::kNumRange:
      return kNumericType;
    default:
      return kUnknownType;
  }
}

Datum EmptyRange() { return Datum(Array()); }

absl::StatusOr<Datum> MakeRange(TypeId range, RangeBounds bounds) {
  auto& [lower, upper] = bounds;
  lower.is_upper = false;
  upper.is_upper = true;
  const Type subtype = SubtypeOf(range);
  if (CompareBounds(range, lower, upper) > 0) {
    if (Compare(subtype, lower.value, upper.value) == 0) return EmptyRange();
    return SqlError(sqlstate::kDataException,
                    "range lower bound must be less than or equal to range upper bound");
  }
  RETURN_IF_ERROR(Normalize(subtype, &lower));
  RETURN_IF_ERROR(Normalize(subtype, &upper));
  if (CompareBounds(range, lower, upper) > 0) return EmptyRange();
  return Datum(Array{{lower.value, upper.value, Datum(lower.inclusive), Datum(upper.inclusive)}});
}

std::optional<RangeBounds> BoundsOfRange(const Datum& range) {
  const Row& parts = range.array().elements;
  if (parts.size() != 4) return std::nullopt;
  return RangeBounds{{parts[0], parts[2].boolean()},
                     {parts[1], parts[3].boolean(), /*is_upper=*/true}};
}

int CompareBounds(TypeId range, const RangeBound& a, const RangeBound& b) {
  const int a_outward = a.is_upper ? 1 : -1, b_outward = b.is_upper ? 1 : -1;
  if (a.value.is_null() || b.value.is_null()) {
    return (a.value.is_null() ? a_outward : 0) - (b.value.is_null() ? b_outward : 0);
  }
  const int order = Compare(SubtypeOf(range), a.value, b.value);
  if (order != 0) return order;
  // An exclusive bound lies just inside its value.
  return (b.inclusive ? 0 : b_outward) - (a.inclusive ? 0 : a_outward);
}

int CompareRanges(TypeId range, const Datum& a, const Datum& b) {
  const std::optional<RangeBounds> left = BoundsOfRange(a), right = BoundsOfRange(b);
  if (!left || !right) return left.has_value() - right.has_value();
  const int order = CompareBounds(range, left->lower, right->lower);
  return order != 0 ? order : CompareBounds(range, left->upper, right->upper);
}

}  // namespace sql
