#include "sql/engine/plan/estimates/premises.h"

#include <algorithm>
#include <variant>

#include "sql/engine/expression/function.h"
#include "sql/engine/expression/literals.h"
#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/estimates/column_shares.h"
#include "sql/engine/types/altered_types.h"

namespace sql {

Standing Premise::StandingWith(const std::vector<Type>& types, const Row* parameters) const {
  // The run will bring values of altered types up to date, and must find the same answer.
  Row present;
  const auto is_defined = [](const Type& one) { return static_cast<bool>(one.definition); };
  if (parameters != nullptr && std::ranges::any_of(types, is_defined)) {
    present = *parameters;
    if (!UpdateValues(types, &present).ok()) return Standing::kUnknown;
    parameters = &present;
  }
  const std::optional<Datum> found = ValueBeforeRun(value, {.parameters = parameters});
  if (!found) return Standing::kUnknown;
  if (found->is_null()) return Standing::kNull;
  const int order = Compare(type, *found, bound);
  if (order == 0) return Standing::kEqual;
  return order < 0 ? Standing::kBelow : Standing::kAbove;
}

Standing Premises::Ask(const Type& type, const ExpressionPtr& value, const Datum& bound) {
  // Each run tests all premises. Further questions get no answer, on which no plan relies.
  constexpr size_t kPremisesMax = 200;
  if (types_ == nullptr || !ReadsOnlyParameters(*value)) return Standing::kUnknown;
  for (const Premise& known : premises_) {
    if (known.type == type && IsSameValue(known.value, value) &&
        AreSameValues(type, known.bound, bound)) {
      return known.standing;
    }
  }
  if (premises_.size() == kPremisesMax) return Standing::kUnknown;
  Premise& premise = premises_.emplace_back(Premise{value, type, bound});
  premise.standing = premise.StandingWith(*types_, parameters_);
  return premise.standing;
}

std::optional<Datum> Premises::ResultOf(const ExpressionPtr& condition) {
  const Standing standing = Ask(kBooleanType, condition, Datum(true));
  if (standing == Standing::kUnknown) return std::nullopt;
  return standing == Standing::kNull ? Datum() : Datum(standing == Standing::kEqual);
}

bool ReadsOnlyParameters(const Expression& value) {
  bool has_parameter = false;
  std::vector<uint64_t> operands;  // Those that are defined within the value.
  const bool reads_more = AnyPart(value, [&](const Expression& part) {
    const Expression::Node& node = part.node;
    has_parameter |= std::holds_alternative<ParameterRef>(node);
    if (const auto* const let = std::get_if<LetExpression>(&node)) operands.push_back(let->id);
    if (const auto* const operand = std::get_if<OperandRef>(&node))
      return std::ranges::count(operands, operand->id) == 0;
    return std::holds_alternative<ColumnRef>(node) || std::holds_alternative<VariableRef>(node);
  });
  return has_parameter && !reads_more && !Waits(value) &&
         VolatilityOf(value) == Volatility::kImmutable;
}

bool IsSameValue(const ExpressionPtr& a, const ExpressionPtr& b) {
  if (a == b) return true;
  if (a == nullptr || b == nullptr) return false;
  if (OpenLiterals::Within(*a) == nullptr && OpenLiterals::Within(*b) == nullptr)
    return Alike(*a, *b);
  const Call* const call = As<Call>(a);
  const Call* const other = As<Call>(b);
  return call != nullptr && other != nullptr && call->function == other->function &&
         a->type == b->type && std::ranges::equal(call->arguments, other->arguments, IsSameValue);
}

}  // namespace sql
