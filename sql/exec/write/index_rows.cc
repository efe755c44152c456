#include "sql/exec/write/index_rows.h"

#include <utility>

#include "runtime/status_macros.h"
#include "sql/expression/evaluate.h"
#include "sql/plan/bind/table_expression.h"

namespace sql {

absl::StatusOr<IndexRows> IndexRows::Make(const Catalog& catalog, const Table& table,
                                          const Index& index) {
  ASSIGN_OR_RETURN(IndexRules rules, BindIndexRules(catalog, table, index));
  return IndexRows(std::move(rules));
}

absl::StatusOr<bool> IndexRows::Includes(const Row& row) const {
  if (rules_.predicate == nullptr) return true;
  return Holds(*rules_.predicate, {.row = &row});
}

absl::StatusOr<bool> IndexRows::Complete(Row* row) const {
  // The predicate comes first, because the expressions may fail on the rows that it excludes.
  ASSIGN_OR_RETURN(const bool included, Includes(*row));
  if (!included) return false;
  for (const ComputedColumn& key : rules_.expressions) {
    ASSIGN_OR_RETURN((*row)[key.column], Evaluate(*key.value, {.row = row}));
  }
  return true;
}

absl::StatusOr<const Row*> IndexRows::Completed(const Row* row, Row* place) const {
  if (row == nullptr) return row;
  if (rules_.expressions.empty()) {
    ASSIGN_OR_RETURN(const bool included, Includes(*row));
    return included ? row : nullptr;
  }
  *place = *row;
  ASSIGN_OR_RETURN(const bool included, Complete(place));
  return included ? place : nullptr;
}

}  // namespace sql
