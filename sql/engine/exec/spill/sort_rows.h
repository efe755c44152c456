// Comparing rows by some of their columns, and sorting rows in memory.
#ifndef SQL_ENGINE_EXEC_SPILL_SORT_ROWS_H_
#define SQL_ENGINE_EXEC_SPILL_SORT_ROWS_H_

#include <cstddef>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "sql/engine/types/datum.h"

namespace sql {

struct SortColumn {
  size_t slot = 0;
  Type type;
  SortOrder order = {};
};

// The result is negative, zero or positive.
int CompareRows(absl::Span<const SortColumn> columns, const Row& a, const Row& b);

// Rows that are equal keep their order. Fails only if the statement is interrupted.
absl::Status SortRows(absl::Span<const SortColumn> columns, std::vector<Row>* rows);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SPILL_SORT_ROWS_H_
