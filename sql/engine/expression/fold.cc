// Constant folding: implements Fold() and FoldForRun() from evaluate.h.
#include <algorithm>
#include <utility>
#include <vector>

#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/literals.h"
#include "sql/engine/expression/shared_operands.h"

namespace sql {
namespace {

bool AllConstant(const std::vector<ExpressionPtr>& expressions) {
  return std::ranges::all_of(expressions, [](const ExpressionPtr& one) { return IsConstant(one); });
}

// Drops the terms that cannot change the result. `decisive` is false for AND and true for OR.
ExpressionPtr FoldTerms(const ExpressionPtr& expression, const std::vector<ExpressionPtr>& terms,
                        bool decisive) {
  std::vector<ExpressionPtr> left;
  for (const ExpressionPtr& term : terms) {
    const auto* const constant = As<Constant>(term);
    if (constant == nullptr || constant->value.is_null()) {
      left.push_back(term);
    } else if (constant->value.boolean() == decisive) {
      return term;
    }
  }
  if (left.empty()) return MakeConstant(kBooleanType, Datum(!decisive));
  if (left.size() == 1) return std::move(left.front());
  if (left.size() == terms.size()) return expression;
  return decisive ? MakeExpression(kBooleanType, OrExpression{std::move(left)})
                  : MakeAnd(std::move(left));
}

// Plans are cached and sent to shards, so a short statement must not fold into a huge constant.
bool IsTooLargeToKeep(const Expression& expression, const Datum& value) {
  if (!std::holds_alternative<Call>(expression.node)) return false;
  size_t bytes_max = 1 << 20;
  for (const ExpressionPtr& part : PartsOf(expression))
    bytes_max += As<Constant>(part)->value.bytes();
  return value.bytes() > bytes_max;
}

// `run` has the parameters and session of an execution. If it is null, only immutable expressions
// are folded.
class Folder {
 public:
  explicit Folder(const Evaluation* run) : run_(run) {}

  ExpressionPtr Fold(const ExpressionPtr& expression) const {
    if (const auto* node = As<LetExpression>(expression)) return FoldLet(expression, *node);
    std::vector<ExpressionPtr> parts = PartsOf(*expression);
    if (parts.empty()) return FoldLeaf(expression);
    bool changed = false;
    for (ExpressionPtr& part : parts) {
      ExpressionPtr folded = Fold(part);
      changed |= folded != part;
      part = std::move(folded);
    }
    return FoldNode(changed ? WithParts(*expression, std::move(parts)) : expression);
  }

 private:
  ExpressionPtr FoldLeaf(const ExpressionPtr& expression) const {
    if (const auto* call = As<Call>(expression)) return FoldCall(expression, *call);
    if (As<ArrayExpression>(expression)) return Evaluated(expression);
    if (run_ != nullptr && run_->parameters != nullptr && As<ParameterRef>(expression)) {
      return Evaluated(expression);
    }
    return expression;
  }

  ExpressionPtr FoldNode(const ExpressionPtr& expression) const {
    if (const auto* call = As<Call>(expression)) return FoldCall(expression, *call);
    if (const auto* node = As<AndExpression>(expression)) {
      return FoldTerms(expression, node->terms, /*decisive=*/false);
    }
    if (const auto* node = As<OrExpression>(expression)) {
      return FoldTerms(expression, node->terms, /*decisive=*/true);
    }
    if (const auto* node = As<CaseExpression>(expression)) return FoldCase(expression, *node);
    if (const auto* node = As<CoalesceExpression>(expression)) {
      return FoldCoalesce(expression, *node);
    }
    if (!As<SubqueryExpression>(expression) && AllConstant(PartsOf(*expression)))
      return Evaluated(expression);
    return expression;
  }

  ExpressionPtr FoldCall(const ExpressionPtr& expression, const Call& call) const {
    const Function& function = *call.function;
    if (function.strict &&
        std::any_of(call.arguments.begin(), call.arguments.end(), IsNullConstant)) {
      return MakeConstant(expression->type, Datum());
    }
    const Volatility volatility_max =
        run_ != nullptr && run_->session != nullptr ? Volatility::kStable : Volatility::kImmutable;
    if (function.volatility > volatility_max || function.waits() || !AllConstant(call.arguments))
      return expression;
    return Evaluated(expression);
  }

  // An operand that has become a constant or a column needs no sharing.
  ExpressionPtr FoldLet(const ExpressionPtr& expression, LetExpression node) const {
    node.operand = Fold(node.operand);
    if (!node.for_each_element && IsLeaf(*node.operand))
      return Relabelled(Fold(WithOperandCopied(node)), expression->type);
    node.body = Fold(node.body);
    return MakeExpression(expression->type, std::move(node), expression->position);
  }

  // Drops the branches that are never true, and all branches after one that is always true.
  static ExpressionPtr FoldCase(const ExpressionPtr& expression, const CaseExpression& node) {
    CaseExpression left;
    left.otherwise = node.otherwise;
    for (const auto& when : node.whens) {
      const auto* const condition = As<Constant>(when.first);
      if (condition == nullptr) {
        left.whens.push_back(when);
      } else if (!condition->value.is_null() && condition->value.boolean()) {
        left.otherwise = when.second;
        break;
      }
    }
    if (left.whens.empty()) return Relabelled(left.otherwise, expression->type);
    if (left.whens.size() == node.whens.size()) return expression;
    return MakeExpression(expression->type, std::move(left), expression->position);
  }

  static ExpressionPtr FoldCoalesce(const ExpressionPtr& expression,
                                    const CoalesceExpression& node) {
    CoalesceExpression left;
    for (const ExpressionPtr& term : node.terms) {
      if (IsNullConstant(term)) continue;
      left.terms.push_back(term);
      if (IsConstant(term)) break;
    }
    if (left.terms.empty()) return MakeConstant(expression->type, Datum());
    if (left.terms.size() == 1) return Relabelled(left.terms.front(), expression->type);
    if (left.terms.size() == node.terms.size()) return expression;
    return MakeExpression(expression->type, std::move(left), expression->position);
  }

  // Returns the value as a constant. Keeps the expression if the value is too large, or if it
  // fails, which defers the error to run time.
  ExpressionPtr Evaluated(const ExpressionPtr& expression) const {
    if (const auto literals = OpenLiterals::Within(*expression))
      return literals->Compute(expression, expression->position).value_or(expression);
    absl::StatusOr<Datum> value = Evaluate(*expression, run_ != nullptr ? *run_ : Evaluation());
    if (!value.ok() || IsTooLargeToKeep(*expression, *value)) return expression;
    return MakeExpression(expression->type, Constant{*std::move(value)}, expression->position);
  }

  const Evaluation* const run_;
};

}  // namespace

ExpressionPtr Fold(const ExpressionPtr& expression) { return Folder(nullptr).Fold(expression); }

ExpressionPtr FoldForRun(const ExpressionPtr& expression, const Evaluation& in) {
  return Folder(&in).Fold(expression);
}

}  // namespace sql
