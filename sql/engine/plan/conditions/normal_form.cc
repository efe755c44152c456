#include "sql/engine/plan/conditions/normal_form.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <variant>

#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/resolver/negators.h"
#include "sql/engine/expression/shared_operands.h"
#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/conditions/term_order.h"

namespace sql {
namespace {

// Where a condition stands.
enum class Use : uint8_t {
  kValue,   // Null differs from false.
  kTerm,    // Within a filter, null counts as false.
  kFilter,  // It is a whole filter, or a term of its AND, which ends at the first null.
};

ExpressionPtr Negation(ExpressionPtr test) {
  return MakeExpression(kBooleanType, NotExpression{std::move(test)});
}

// Pins a template's literal only if it is a boolean.
std::optional<bool> TruthOf(const ExpressionPtr& value) {
  const Constant* const constant =
      SameKind(value->type, kBooleanType) ? As<Constant>(value) : nullptr;
  if (constant == nullptr || constant->value.is_null()) return std::nullopt;
  return constant->value.boolean();
}

// Whether `test` compares `operand` with a value that cannot fail.
bool ComparesSafely(const ExpressionPtr& test, const ExpressionPtr& operand) {
  const Call* const call = As<Call>(test);
  if (call == nullptr || call->function->comparison == Comparison::kNone ||
      VolatilityOf(*test) == Volatility::kVolatile) {
    return false;
  }
  const auto fits = [&](size_t side) {
    return Alike(*call->arguments[side], *operand) && IsHarmless(call->arguments[1 - side]);
  };
  return fits(0) || fits(1);
}

// Whether the body of a shared operand is BETWEEN or IS DISTINCT FROM, which use it a few times.
bool TestsSharedOperand(const ExpressionPtr& body) {
  if (const auto* const inner = As<LetExpression>(body)) return TestsSharedOperand(inner->body);
  if (const auto* const choice = As<CaseExpression>(body))
    return choice->whens.size() == 1 && As<IsNullExpression>(choice->whens[0].first) != nullptr;
  return As<AndExpression>(body) != nullptr || As<OrExpression>(body) != nullptr;
}

// Makes the normal form of a condition or of its negation. Each method returns null if its node
// has none but itself.
class Normalizer {
 public:
  static ExpressionPtr Run(const ExpressionPtr& condition, bool negated, Use use) {
    if (ExpressionPtr normal = Changed(condition, negated, use)) return normal;
    return negated ? Negation(condition) : condition;
  }

  ExpressionPtr operator()(const NotExpression& node) const {
    ExpressionPtr normal = Changed(node.term, !negated_, use_);
    return normal == nullptr && negated_ ? node.term : normal;
  }
  ExpressionPtr operator()(const AndExpression& node) const { return Join(node.terms, !negated_); }
  ExpressionPtr operator()(const OrExpression& node) const { return Join(node.terms, negated_); }

  ExpressionPtr operator()(const Call& node) const {
    const Comparison comparison = node.function->comparison;
    if (comparison == Comparison::kEqual || comparison == Comparison::kNotEqual) {
      for (const size_t side : {1, 0}) {
        const std::optional<bool> truth = TruthOf(node.arguments[side]);
        if (!truth) continue;
        const bool denies = *truth != (comparison == Comparison::kEqual);
        return Run(node.arguments[1 - side], negated_ != denies, use_);
      }
    }
    if (node.arguments.size() == 2 && IsConstant(node.arguments[0]) &&
        !IsConstant(node.arguments[1])) {
      if (const Function* const mirror = MirrorOf(*node.function))
        return Run(Make(Call{mirror, {node.arguments[1], node.arguments[0]}}), negated_, use_);
    }
    const Function* const opposite = negated_ ? NegatorOf(*node.function) : nullptr;
    return opposite != nullptr ? Make(Call{opposite, node.arguments}) : nullptr;
  }

  ExpressionPtr operator()(const InExpression& node) const {
    if (node.values.size() != 1) return nullptr;
    return Run(Make(Call{node.equal, {node.operand, node.values[0]}}), negated_, use_);
  }

  ExpressionPtr operator()(const ArrayComparisonExpression& node) const {
    const bool is_list =
        node.function->comparison == (node.all ? Comparison::kNotEqual : Comparison::kEqual);
    if (!is_list && !negated_) return nullptr;
    const Function* const opposite = negated_ || node.all ? NegatorOf(*node.function) : nullptr;
    const Function* const equal = node.all ? opposite : node.function;
    // An array computes all its elements, but a list ends at the first match.
    if (is_list && equal != nullptr && VolatilityOf(*node.array) != Volatility::kVolatile) {
      auto values = ElementsOf(node.array);
      if (!values) values = ElementsOf(Fold(node.array));  // It may have a cast.
      if (values && !values->empty()) {
        return Run(Make(InExpression{equal, node.operand, *std::move(values)}),
                   negated_ != node.all, use_);
      }
    }
    if (!negated_ || opposite == nullptr) return nullptr;
    return Make(ArrayComparisonExpression{opposite, !node.all, node.operand, node.array});
  }

