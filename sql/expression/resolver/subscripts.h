// The assignment `array[i][j] = value`, for a caller that may change its array in place.
#ifndef SQL_EXPRESSION_RESOLVER_SUBSCRIPTS_H_
#define SQL_EXPRESSION_RESOLVER_SUBSCRIPTS_H_

#include <cstddef>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "sql/types/datum.h"

namespace sql {

// Returns the index for Datum::SetElement(). Returns nullopt if the assignment is invalid, or would
// move the elements or their lower bound.
std::optional<size_t> IndexOfElement(const Datum& array, absl::Span<const Datum> subscripts);

// Returns a changed copy of the array, which may be null.
absl::StatusOr<Datum> WithElement(const Datum& array, absl::Span<const Datum> subscripts,
                                  const Datum& value);

}  // namespace sql

#endif  // SQL_EXPRESSION_RESOLVER_SUBSCRIPTS_H_
