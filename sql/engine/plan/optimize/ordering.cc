#include "sql/engine/plan/optimize/ordering.h"

#include <algorithm>

#include "sql/engine/plan/optimize/implication.h"

namespace sql {

bool Ordering::Satisfies(const std::vector<OrderColumn>& wanted) const {
  size_t next = 0;
  AttributeSet seen = constants;
  for (const OrderColumn& column : wanted) {
    if (seen.Has(column.attribute)) continue;
    while (next < columns.size() && seen.Has(columns[next].attribute)) ++next;
    if (next == columns.size()) return total;
    const OrderColumn& given = columns[next++];
    if (given.nearest != column.nearest) return false;
    if (given.attribute != column.attribute || given.order.descending != column.order.descending)
      return false;
    if (given.order.nulls_first != column.order.nulls_first && !given.not_null) return false;
    seen.Add(given.attribute);
  }
  return true;
}

bool Ordering::Groups(const AttributeSet& group) const {
  AttributeSet missing = group;
  missing.Remove(constants);
  for (const OrderColumn& column : columns) {
    if (missing.empty()) return true;
    if (constants.Has(column.attribute)) continue;
    if (!missing.Has(column.attribute)) return false;
    AttributeSet found;
    found.Add(column.attribute);
    missing.Remove(found);
  }
  return missing.empty() || total;
}

std::vector<OrderColumn> ColumnsOf(const std::vector<SortKey>& keys) {
  std::vector<OrderColumn> columns;
  for (const SortKey& key : keys) {
    const ColumnRef* const column = As<ColumnRef>(key.expression);
    if (column == nullptr) return {};
    columns.push_back({.attribute = column->slot, .order = key.order});
  }
  return columns;
}

std::optional<std::vector<OrderColumn>> OrderBefore(const std::vector<OrderColumn>& order,
                                                    const std::vector<logical::Computed>& columns,
                                                    const AttributeSet& given) {
  std::vector<OrderColumn> before;
  for (OrderColumn column : order) {
    const auto computed =
        std::ranges::find(columns, column.attribute, &logical::Computed::attribute);
    if (computed != columns.end()) {
      if (!IsLeaf(*computed->value)) return std::nullopt;
      const ColumnRef* const source = As<ColumnRef>(computed->value);
      if (source == nullptr) continue;
      column.attribute = source->slot;
    }
    if (!given.Has(column.attribute)) return std::nullopt;
    before.push_back(column);
  }
  return before;
}

// Each index has hidden columns of its own, so the first one stands for all that are alike.
std::optional<Attribute> IndexedValueOf(const TableColumns& table, const Expression& value) {
  if (table.rules == nullptr) return std::nullopt;
  for (const IndexRules& index : table.rules->indexes) {
    for (const ComputedColumn& key : index.expressions) {
      const Type& type = table.table->columns[key.column].type;
      if (SameKind(type, value.type) && type.collation == value.type.collation &&
          AlikeButForType(value, *OnAttributes(key.value, table.first))) {
        return table.first + key.column;
      }
    }
  }
  return std::nullopt;
}

}  // namespace sql
