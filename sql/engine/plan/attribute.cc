#include "sql/engine/plan/attribute.h"

#include <algorithm>

#include "sql/engine/expression/literals.h"
#include "sql/engine/expression/shared_operands.h"
#include "sql/engine/plan/conditions/spellings.h"
#include "sql/engine/types/containers/range.h"
#include "sql/engine/types/text/collation.h"

namespace sql {
namespace {

// Compares two nodes without their children, which Alike() compares.
struct SameNode {
  const Expression& a;
  const Expression& b;

  bool operator()(const Constant& node) const {
    return a.type == b.type && AreSameValues(a.type, node.value, std::get<Constant>(b.node).value);
  }
  bool operator()(const ColumnRef& node) const {
    return node.slot == std::get<ColumnRef>(b.node).slot;
  }
  bool operator()(const ParameterRef& node) const {
    return node.index == std::get<ParameterRef>(b.node).index;
  }
  bool operator()(const VariableRef& node) const {
    return node.index == std::get<VariableRef>(b.node).index;
  }
  bool operator()(const Call& node) const {
    if (node.function != std::get<Call>(b.node).function) return false;
    // One function reads text as any array or type of a user. The type of its call says which.
    const bool by_type = a.type.array || NeedsDefinition(a.type.id);
    return !node.function->is_cast || !by_type || SameKind(a.type, b.type);
  }
  bool operator()(const InExpression& node) const {
    return node.equal == std::get<InExpression>(b.node).equal;
  }
  bool operator()(const ArrayComparisonExpression& node) const {
    const auto& other = std::get<ArrayComparisonExpression>(b.node);
    return node.function == other.function && node.all == other.all;
  }
  bool operator()(const LetExpression& node) const {
    return node.for_each_element == std::get<LetExpression>(b.node).for_each_element;
  }
  bool operator()(const OperandRef& node) const {
    return node.id == std::get<OperandRef>(b.node).id;
  }
  bool operator()(const SubqueryExpression& node) const {
    return node.number == std::get<SubqueryExpression>(b.node).number;
  }
  template <typename Other>
  bool operator()(const Other&) const {
    return true;
  }
};

bool AreSameTrees(const Expression& a, const Expression& b) {
  if (a.node.index() != b.node.index()) return false;
  if (!std::visit(SameNode{a, b}, a.node)) return false;
  if (const auto* const test = std::get_if<IsNullExpression>(&a.node))
    return AlikeButForType(*test->operand, *std::get<IsNullExpression>(b.node).operand);
  const std::vector<ExpressionPtr> parts = PartsOf(a);
  std::vector<ExpressionPtr> others = PartsOf(b);
  if (const auto* let = std::get_if<LetExpression>(&b.node)) {
    // The bodies are compared with one name for both operands.
    const OperandRef same{std::get<LetExpression>(a.node).id};
    others.back() = WithOperandCopied(
        {.id = let->id, .operand = MakeExpression(kUnknownType, same), .body = let->body});
  }
  return std::equal(parts.begin(), parts.end(), others.begin(), others.end(),
                    [](const auto& part, const auto& other) { return Alike(*part, *other); });
}

size_t CountTerms(const Expression& expression) {
  if (const auto* const all = std::get_if<AndExpression>(&expression.node))
    return all->terms.size();
  const auto* const any = std::get_if<OrExpression>(&expression.node);
  return any != nullptr ? any->terms.size() : 0;
}

}  // namespace

void AttributeSet::AddRange(Attribute first, size_t count) {
  for (Attribute attribute = first; attribute < first + count; ++attribute) Add(attribute);
}

void AttributeSet::AddAll(const AttributeSet& other) {
  if (words_.size() < other.words_.size()) words_.resize(other.words_.size());
  for (size_t i = 0; i < other.words_.size(); ++i) words_[i] |= other.words_[i];
}

void AttributeSet::Remove(const AttributeSet& other) {
  for (size_t i = 0; i < std::min(words_.size(), other.words_.size()); ++i)
    words_[i] &= ~other.words_[i];
}

bool AttributeSet::empty() const {
  return std::all_of(words_.begin(), words_.end(), [](uint64_t word) { return word == 0; });
}

bool AttributeSet::HasAll(const AttributeSet& other) const {
  for (size_t i = 0; i < other.words_.size(); ++i) {
    if ((other.words_[i] & ~(i < words_.size() ? words_[i] : 0)) != 0) return false;
  }
  return true;
}

bool AttributeSet::HasAnyOf(const AttributeSet& other) const {
  for (size_t i = 0; i < std::min(words_.size(), other.words_.size()); ++i) {
    if ((words_[i] & other.words_[i]) != 0) return true;
  }
  return false;
}

void AddAttributes(const Expression& expression, AttributeSet* attributes) {
  AnyPart(expression, [&](const Expression& part) {
    if (const auto* column = std::get_if<ColumnRef>(&part.node)) attributes->Add(column->slot);
    return false;
  });
}

AttributeSet AttributesOf(const Expression& expression) {
  AttributeSet attributes;
  AddAttributes(expression, &attributes);
  return attributes;
}

AttributeSet AttributesOf(const std::vector<ExpressionPtr>& expressions) {
  AttributeSet attributes;
  for (const ExpressionPtr& expression : expressions) AddAttributes(*expression, &attributes);
  return attributes;
}

AttributeSet PlainColumnsAmong(const std::vector<ExpressionPtr>& expressions) {
  AttributeSet columns;
  for (const ExpressionPtr& expression : expressions) {
    if (const ColumnRef* const column = As<ColumnRef>(expression)) columns.Add(column->slot);
  }
  return columns;
}

bool Alike(const Expression& a, const Expression& b) {
  return a.type == b.type && AlikeButForType(a, b);
}

bool AlikeButForType(const Expression& a, const Expression& b) {
  if (&a == &b) return true;
  if (IsConstant(a) && IsConstant(b)) {
    for (const Expression* const side : {&a, &b}) {
      if (const auto literals = OpenLiterals::Of(*side))
        return a.type == b.type && literals->AreSame(a, b);
    }
  }
  const bool same_shape = a.node.index() == b.node.index() && CountTerms(a) == CountTerms(b);
  return same_shape ? AreSameTrees(a, b) : SpellOneCondition(a, b, AreSameTrees);
}

bool EqualValuesMayDiffer(const Type& type) {
  if (HasBounds(type.id)) return NeedsDefinition(type.id) || EqualValuesMayDiffer(SubtypeOf(type));
  switch (type.id) {
    case TypeId::kNumeric:
      return type.modifier < 0;  // A modifier fixes the scale.
    case TypeId::kBpchar:
      if (type.modifier < 0) return true;
      break;
    case TypeId::kReal:
    case TypeId::kDouble:
    case TypeId::kInterval:
    case TypeId::kJsonb:
    case TypeId::kRecord:
      return true;
    default:
      break;
  }
  return IgnoresCase(type.id) || (type.collation && !type.collation->spec().deterministic);
}

}  // namespace sql
