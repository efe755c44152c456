// The dimensions and bounds of arrays. As in PostgreSQL they belong to the value, not to its type.
#ifndef SQL_ENGINE_TYPES_CONTAINERS_ARRAY_SHAPE_H_
#define SQL_ENGINE_TYPES_CONTAINERS_ARRAY_SHAPE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/types/datum.h"

namespace sql {

using ArrayShape = std::vector<ArrayDimension>;

// Returns the dimensions, also where Array::shape leaves them out. An empty array has none.
ArrayShape ShapeOf(const Array& array);
inline int64_t UpperBoundOf(const ArrayDimension& dimension) {
  return int64_t{dimension.lower} + dimension.length - 1;
}
// Orders arrays that have equal elements: the number of dimensions, their lengths, their bounds.
std::vector<int32_t> ShapeSortKey(const Array& array);
// Formats the bounds: "[1:2][0:3]".
std::string ShapeText(const ArrayShape& shape);

// Fails with 54000 for more than six dimensions.
absl::Status CheckDimensionCount(size_t count);
// Returns the number of elements. Fails with 54000 if no array can have this shape.
absl::StatusOr<size_t> ElementCountOf(const ArrayShape& shape);
// Gives an array a shape that has as many elements as it does.
absl::StatusOr<Array> Reshaped(Array array, ArrayShape shape);
// Gives an array the shape of int2vector and oidvector: one dimension that starts at 0.
Array AsVector(Array array);

// Makes arrays of one shape the slices of an array with one more dimension, like array_agg(). Fails
// with 2202E if they differ or are empty, and with 22004 if one is null.
absl::StatusOr<Array> StackArrays(const Row& arrays);

// Converts each element, including nulls, and keeps the shape.
absl::StatusOr<Datum> MapElements(const Array& array,
                                  absl::FunctionRef<absl::StatusOr<Datum>(const Datum&)> convert);

// Returns how many nested sub-arrays begin at element `index`. As many end just before it.
size_t BracketsAt(const ArrayShape& shape, size_t index);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_CONTAINERS_ARRAY_SHAPE_H_
