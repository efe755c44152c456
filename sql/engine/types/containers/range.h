// The values of ranges and multiranges, of both the built-in types and those of CREATE TYPE.
//
// In a Datum, a range is an Array: empty, or the two bounds followed by whether each is inclusive.
// A range of a user's type has a fifth element, which names the type of its bounds. So, like an
// enum or a record, it can be compared and printed without the definition of its type.
//
// A multirange is an Array of ranges in ascending order. None is empty or touches another.
#ifndef SQL_ENGINE_TYPES_CONTAINERS_RANGE_H_
#define SQL_ENGINE_TYPES_CONTAINERS_RANGE_H_

#include <cstddef>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

namespace sql {

struct RangeFamily {
  TypeId range;
  TypeId multirange;
  TypeId subtype;
};
inline constexpr RangeFamily kRangeFamilies[] = {
    {TypeId::kInt4Range, TypeId::kInt4Multirange, TypeId::kInteger},
    {TypeId::kInt8Range, TypeId::kInt8Multirange, TypeId::kBigint},
    {TypeId::kNumRange, TypeId::kNumMultirange, TypeId::kNumeric},
    {TypeId::kDateRange, TypeId::kDateMultirange, TypeId::kDate},
    {TypeId::kTsRange, TypeId::kTsMultirange, TypeId::kTimestamp},
    {TypeId::kTstzRange, TypeId::kTstzMultirange, TypeId::kTimestamptz},
    {TypeId::kRange, TypeId::kMultirange, TypeId::kUnknown},
};

// These take a range type or a multirange type, and look through arrays and domains.
const RangeFamily& RangeFamilyOf(TypeId id);
Type RangeTypeOf(const Type& type);
// Returns the type of the bounds, with the collation that orders them. It is unknown for a type
// without bounds, and for a user's type without its definition.
Type SubtypeOf(const Type& type);
// Returns the type that a bound has outside of its range, whose collation it does not keep.
Type BoundTypeOf(const Type& type);

struct RangeBound {
  Datum value = {};  // Null if the range is unbounded on this side.
  bool inclusive = false;
  bool is_upper = false;

  // Returns the bound at which the values beyond this one begin. Requires a value.
  RangeBound Outside() const { return {value, !inclusive, !is_upper}; }
};

struct RangeBounds {
  RangeBound lower = {};
  RangeBound upper = {.is_upper = true};
};

// Orders the bounds of one range type, and makes its values.
class RangeRules {
 public:
  // `type` is the range type or its multirange type. If that lacks its definition, the subtype
  // comes from `sample`, which is a range that is not empty.
  explicit RangeRules(const Type& type, const Datum* sample = nullptr);

  const Type& subtype() const { return subtype_; }

  // Compares the positions of two bounds, of which either may be a lower or an upper bound.
  int Compare(const RangeBound& a, const RangeBound& b) const;
  // Whether `lower` begins exactly where `upper` ends.
  bool Meet(const RangeBound& upper, const RangeBound& lower) const;

  // The built-in ranges of integers and dates get the form [a,b). Fails with 22000 if the lower
  // bound is above the upper.
  absl::StatusOr<Datum> Make(RangeBounds bounds) const;
  // Like Make(), for bounds that have their final form and enclose a value.
  Datum Pack(RangeBounds bounds) const;

 private:
  Type subtype_;
  bool built_in_;
};

// Shows a multirange as its ranges, and a range as a list of one or none.
class RangeList {
 public:
  // `value` is not null, and must outlive the list.
  RangeList(const Type& type, const Datum* value);

  // Those of an empty list may lack the subtype.
  const RangeRules& rules() const { return rules_; }
  absl::Span<const Datum> ranges() const { return ranges_; }
  size_t size() const { return ranges_.size(); }
  bool empty() const { return ranges_.empty(); }

  RangeBound lower(size_t index) const;
  RangeBound upper(size_t index) const;
  // The outermost bounds. The list must not be empty.
  RangeBound lower() const { return lower(0); }
  RangeBound upper() const { return upper(size() - 1); }

 private:
  absl::Span<const Datum> ranges_;
  RangeRules rules_;
};

// It is also the empty multirange.
Datum EmptyRange();
// The opposite of RangeList: returns the value of `type` that has exactly these ranges.
Datum ValueOfRanges(const Type& type, Row ranges);
// Returns the multirange that covers any ranges. Fails with 22004 if one is null, and with 54000.
absl::StatusOr<Datum> MakeMultirange(const Type& type, Row ranges);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_CONTAINERS_RANGE_H_
