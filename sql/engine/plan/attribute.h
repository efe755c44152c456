// Attributes: the columns of a statement while it is planned.
//
// Each column that a table, function or expression produces gets a number, its attribute, which is
// unique in the statement. Steps can therefore move without renumbering, and a subquery's outer
// references are the attributes that it uses but does not produce. ColumnRef::slot holds an
// attribute until the physical planner (physical_planner.h) replaces it with a position in a row.
#ifndef SQL_ENGINE_PLAN_ATTRIBUTE_H_
#define SQL_ENGINE_PLAN_ATTRIBUTE_H_

#include <bit>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/expression/function.h"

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

  // Visits the attributes in ascending order.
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

// These collect the attributes that expressions refer to.
void AddAttributes(const Expression& expression, AttributeSet* attributes);
AttributeSet AttributesOf(const Expression& expression);
AttributeSet AttributesOf(const std::vector<ExpressionPtr>& expressions);
// Returns the attributes of those expressions that are a column and nothing more.
AttributeSet PlainColumnsAmong(const std::vector<ExpressionPtr>& expressions);

// Whether the expressions are structurally equal, or spell one condition (spellings.h). Unless
// volatile, they then have the same value on the same row.
bool Alike(const Expression& a, const Expression& b);

// Like Alike(), but ignores a change of type by Relabelled().
bool AlikeButForType(const Expression& a, const Expression& b);

// Whether two values of the type can be equal and yet be told apart, such as 1.0 and 1.00, 0 and
// -0, or 'a' and 'A' as citext.
bool EqualValuesMayDiffer(const Type& type);

inline bool IsVolatile(const ExpressionPtr& expression) {
  return VolatilityOf(*expression) == Volatility::kVolatile;
}

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_ATTRIBUTE_H_
