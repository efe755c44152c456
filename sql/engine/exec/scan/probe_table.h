// ProbeTable: the right rows of a hash join, by column, and an index of their keys. It serves the
// join at the gateway and the passes at the shards.
//
// Keys are equal as in a KeyTable, so nulls equal each other. The index is a hash table, or a plain
// array if the key is an integer from a narrow range.
//
// Concurrency: immutable. The passes of one node share it, and other nodes rebuild it from rows().
#ifndef SQL_ENGINE_EXEC_SCAN_PROBE_TABLE_H_
#define SQL_ENGINE_EXEC_SCAN_PROBE_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/expression/batches/batch_order.h"
#include "sql/engine/expression/batches/column_batch.h"

namespace sql {

class ProbeTable {
 public:
  static constexpr uint32_t kAbsent = ColumnValues::kNullRow;
  // About the memory that the index takes for each row.
  static constexpr size_t kRowBytes = 32;

  // Each of `rows` has the columns of a right row, and then its key. All are selected. It fails
  // only if it is interrupted. Call it within Guarded().
  static absl::StatusOr<std::shared_ptr<const ProbeTable>> Make(const std::vector<Type>& key_types,
                                                                ColumnBatch rows);

  const ColumnBatch& rows() const { return rows_; }
  // The number of columns of a right row.
  size_t width() const { return width_; }
  ColumnSpan keys() const { return ColumnSpan(rows_.columns).subspan(width_); }

  // Returns for each of `rows` keys the first row that has it, or kAbsent.
  std::vector<uint32_t> Find(ColumnSpan keys, size_t rows) const;
  // The rows with the same key as a result of Find(), in their order.
  RowNumbers RowsOf(uint32_t first) const {
    if (matches_max_ == 1) return {rows_.selected.data() + first, 1};
    return {by_key_.data() + starts_[first], starts_[first + 1] - starts_[first]};
  }
  // The first row of each key.
  Selection FirstRows() const;
  size_t key_count() const { return key_count_; }
  // The largest number of rows that have one key.
  size_t matches_max() const { return matches_max_; }
  // It visits each string.
  size_t bytes() const;

 private:
  struct Slot {
    uint32_t tag = 0;  // Some bits of the hash.
    uint32_t row = kAbsent;
  };

  ProbeTable(const std::vector<Type>& key_types, ColumnBatch rows);

  // These two set `(*firsts)[row]` to the first row with the same key. The first returns false if
  // the keys do not suit an array.
  bool FillArray(std::vector<uint32_t>* firsts);
  absl::Status FillSlots(std::vector<uint32_t>* firsts);
  void GroupRows(const std::vector<uint32_t>& firsts);

  std::vector<uint32_t> FindInArray(const ColumnValues& keys, size_t rows) const;
  size_t HomeOf(size_t hash) const;
  // Returns the first slot from `slot` on that is free or has the tag of this hash.
  size_t NextWithTag(size_t slot, size_t hash) const;
  // Returns the slot that has the row's key, or else the free one in which it belongs.
  size_t SlotOf(ColumnSpan keys, size_t row, size_t hash) const;

  const ColumnBatch rows_;
  const size_t width_;
  const std::vector<BatchOrder> orders_;
  std::vector<Slot> slots_;      // With linear probing. At most half are in use.
  std::vector<uint32_t> array_;  // By key, from `least_` on. The last element is kAbsent.
  int64_t least_ = 0;
  size_t key_count_ = 0;
  size_t matches_max_ = 1;
  // These are empty if no key repeats.
  std::vector<uint32_t> by_key_;
  std::vector<uint32_t> starts_;  // For each row, where the rows that it leads start in `by_key_`.
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_PROBE_TABLE_H_
