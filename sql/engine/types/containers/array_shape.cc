#include "sql/engine/types/containers/array_shape.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/value_limit.h"

namespace sql {

ArrayShape ShapeOf(const Array& array) {
  if (!array.shape.empty() || array.elements.empty()) return array.shape;
  return {{.length = static_cast<int32_t>(array.elements.size())}};
}

std::vector<int32_t> ShapeSortKey(const Array& array) {
  const ArrayShape shape = ShapeOf(array);
  std::vector<int32_t> key = {static_cast<int32_t>(shape.size())};
  for (const ArrayDimension& dimension : shape) key.push_back(dimension.length);
  for (const ArrayDimension& dimension : shape) key.push_back(dimension.lower);
  return key;
}

std::string ShapeText(const ArrayShape& shape) {
  std::string text;
  for (const ArrayDimension& dimension : shape) {
    absl::StrAppend(&text, "[", dimension.lower, ":", UpperBoundOf(dimension), "]");
  }
  return text;
}

absl::Status CheckDimensionCount(size_t count) {
  constexpr size_t kDimensionsMax = 6;
  if (count <= kDimensionsMax) return absl::OkStatus();
  return SqlError(sqlstate::kLimitExceeded,
                  absl::StrCat("number of array dimensions (", count,
                               ") exceeds the maximum allowed (", kDimensionsMax, ")"));
}

absl::StatusOr<size_t> ElementCountOf(const ArrayShape& shape) {
  constexpr int64_t kElementsMax = (int64_t{1} << 27) - 1;
  RETURN_IF_ERROR(CheckDimensionCount(shape.size()));
  int64_t count = shape.empty() ? 0 : 1;
  for (const ArrayDimension& dimension : shape) {
    count *= dimension.length;
    if (dimension.length < 0 || count > kElementsMax) {
      return SqlError(sqlstate::kLimitExceeded,
                      absl::StrCat("array size exceeds the maximum allowed (", kElementsMax, ")"));
    }
    if (UpperBoundOf(dimension) >= INT32_MAX) {
      return SqlError(sqlstate::kLimitExceeded,
                      absl::StrCat("array lower bound is too large: ", dimension.lower));
    }
  }
  return static_cast<size_t>(count);
}

absl::StatusOr<Array> Reshaped(Array array, ArrayShape shape) {
  if (array.elements.empty()) return Array();
  ASSIGN_OR_RETURN(const size_t count, ElementCountOf(shape));
  if (count != array.elements.size()) return absl::DataLossError("an array does not fit its shape");
  if (shape.size() == 1 && shape[0].lower == 1) shape.clear();
  array.shape = std::move(shape);
  return array;
}

Array AsVector(Array array) {
  const auto length = static_cast<int32_t>(array.elements.size());
  if (length > 0) array.shape = {{.length = length, .lower = 0}};
  return array;
}

absl::StatusOr<Array> StackArrays(const Row& arrays) {
  ArrayBuilder stacked;
  ArrayShape shape;
  for (const Datum& array : arrays) {
    if (array.is_null())
      return SqlError(sqlstate::kNullNotAllowed, "cannot accumulate null arrays");
    if (shape.empty()) shape = ShapeOf(array.array());
    if (shape.empty())
      return SqlError(sqlstate::kArraySubscriptError, "cannot accumulate empty arrays");
    if (shape != ShapeOf(array.array())) {
      return SqlError(sqlstate::kArraySubscriptError,
                      "cannot accumulate arrays of different dimensionality");
    }
    RETURN_IF_ERROR(stacked.AddElementsOf(array));
  }
  shape.insert(shape.begin(), ArrayDimension{.length = static_cast<int32_t>(arrays.size())});
  return Reshaped(stacked.Finish(), std::move(shape));
}

absl::StatusOr<Datum> MapElements(const Array& array,
                                  absl::FunctionRef<absl::StatusOr<Datum>(const Datum&)> convert) {
  ArrayBuilder mapped;
  for (const Datum& element : array.elements) {
    ASSIGN_OR_RETURN(Datum converted, convert(element));
    RETURN_IF_ERROR(mapped.Add(std::move(converted)));
  }
  return Datum(Array{mapped.Finish().elements, array.shape});
}

size_t BracketsAt(const ArrayShape& shape, size_t index) {
  size_t brackets = 0;
  for (size_t stride = 1; brackets < shape.size(); ++brackets) {
    stride *= static_cast<size_t>(shape[shape.size() - 1 - brackets].length);
    if (index % stride != 0) break;
  }
  return brackets;
}

}  // namespace sql
