#include "sql/plan/optimize/carried_constants.h"

#include <vector>

#include "runtime/interrupt.h"
#include "sql/plan/optimize/join_keys.h"

namespace sql {
namespace {

// Whether values of the two types are equal under the same circumstances.
bool CompareAlike(const Type& a, const Type& b) {
  if (a.array || b.array) return false;
  return (IsInteger(a.id) && IsInteger(b.id)) || (SameKind(a, b) && a.collation == b.collation);
}

// An equality whose operand at `side` is a column, and whose other operand is constant.
struct FixedColumn {
  ExpressionPtr condition;
  size_t side = 0;
};

}  // namespace

// Precondition: all equalities of a chain compare alike, so that they are transitive. The constant
// only goes into a new equality, so it may differ from the columns as 1.0 does from 1.00.
Conditions CarryConstants(const Conditions& conditions, const AttributeSet& joined,
                          const AttributeSet& target) {
  std::vector<FixedColumn> found;
  AttributeSet fixed;
  std::vector<const Call*> links;
  for (const ExpressionPtr& condition : conditions) {
    if (!IsEquality(condition) || Waits(*condition) || IsVolatile(condition)) continue;
    const std::vector<ExpressionPtr>& sides = As<Call>(condition)->arguments;
    if (!CompareAlike(sides[0]->type, sides[1]->type)) continue;
    if (As<ColumnRef>(sides[0]) && As<ColumnRef>(sides[1])) links.push_back(As<Call>(condition));
    for (const size_t side : {0, 1}) {
      const ColumnRef* const column = As<ColumnRef>(sides[side]);
      // A computed value might fail, and may have a guard among the other conditions.
      if (column == nullptr || !joined.Has(column->slot) || !IsLeaf(*sides[1 - side]) ||
          AttributesOf(*sides[1 - side]).HasAnyOf(joined))
        continue;
      found.push_back({condition, side});
      fixed.Add(column->slot);
    }
  }
  Conditions carried;
  for (size_t next = 0; next < found.size() && !runtime::Interrupted(); ++next) {
    const FixedColumn from = found[next];
    std::vector<ExpressionPtr> parts = PartsOf(*from.condition);
    const ExpressionPtr column = parts[from.side];
    for (const Call* const link : links) {
      for (const size_t side : {0, 1}) {
        const ExpressionPtr& near = link->arguments[side];
        const Attribute far = As<ColumnRef>(link->arguments[1 - side])->slot;
        if (As<ColumnRef>(near)->slot != As<ColumnRef>(column)->slot || fixed.Has(far) ||
            !joined.Has(far) || !CompareAlike(near->type, column->type))
          continue;
        fixed.Add(far);
        parts[from.side] = link->arguments[1 - side];
        found.push_back({WithParts(*from.condition, parts), from.side});
        if (target.Has(far)) carried.push_back(found.back().condition);
      }
    }
  }
  return carried;
}

}  // namespace sql
