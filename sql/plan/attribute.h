// Attributes: the columns of a statement while it is planned.
//
// Each column that a table, function or expression of a statement gives has one number, its attribute, from
// where it is made up to the top. So a step can move without renaming anything, and what a subquery takes
// from the rows around it is what nothing inside of it gives. ColumnRef::slot is an attribute until the
// steps are made (physical_planner.h), which turns it into a position in a row.
#ifndef SQL_PLAN_ATTRIBUTE_H_
#define SQL_PLAN_ATTRIBUTE_H_

#include <bit>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "sql/expression/expression.h"
#include "sql/expression/function.h"

namespace sql {

using Attribute = size_t;

class AttributeSet {
 public:
  void Add(Attribute attribute) { WordOf(attribute) |= BitOf(attribute); }
  void AddRange(Attribute first, size_t count);
  void AddAll(const AttributeSet& other);
  void Remove(const AttributeSet& other);

  bool empty() const;
  bool Has(Attribute attribute) const {
    return attribute / 64 < words_.size() && (words_[attribute / 64] & BitOf(attribute)) != 0;
  }
  bool HasAll(const AttributeSet& other) const;
  bool HasAnyOf(const AttributeSet& other) const;

  // In ascending order.
  template <typename Visit>
  void ForEach(const Visit& visit) const {
    for (size_t word = 0; word < words_.size(); ++word) {
      for (uint64_t bits = words_[word]; bits != 0; bits &= bits - 1)
        visit(word * 64 + static_cast<size_t>(std::countr_zero(bits)));
    }
  }

 private:
  static uint64_t BitOf(Attribute attribute) { return uint64_t{1} << (attribute % 64); }
  uint64_t& WordOf(Attribute attribute) {
    if (attribute / 64 >= words_.size()) words_.resize(attribute / 64 + 1);
    return words_[attribute / 64];
  }

  absl::InlinedVector<uint64_t, 2> words_;
};

// What `expression` refers to.
void AddAttributes(const Expression& expression, AttributeSet* attributes);
AttributeSet AttributesOf(const Expression& expression);
AttributeSet AttributesOf(const std::vector<ExpressionPtr>& expressions);

// Whether both are written alike, so that they give the same value on the same row, unless volatile.
bool Alike(const Expression& a, const Expression& b);

// The same, except that one may be the other Relabelled().
bool AlikeButForType(const Expression& a, const Expression& b);

// The most volatile of its calls.
Volatility VolatilityOf(const Expression& expression);
// No row, parameter or function decides it that can change between two runs.
bool IsConstant(const ExpressionPtr& expression);

// `expression` where `replace` gives another expression for some of its parts, or null for those that stay.
template <typename Replace>
ExpressionPtr Rewrite(const ExpressionPtr& expression, const Replace& replace) {
  if (ExpressionPtr other = replace(expression); other != nullptr) return other;
  std::vector<ExpressionPtr> parts = PartsOf(*expression);
  bool changed = false;
  for (ExpressionPtr& part : parts) {
    ExpressionPtr other = Rewrite(part, replace);
    changed |= other != part;
    part = std::move(other);
  }
  return changed ? WithParts(*expression, std::move(parts)) : expression;
}

}  // namespace sql

#endif  // SQL_PLAN_ATTRIBUTE_H_
