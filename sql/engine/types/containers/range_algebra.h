// The relations and set operations of ranges and multiranges. Both operands have the same range
// type. A result of type Row has the ranges of a multirange.
#ifndef SQL_ENGINE_TYPES_CONTAINERS_RANGE_ALGEBRA_H_
#define SQL_ENGINE_TYPES_CONTAINERS_RANGE_ALGEBRA_H_

#include "sql/engine/types/containers/range.h"
#include "sql/engine/types/datum.h"

namespace sql::range_algebra {

// These compare the outermost bounds, and are false if an operand is empty.
bool IsBefore(const RangeList& a, const RangeList& b);
bool IsAfter(const RangeList& a, const RangeList& b);
bool EndsNoLater(const RangeList& a, const RangeList& b);
bool StartsNoEarlier(const RangeList& a, const RangeList& b);
bool AreAdjacent(const RangeList& a, const RangeList& b);

bool Overlap(const RangeList& a, const RangeList& b);
bool Contains(const RangeList& whole, const RangeList& part);
bool IsContained(const RangeList& part, const RangeList& whole);
bool HasValue(const RangeList& list, const Datum& value);

Row Intersection(const RangeList& a, const RangeList& b);
Row Difference(const RangeList& a, const RangeList& b);
// Returns the smallest range that contains both.
Datum Hull(const RangeList& a, const RangeList& b);

}  // namespace sql::range_algebra

#endif  // SQL_ENGINE_TYPES_CONTAINERS_RANGE_ALGEBRA_H_
