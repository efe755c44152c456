// Lists of rows, by their numbers in a column or a batch.
#ifndef SQL_ENGINE_EXPRESSION_BATCHES_SELECTION_H_
#define SQL_ENGINE_EXPRESSION_BATCHES_SELECTION_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/types/span.h"
#include "sql/engine/expression/batches/simd_loops.h"

namespace sql {

// Rows in any order. A row may repeat.
using RowNumbers = absl::Span<const uint32_t>;
// Distinct rows in ascending order. So a selection as long as its batch has all rows.
using Selection = std::vector<uint32_t>;

// One byte for each row, which is 0 or 1.
using RowFlags = std::vector<uint8_t>;

inline Selection EveryRow(size_t count) {
  Selection rows(count);
  simd::Enumerate(absl::MakeSpan(rows));
  return rows;
}

// Removes the rows whose flag is 0. `flags[i]` belongs to `(*rows)[i]`.
inline void KeepFlaggedRows(const RowFlags& flags, Selection* rows) {
  rows->resize(simd::KeepFlagged(flags.data(), absl::MakeSpan(*rows)));
}

// Returns the positions of the flags that are `wanted`.
inline Selection RowsWithFlag(ColumnView<uint8_t> flags, size_t count, bool wanted) {
  RowFlags matches(count);
  simd::MatchBooleans(flags, kNoFlags, wanted, /*for_null=*/false, absl::MakeSpan(matches));
  Selection rows = EveryRow(count);
  KeepFlaggedRows(matches, &rows);
  return rows;
}

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_BATCHES_SELECTION_H_
