// Ordering: the sort order that a step's rows are known to have.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_ORDERING_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_ORDERING_H_

#include <optional>
#include <vector>

#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/key_tests.h"
#include "sql/engine/plan/trees/logical.h"
#include "sql/engine/plan/trees/plan.h"
#include "sql/engine/types/datum.h"

namespace sql {

struct OrderColumn {
  Attribute attribute = 0;
  SortOrder order = {};
  bool not_null = false;  // If set, NULLS FIRST and NULLS LAST are equivalent.
  // If set, the rows only come roughly by this distance, and `attribute` just tells their table.
  NearestSearchPtr nearest = {};
};

struct Ordering {
  std::vector<OrderColumn> columns = {};
  // The rows are unique in `columns`, so any further sort keys are satisfied too.
  bool total = false;
  // The attributes that have the same value in all rows.
  AttributeSet constants = {};

  // Whether this ordering implies the order `wanted`.
  bool Satisfies(const std::vector<OrderColumn>& wanted) const;
  // Whether rows with equal values of `columns` are adjacent.
  bool Groups(const AttributeSet& columns) const;
};

// Returns null for a true order.
inline NearestSearchPtr SearchOf(const std::vector<OrderColumn>& order) {
  return order.empty() ? nullptr : order.front().nearest;
}

// Returns the columns of `keys`, or an empty list if any key is not a plain column.
std::vector<OrderColumn> ColumnsOf(const std::vector<SortKey>& keys);

// Returns the order that rows with the attributes `given` need, so that they are in `order` once
// `columns` are computed on them. Fails unless each of its columns is a given one or a constant.
std::optional<std::vector<OrderColumn>> OrderBefore(const std::vector<OrderColumn>& order,
                                                    const std::vector<logical::Computed>& columns,
                                                    const AttributeSet& given);

// Returns the hidden column that stands for `value` in orders, if an index of the table has that
// expression. No step may read the column, because the table does not store it.
std::optional<Attribute> IndexedValueOf(const TableColumns& table, const Expression& value);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_ORDERING_H_
