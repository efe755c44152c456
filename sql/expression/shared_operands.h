// SharedOperands: evaluates a volatile operand once although an expression uses it several times.
//
// CASE random() WHEN ..., NULLIF and IS DISTINCT FROM expand to expressions that repeat an operand.
// A volatile one becomes with_operands(operands..., body), and the body refers to it as operand(i).
// The evaluator implements these two functions itself.
#ifndef SQL_EXPRESSION_SHARED_OPERANDS_H_
#define SQL_EXPRESSION_SHARED_OPERANDS_H_

#include <cstdint>
#include <utility>
#include <vector>

#include "sql/expression/expression.h"
#include "sql/expression/function.h"

namespace sql {

inline const Function kWithOperands{.name = "with_operands",
                                    .arguments = {},
                                    .result = {},
                                    .strict = false,
                                    .volatility = Volatility::kVolatile};
// Refers to the innermost with_operands() whose body it is in.
inline const Function kSharedOperand{.name = "operand",
                                     .arguments = {},
                                     .result = {},
                                     .strict = false,
                                     .volatility = Volatility::kVolatile};

class SharedOperands {
 public:
  // Returns the placeholder to use for `operand` in the body.
  ExpressionPtr Share(const ExpressionPtr& operand) {
    const Datum index(static_cast<int64_t>(operands_.size()));
    operands_.push_back(operand);
    return MakeExpression(operand->type,
                          Call{&kSharedOperand, {MakeConstant(kIntegerType, index)}});
  }

  // Wraps `body` in with_operands() if any operand was shared.
  ExpressionPtr Around(const ExpressionPtr& body) const {
    if (operands_.empty()) return body;
    std::vector<ExpressionPtr> arguments = operands_;
    arguments.push_back(body);
    return MakeExpression(body->type, Call{&kWithOperands, std::move(arguments)});
  }

 private:
  std::vector<ExpressionPtr> operands_;
};

}  // namespace sql

#endif  // SQL_EXPRESSION_SHARED_OPERANDS_H_
