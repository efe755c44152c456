// Applies an expression to one value, or to each element of an array.
//
// Domain checks and casts between records use their operand several times, but must evaluate it
// once. They become apply(operand, body), in whose body value() stands for the operand. The
// evaluator implements these functions itself. value() fails outside a body, so it is never folded.
#ifndef SQL_EXPRESSION_APPLIED_H_
#define SQL_EXPRESSION_APPLIED_H_

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "runtime/status_macros.h"
#include "sql/expression/expression.h"
#include "sql/expression/function.h"

namespace sql {

inline const Function kApply{.name = "apply", .arguments = {}, .result = {}, .strict = false};
inline const Function kApplyToElements{
    .name = "apply_to_elements", .arguments = {}, .result = {}, .strict = false};
inline const Function kAppliedValue{
    .name = "value", .arguments = {}, .result = {}, .strict = false};

using BodyMaker = absl::FunctionRef<absl::StatusOr<ExpressionPtr>(const ExpressionPtr& value)>;

inline absl::StatusOr<ExpressionPtr> Applied(const ExpressionPtr& operand, BodyMaker make_body) {
  if (As<Constant>(operand) || As<ColumnRef>(operand) || As<ParameterRef>(operand))
    return make_body(operand);
  ASSIGN_OR_RETURN(const ExpressionPtr body,
                   make_body(MakeExpression(operand->type, Call{&kAppliedValue, {}})));
  return MakeExpression(body->type, Call{&kApply, {operand, body}});
}

inline absl::StatusOr<ExpressionPtr> AppliedToElements(const ExpressionPtr& array,
                                                       BodyMaker make_body) {
  ASSIGN_OR_RETURN(const ExpressionPtr body,
                   make_body(MakeExpression(ElementTypeOf(array->type), Call{&kAppliedValue, {}})));
  return MakeExpression(ArrayTypeOf(body->type), Call{&kApplyToElements, {array, body}});
}

}  // namespace sql

#endif  // SQL_EXPRESSION_APPLIED_H_
