// Builds expressions that use an operand several times but compute it once.
//
// NULLIF, CASE x WHEN, IS DISTINCT FROM, row comparisons, domain checks and casts between records
// all repeat an operand. As a LetExpression they stay linear in size however deeply they nest.
#ifndef SQL_ENGINE_EXPRESSION_SHARED_OPERANDS_H_
#define SQL_ENGINE_EXPRESSION_SHARED_OPERANDS_H_

#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "sql/engine/expression/expression.h"

namespace sql {

// Whether the operand is small, has no effects and does not wait.
bool IsCheapToRepeat(const Expression& operand);

class SharedOperands {
 public:
  // Returns what stands for `operand` in the body. A column, a constant and the like stand for
  // themselves.
  ExpressionPtr Share(const ExpressionPtr& operand);
  // Like Share(), but a cheap operand is repeated, so that the planner still finds the keys of
  // indexes and joins in the body.
  ExpressionPtr ShareUnlessSmall(const ExpressionPtr& operand);
  // Returns an expression that computes the operands in order, and then `body`.
  ExpressionPtr Around(ExpressionPtr body) const;

 private:
  std::vector<LetExpression> operands_;  // Without bodies.
};

using BodyMaker = absl::FunctionRef<absl::StatusOr<ExpressionPtr>(const ExpressionPtr& value)>;

// These apply the body to one value, and to each element of an array.
absl::StatusOr<ExpressionPtr> Applied(const ExpressionPtr& operand, BodyMaker make_body);
absl::StatusOr<ExpressionPtr> AppliedToElements(const ExpressionPtr& array, BodyMaker make_body);

// Returns the body with a copy of the operand at each use.
ExpressionPtr WithOperandCopied(const LetExpression& let);
// Does that throughout `expression` for all operands that are cheap to repeat.
ExpressionPtr WithSmallOperandsCopied(const ExpressionPtr& expression);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_SHARED_OPERANDS_H_
