// ProbeTable: the right rows of a small hash join, by column, for the passes at the shards.
//
// Concurrency: immutable. The passes of one node share it, and other nodes rebuild it from rows().
#ifndef SQL_EXEC_SCAN_PROBE_TABLE_H_
#define SQL_EXEC_SCAN_PROBE_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "sql/exec/column_keys.h"
#include "sql/expression/batches/column_batch.h"

namespace sql {

class ProbeTable {
 public:
  // Each of `rows` has the columns of a right row, and then its key, which has no null. All are
  // selected. Call it within Guarded().
  ProbeTable(const std::vector<Type>& key_types, ColumnBatch rows);

  const ColumnBatch& rows() const { return rows_; }
  // The number of columns of a right row.
  size_t width() const { return width_; }

  // Returns the number of each row's key, or ColumnKeys::kAbsent.
  std::vector<uint32_t> Find(ColumnSpan keys, size_t rows) const { return keys_.Find(keys, rows); }
  // The rows with this key, in their order.
  RowNumbers RowsOf(uint32_t key) const {
    return {by_key_.data() + starts_[key], starts_[key + 1] - starts_[key]};
  }
  // The largest number of rows that have one key.
  size_t matches_max() const { return matches_max_; }
  // It visits each string.
  size_t bytes() const;

 private:
  const ColumnBatch rows_;
  const size_t width_;
  ColumnKeys keys_;
  std::vector<uint32_t> by_key_;
  std::vector<uint32_t> starts_;  // Where each key starts in `by_key_`, and where the last ends.
  size_t matches_max_ = 1;
};

}  // namespace sql

#endif  // SQL_EXEC_SCAN_PROBE_TABLE_H_
