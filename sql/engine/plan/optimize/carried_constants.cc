#include "sql/engine/plan/optimize/carried_constants.h"

#include <algorithm>
#include <vector>

#include "runtime/tasks/interrupt.h"
#include "sql/engine/plan/conditions/term_order.h"
#include "sql/engine/plan/optimize/join_keys.h"
#include "sql/engine/plan/optimize/unique_rows.h"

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

// If `value` is COALESCE of two columns that `on` equates, returns the one of `side`. Else null.
ExpressionPtr SideOfMergedColumn(const ExpressionPtr& value, const Conditions& on,
                                 const AttributeSet& side, const AttributeSet& other) {
  if (As<CoalesceExpression>(value) == nullptr) return nullptr;
  const std::vector<ExpressionPtr> parts = PartsOf(*value);
  const auto is_column = [&value](const ExpressionPtr& part) {
    return As<ColumnRef>(part) != nullptr && CompareAlike(part->type, value->type);
  };
  const AttributeSet both = AttributesOf(parts);
  const auto equates = [&](const ExpressionPtr& term) {
    return IsEquality(term) && std::ranges::all_of(PartsOf(*term), is_column) &&
           AttributesOf(*term).HasAll(both);
  };
  if (parts.size() != 2 || !std::ranges::all_of(parts, is_column) || !both.HasAnyOf(side) ||
      !both.HasAnyOf(other) || std::ranges::none_of(on, equates)) {
    return nullptr;
  }
  return parts[side.Has(As<ColumnRef>(parts[0])->slot) ? 0 : 1];
}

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

// Precondition: the condition is harmless, reads the join only through merged columns, and treats
// equal values alike. So it drops a row together with all its partners.
Conditions CarryIntoFullJoin(const Conditions& above, const Conditions& on,
                             const AttributeSet& side, const AttributeSet& other) {
  Conditions carried;
  for (const ExpressionPtr& condition : above) {
    const auto on_side = [&](const AttributeSet& near, const AttributeSet& far) {
      return Rewrite(condition, [&](const ExpressionPtr& part) {
        return SideOfMergedColumn(part, on, near, far);
      });
    };
    const ExpressionPtr own = on_side(side, other);
    if (own != condition && !AttributesOf(*own).HasAnyOf(other) &&
        !AttributesOf(*on_side(other, side)).HasAnyOf(side) && IsHarmless(own) &&
        !TellsEqualKeysApart(own, side)) {
      carried.push_back(own);
    }
  }
  return carried;
}

}  // namespace sql
