#include "sql/engine/plan/optimize/join_keys.h"

#include <algorithm>
#include <vector>

#include "sql/engine/plan/conditions/normal_form.h"

namespace sql {

bool IsEquality(const ExpressionPtr& condition) {
  const Call* const call = As<Call>(condition);
  return call != nullptr && call->function->comparison == Comparison::kEqual;
}

std::optional<size_t> LeftSideOfKey(const ExpressionPtr& condition, const AttributeSet& left,
                                    const AttributeSet& right) {
  if (!IsEquality(condition) || HasEffects(condition)) return std::nullopt;
  for (const size_t side : {0, 1}) {
    const AttributeSet a = AttributesOf(*As<Call>(condition)->arguments[side]);
    const AttributeSet b = AttributesOf(*As<Call>(condition)->arguments[1 - side]);
    if (a.HasAnyOf(left) && !a.HasAnyOf(right) && b.HasAnyOf(right) && !b.HasAnyOf(left))
      return side;
  }
  return std::nullopt;
}

double KeyedTableRows(const Binding& binding, const Conditions& conditions) {
  AttributeSet equated;
  for (const ExpressionPtr& condition : conditions) {
    if (const ColumnRef* const flag = TestedBoolean(condition)) equated.Add(flag->slot);
    if (!IsEquality(condition)) continue;
    for (const ExpressionPtr& side : As<Call>(condition)->arguments) {
      if (const auto* column = As<ColumnRef>(side)) equated.Add(column->slot);
    }
  }
  double rows = 0;
  equated.ForEach([&](Attribute attribute) {
    const AttributeInfo& info = binding.Info(attribute);
    if (info.table == nullptr) return;
    const Attribute first = attribute - info.column;
    const auto is_equated = [&](const IndexColumn& key) { return equated.Has(first + key.column); };
    for (const Index& index : info.table->indexes) {
      if (index.unique && !index.partial() && std::ranges::all_of(index.columns, is_equated))
        rows = std::max(rows, binding.ColumnsOf(*info.table, first).rows);
    }
  });
  return rows;
}

const ExpressionPtr* OtherColumn(const ExpressionPtr& condition, Attribute column,
                                 const logical::Relation& relation) {
  if (!IsEquality(condition)) return nullptr;
  const std::vector<ExpressionPtr>& sides = As<Call>(condition)->arguments;
  for (const size_t side : {0, 1}) {
    const ColumnRef* const one = As<ColumnRef>(sides[side]);
    const ColumnRef* const other = As<ColumnRef>(sides[1 - side]);
    if (one != nullptr && other != nullptr && one->slot == column &&
        relation.attributes.Has(other->slot))
      return &sides[1 - side];
  }
  return nullptr;
}

}  // namespace sql
