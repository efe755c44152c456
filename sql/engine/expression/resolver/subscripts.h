// The parts of subscripts that others use: extensions whose types take subscripts, and callers that
// may change an array in place.
#ifndef SQL_ENGINE_EXPRESSION_RESOLVER_SUBSCRIPTS_H_
#define SQL_ENGINE_EXPRESSION_RESOLVER_SUBSCRIPTS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/types/datum.h"

namespace sql {

// Implements Resolver::MakeSubscripts() and AssignSubscripts() for the type of an extension.
struct SubscriptRules {
  TypeId type;
  absl::StatusOr<ExpressionPtr> (*read)(Resolver* resolver, ExpressionPtr container,
                                        const std::vector<BoundSubscript>& subscripts,
                                        int position);
  absl::StatusOr<ExpressionPtr> (*assign)(Resolver* resolver, ExpressionPtr container,
                                          const std::vector<BoundSubscript>& subscripts,
                                          ExpressionPtr value, int position);
};

bool HasSlice(const std::vector<BoundSubscript>& subscripts);
// Casts the value of an assignment to the type of the part that it replaces. Fails with 42804.
absl::StatusOr<ExpressionPtr> CastToPart(Resolver* resolver, ExpressionPtr value, const Type& part,
                                         int position);

// Appends the expressions that compute `subscripts` for the functions below. A slice has two for
// each dimension.
absl::Status AppendSubscriptBounds(Resolver* resolver, std::vector<BoundSubscript> subscripts,
                                   int position, std::vector<ExpressionPtr>* arguments);

// These return the indexes for Datum::SetElement(), in ascending order. They return nullopt if the
// assignment is invalid, or would move the elements or their lower bound.
std::optional<size_t> IndexOfElement(const Datum& array, absl::Span<const Datum> subscripts);
std::optional<std::vector<int64_t>> IndexesOfSlice(const Datum& array,
                                                   absl::Span<const Datum> subscripts,
                                                   const Datum& source);

// Returns a changed copy of the array, which may be null.
absl::StatusOr<Datum> WithPart(const Datum& array, absl::Span<const Datum> subscripts, bool slice,
                               const Datum& value);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_RESOLVER_SUBSCRIPTS_H_
