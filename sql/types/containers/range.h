// The values of the range types. In a Datum, a range is an Array: empty, or the two bounds followed
// by whether each is inclusive.
#ifndef SQL_TYPES_CONTAINERS_RANGE_H_
#define SQL_TYPES_CONTAINERS_RANGE_H_

#include <optional>

#include "absl/status/statusor.h"
#include "sql/types/datum.h"
#include "sql/types/type.h"

namespace sql {

struct RangeBound {
  Datum value = {};  // Null if the range is unbounded on this side.
  bool inclusive = false;
  bool is_upper = false;
};

struct RangeBounds {
  RangeBound lower = {};
  RangeBound upper = {.is_upper = true};
};

// Returns the type of a range's bounds.
Type SubtypeOf(TypeId range);

Datum EmptyRange();
// Ranges of integers and dates are normalized to the form [a,b). Fails with 22000 if the lower
// bound is above the upper.
absl::StatusOr<Datum> MakeRange(TypeId range, RangeBounds bounds);
// Returns nullopt for an empty range.
std::optional<RangeBounds> BoundsOfRange(const Datum& range);

// Compares the positions of two bounds, of which either may be a lower or an upper bound.
int CompareBounds(TypeId range, const RangeBound& a, const RangeBound& b);
int CompareRanges(TypeId range, const Datum& a, const Datum& b);

}  // namespace sql

#endif  // SQL_TYPES_CONTAINERS_RANGE_H_
