// The expressions that make ranges and multiranges, where no built-in function is called.
#ifndef SQL_ENGINE_EXPRESSION_FUNCTIONS_CONTAINERS_RANGE_CONSTRUCTORS_H_
#define SQL_ENGINE_EXPRESSION_FUNCTIONS_CONTAINERS_RANGE_CONSTRUCTORS_H_

#include "absl/status/statusor.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/expression/function.h"

namespace sql {

// Returns the body for a constructor with the signature of `function`.
PlainBody RangeConstructorFor(const Function& function);
// Builds a call such as int4multirange(VARIADIC ranges).
ExpressionPtr MultirangeOfArray(const Type& type, ExpressionPtr ranges);
// Checks the domain of the bounds of a range or a multirange.
absl::StatusOr<ExpressionPtr> WithCheckedBounds(Resolver* resolver, const ExpressionPtr& value);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_FUNCTIONS_CONTAINERS_RANGE_CONSTRUCTORS_H_
