#include "sql/engine/expression/shared_operands.h"

#include <memory>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/expression/function.h"

namespace sql {

bool IsCheapToRepeat(const Expression& operand) {
  constexpr int kNodesMax = 32;
  int nodes = 0;
  return !AnyPart(operand, [&](const Expression&) { return ++nodes > kNodesMax; }) &&
         VolatilityOf(operand) != Volatility::kVolatile && !Waits(operand);
}

ExpressionPtr SharedOperands::Share(const ExpressionPtr& operand) {
  if (IsLeaf(*operand)) return operand;
  operands_.push_back({.id = NewExpressionId(), .operand = operand});
  return std::make_shared<const Expression>(Expression{
      operand->type, OperandRef{operands_.back().id}, operand->position, operand->origin});
}

ExpressionPtr SharedOperands::ShareUnlessSmall(const ExpressionPtr& operand) {
  return IsCheapToRepeat(*operand) ? operand : Share(operand);
}

ExpressionPtr SharedOperands::Around(ExpressionPtr body) const {
  for (size_t i = operands_.size(); i-- > 0;) {
    LetExpression let = operands_[i];
    let.body = body;
    body = MakeExpression(body->type, std::move(let));
  }
  return body;
}

absl::StatusOr<ExpressionPtr> Applied(const ExpressionPtr& operand, BodyMaker make_body) {
  SharedOperands shared;
  ASSIGN_OR_RETURN(ExpressionPtr body, make_body(shared.Share(operand)));
  return shared.Around(std::move(body));
}

absl::StatusOr<ExpressionPtr> AppliedToElements(const ExpressionPtr& array, BodyMaker make_body) {
  LetExpression let{.id = NewExpressionId(), .operand = array, .for_each_element = true};
  ASSIGN_OR_RETURN(let.body,
                   make_body(MakeExpression(ElementTypeOf(array->type), OperandRef{let.id})));
  const Type type = ArrayTypeOf(let.body->type);
  return MakeExpression(type, std::move(let));
}

ExpressionPtr WithOperandCopied(const LetExpression& let) {
  return Rewrite(let.body, [&](const ExpressionPtr& part) -> ExpressionPtr {
    const auto* const use = As<OperandRef>(part);
    return use != nullptr && use->id == let.id ? Relabelled(let.operand, part->type) : nullptr;
  });
}

ExpressionPtr WithSmallOperandsCopied(const ExpressionPtr& expression) {
  return Rewrite(expression, [](const ExpressionPtr& part) -> ExpressionPtr {
    const auto* const written = As<LetExpression>(part);
    if (written == nullptr) return nullptr;
    LetExpression let = *written;
    let.operand = WithSmallOperandsCopied(let.operand);
    const bool copies = !let.for_each_element && IsCheapToRepeat(*let.operand);
    if (copies) return Relabelled(WithSmallOperandsCopied(WithOperandCopied(let)), part->type);
    let.body = WithSmallOperandsCopied(let.body);
    return MakeExpression(part->type, std::move(let), part->position);
  });
}

}  // namespace sql