  // `a IS TRUE` is COALESCE(a, false). With true in place of false, it is `NOT a IS NOT TRUE`.
  ExpressionPtr operator()(const CoalesceExpression& node) const {
    const std::optional<bool> for_null =
        node.terms.size() == 2 ? TruthOf(node.terms[1]) : std::nullopt;
    if (!for_null) return nullptr;
    const bool null_passes = *for_null != negated_;
    if (!null_passes && use_ != Use::kValue) return Run(node.terms[0], *for_null, use_);
    const ExpressionPtr test = Run(node.terms[0], *for_null, Use::kTerm);
    if (!*for_null && test == node.terms[0]) return nullptr;
    const ExpressionPtr is_true =
        Make(CoalesceExpression{{test, MakeConstant(kBooleanType, Datum(false))}});
    return null_passes ? Negation(is_true) : is_true;
  }

  // Once one of its sides is folded, IS DISTINCT FROM is CASE WHEN k IS NULL THEN ... ELSE ... END.
  ExpressionPtr operator()(const CaseExpression& node) const {
    if (node.whens.size() != 1) return nullptr;
    const auto& [test, result] = node.whens[0];
    const auto* const is_null = As<IsNullExpression>(test);
    const std::optional<bool> for_null = is_null != nullptr ? TruthOf(result) : std::nullopt;
    if (!for_null) return nullptr;
    const bool null_passes = *for_null != negated_;
    if (TruthOf(node.otherwise) == !*for_null) return Run(test, !null_passes, use_);
    if (!ComparesSafely(node.otherwise, is_null->operand)) return nullptr;
    const ExpressionPtr rest = Run(node.otherwise, negated_, use_);
    if (null_passes) return Make(OrExpression{{test, rest}});
    return use_ == Use::kValue ? MakeAnd({Negation(test), rest}) : rest;
  }

  ExpressionPtr operator()(const LetExpression& node) const {
    if (node.for_each_element || !TestsSharedOperand(node.body) || !IsCheapToRepeat(*node.operand))
      return nullptr;
    return Run(WithOperandCopied(node), negated_, use_);
  }

  template <typename Other>
  ExpressionPtr operator()(const Other& /*node*/) const {
    return nullptr;
  }

 private:
  Normalizer(int position, bool negated, Use use)
      : position_(position), negated_(negated), use_(use) {}

  static ExpressionPtr Changed(const ExpressionPtr& condition, bool negated, Use use) {
    return std::visit(Normalizer(condition->position, negated, use), condition->node);
  }
  ExpressionPtr Make(Expression::Node node) const {
    return MakeExpression(kBooleanType, std::move(node), position_);
  }

  // Returns how many of the first terms of an AND must tell null from false. An AND below the top
  // goes on after a null, so only a term that is false guards the next ones.
  size_t CountGuards(const Conditions& terms) const {
    if (use_ != Use::kTerm) return 0;
    size_t end = terms.size();
    while (end > 1 && IsHarmless(terms[end - 1])) --end;
    return end > 0 ? end - 1 : 0;
  }

  // Makes the AND of the terms if `all` is set, and else their OR.
  ExpressionPtr Join(const Conditions& written, bool all) const {
    const size_t guards = all ? CountGuards(written) : 0;
    const Use use = all || use_ == Use::kValue ? use_ : Use::kTerm;
    Conditions terms;
    for (size_t i = 0; i < written.size(); ++i) {
      ExpressionPtr term = Run(written[i], negated_, i < guards ? Use::kValue : use);
      if (all ? As<AndExpression>(term) != nullptr : As<OrExpression>(term) != nullptr) {
        MoveBehind(&terms, PartsOf(*term));
      } else {
        terms.push_back(std::move(term));
      }
    }
    if (terms.size() == 1) return terms[0];
    if (!negated_ && terms == written) return nullptr;
    return all ? MakeAnd(std::move(terms)) : Make(OrExpression{std::move(terms)});
  }

  const int position_;
  const bool negated_;
  const Use use_;
};

}  // namespace

ExpressionPtr NormalForm(const ExpressionPtr& condition) {
  return Normalizer::Run(condition, /*negated=*/false, Use::kValue);
}

ExpressionPtr NormalFilter(const ExpressionPtr& condition) {
  return Normalizer::Run(condition, /*negated=*/false, Use::kFilter);
}

std::optional<bool> ValueThatTermGives(const ExpressionPtr& term, const ExpressionPtr& key) {
  if (!SameKind(key->type, kBooleanType)) return std::nullopt;
  for (const bool value : {true, false}) {
    if (AlikeButForType(*term, *Normalizer::Run(key, !value, Use::kFilter))) return value;
  }
  return std::nullopt;
}

const ColumnRef* TestedBoolean(const ExpressionPtr& term) {
  const auto* const negation = As<NotExpression>(term);
  return As<ColumnRef>(negation != nullptr ? negation->term : term);
}

std::optional<std::vector<ExpressionPtr>> ElementsOf(const ExpressionPtr& array) {
  const Type type = ElementTypeOf(array->type);
  std::vector<ExpressionPtr> elements;
  if (const auto* const written = As<ArrayExpression>(array)) {
    for (const ExpressionPtr& element : written->elements)
      elements.push_back(Relabelled(element, type));
    return elements;
  }
  const Constant* const constant = As<Constant>(array);
  if (constant == nullptr || constant->value.is_null()) return std::nullopt;
  for (const Datum& element : constant->value.array().elements)
    elements.push_back(MakeConstant(type, element));
  return elements;
}

}  // namespace sql
