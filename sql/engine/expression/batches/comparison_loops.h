// Comparisons of whole columns: with another column, and with a list of values.
//
// They accept all forms. They return nullopt only if the statement is interrupted.
#ifndef SQL_ENGINE_EXPRESSION_BATCHES_COMPARISON_LOOPS_H_
#define SQL_ENGINE_EXPRESSION_BATCHES_COMPARISON_LOOPS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "sql/engine/expression/batches/batch_order.h"
#include "sql/engine/expression/batches/column_values.h"
#include "sql/engine/expression/batches/function_loop.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

namespace sql {

// The FunctionLoop of =, <>, <, <=, > and >= for all types.
std::optional<ColumnValues> CompareColumns(const LoopCall& call);

// The values of an IN list or of an array, in a hash table. It is immutable.
class ValueSet {
 public:
  // Records and arrays do not suit, because equal ones of different types may hash differently.
  static bool Suits(const Type& type);

  ValueSet(const Type& type, const Row& values);

  // Computes `operand = ANY (values)`, or with `all`, `operand <> ALL (values)`.
  std::optional<ColumnValues> Search(const ColumnValues& operand, bool all) const;

 private:
  static constexpr uint32_t kFree = UINT32_MAX;

  // Flags the rows that equal one of the values.
  std::optional<RowFlags> Find(const ColumnValues& operand) const;
  // Returns the place in `table_` that has the row's value, or the free one where it belongs.
  size_t PlaceOf(const ColumnValues& operand, size_t row, size_t hash) const;

  const BatchOrder order_;
  bool has_null_ = false;
  ColumnValues values_;  // The values that are not null.
  std::vector<size_t> hashes_;
  std::vector<uint32_t> table_;  // Each place has a row of `values_`, or kFree.
};

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_BATCHES_COMPARISON_LOOPS_H_
