#include "sql/engine/plan/optimize/decided_choices.h"

#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "sql/engine/expression/shared_operands.h"
#include "sql/engine/plan/attribute.h"

namespace sql {
namespace {

// The literals of a template do not count, because Fold() takes them as constants.
bool HasStatementParameter(const Expression& expression) {
  return AnyPart(expression, [](const Expression& part) {
    return std::holds_alternative<ParameterRef>(part.node) && !IsConstant(part);
  });
}

bool IsDecidedAs(const ExpressionPtr& condition, bool result) {
  const auto* const constant = std::get_if<Constant>(&condition->node);
  return constant != nullptr && !constant->value.is_null() && constant->value.boolean() == result;
}

// It asks nothing about the parts that an earlier answer skips, so that fewer plans are needed.
class ChoiceDecider {
 public:
  explicit ChoiceDecider(Premises* premises) : premises_(*premises) {}

  ExpressionPtr Condition(const ExpressionPtr& condition) const {
    if (!ReadsOnlyParameters(*condition)) return Within(condition);
    std::optional<Datum> result = premises_.ResultOf(condition);
    return result ? MakeConstant(condition->type, *std::move(result)) : condition;
  }

  ExpressionPtr Within(const ExpressionPtr& expression) const {
    // A value such as COALESCE($1, 5) can be the key of an index as it is.
    if (IsLeaf(*expression) || ReadsOnlyParameters(*expression)) return expression;
    // CASE lower($1) WHEN ... shares its operand.
    if (const auto* const let = As<LetExpression>(expression);
        let != nullptr && !let->for_each_element && ReadsOnlyParameters(*let->operand) &&
        IsCheapToRepeat(*let->operand)) {
      return Relabelled(Within(WithOperandCopied(*let)), expression->type);
    }
    const std::vector<ExpressionPtr> written = PartsOf(*expression);
    std::vector<ExpressionPtr> parts = written;
    if (As<CaseExpression>(expression) != nullptr) {
      DecideWhens(&parts);
    } else if (As<CoalesceExpression>(expression) != nullptr) {
      DecideNulls(&parts);
    } else if (As<AndExpression>(expression) != nullptr) {
      DecideTerms(&parts, /*decisive=*/false);
    } else if (As<OrExpression>(expression) != nullptr) {
      DecideTerms(&parts, /*decisive=*/true);
    } else {
      for (ExpressionPtr& part : parts) part = Within(part);
    }
    if (parts == written) return expression;
    return As<CoalesceExpression>(expression) != nullptr
               ? MakeExpression(expression->type, CoalesceExpression{std::move(parts)})
               : WithParts(*expression, std::move(parts));
  }

 private:
  void DecideTerms(std::vector<ExpressionPtr>* terms, bool decisive) const {
    for (ExpressionPtr& term : *terms) {
      term = Condition(term);
      if (IsDecidedAs(term, decisive)) return;
    }
  }

  // The parts are pairs of a condition and a result, and then the result of ELSE.
  void DecideWhens(std::vector<ExpressionPtr>* parts) const {
    for (size_t i = 0; i + 1 < parts->size(); i += 2) {
      const ExpressionPtr& when = (*parts)[i] = Condition((*parts)[i]);
      if (IsDecidedAs(when, false) || IsNullConstant(when)) continue;
      // In IS DISTINCT FROM, the result is a test of the other side.
      ExpressionPtr& result = (*parts)[i + 1];
      result = As<IsNullExpression>(result) != nullptr ? Condition(result) : Within(result);
      if (IsDecidedAs(when, true)) return;
    }
    parts->back() = Within(parts->back());
  }

  void DecideNulls(std::vector<ExpressionPtr>* terms) const {
    for (size_t i = 0; i < terms->size(); ++i) {
      ExpressionPtr& term = (*terms)[i];
      if (i + 1 == terms->size() || !ReadsOnlyParameters(*term)) {
        term = Within(term);
        continue;
      }
      const ExpressionPtr is_null = Condition(MakeExpression(kBooleanType, IsNullExpression{term}));
      if (IsDecidedAs(is_null, true)) term = MakeConstant(term->type, Datum());
      if (IsDecidedAs(is_null, false)) terms->resize(i + 1);
    }
  }

  Premises& premises_;
};

}  // namespace

// Precondition: a part that is decided is immutable, and has not failed with these parameters.
ExpressionPtr DecidedCondition(const ExpressionPtr& condition, Premises* premises) {
  return HasStatementParameter(*condition) ? ChoiceDecider(premises).Condition(condition)
                                           : condition;
}

ExpressionPtr WithDecidedChoices(const ExpressionPtr& value, Premises* premises) {
  return HasStatementParameter(*value) ? ChoiceDecider(premises).Within(value) : value;
}

}  // namespace sql
