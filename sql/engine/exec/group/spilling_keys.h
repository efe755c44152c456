// SpillingKeys: the hash table of GROUP BY and DISTINCT, which works in passes within work_mem.
//
// A full table is closed to new keys. Its owner then defers the *entries* with such keys: rows that
// have the key and whatever else the owner needs. They are partitioned by hash, and each partition
// is the input of a later pass with an empty table.
//
// Guarantees:  each key belongs to one pass. Its entries of one kind keep their order.
// Rules:       call it within Guarded().
#ifndef SQL_ENGINE_EXEC_GROUP_SPILLING_KEYS_H_
#define SQL_ENGINE_EXEC_GROUP_SPILLING_KEYS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/exec/column_keys.h"
#include "sql/engine/exec/spill/batch_meter.h"
#include "sql/engine/exec/spill/column_store.h"
#include "sql/engine/exec/spill/memory_budget.h"

namespace sql {

class SpillingKeys {
 public:
  // All entries of one kind have the same columns.
  enum class Kind : uint8_t { kRows, kPartialStates };

  // `slots` are the positions of the key's parts in an entry.
  SpillingKeys(const std::vector<Type>& types, std::vector<size_t> slots, MemoryBudget* budget)
      : slots_(std::move(slots)), table_(types), memory_(budget) {}

  const ColumnKeys& table() const { return table_; }
  const std::vector<size_t>& slots() const { return slots_; }
  bool is_closed() const { return closed_; }
  void Close() { closed_ = true; }
  // `other_bytes` is the memory of what the owner keeps for the keys.
  void CloseIfFull(size_t other_bytes);
  // Returns how many of `rows` the owner may add before it calls CloseIfFull() again.
  size_t RowsAtOnce(ColumnSpan entries, RowNumbers rows) const;

  // These return the number of each key, or ColumnKeys::kAbsent if the closed table lacks it.
  absl::StatusOr<uint32_t> Add(const Row& key);
  absl::StatusOr<std::vector<uint32_t>> Add(ColumnSpan entries, size_t rows);

  absl::Status Defer(Row entry);  // Its kind is kRows.
  absl::Status Defer(Kind kind, ColumnSpan entries, RowNumbers rows);

  // Call it after the last entry of each pass.
  absl::Status EndPass();
  bool has_further_pass() const { return !waiting_.empty(); }
  // Empties and opens the table. The next partition, if there is one, becomes the input.
  void BeginPass();
  // Returns the next entries of that input, or none at their end.
  absl::StatusOr<ColumnBatch> Read(Kind kind);
  // Forgets all keys and entries.
  void Rewind();

 private:
  struct Entries {
    explicit Entries(MemoryBudget* budget) : store(budget) {}

    ColumnStore store;
    ColumnStore::Reader reader{&store};
  };
  struct Partition {
    int level = 0;  // The number of times that its entries have been partitioned.
    std::array<std::unique_ptr<Entries>, 2> by_kind = {};  // Each is null until it has an entry.
  };

  std::vector<ColumnValuesPtr> KeysOf(ColumnSpan entries) const;
  bool CanSpill() const;
  // Charges the keys from number `first` on to the budget.
  absl::Status Charge(size_t first);
  absl::Status WriteDeferredRows();

  const std::vector<size_t> slots_;
  ColumnKeys table_;
  MemoryShare memory_;
  size_t pinned_bytes_ = 0;  // The table counts these, and so does the budget.
  bool closed_ = false;
  Batch deferred_rows_;
  BatchMeter meter_;  // Measures `deferred_rows_`.
  Partition input_;
  std::vector<Partition> filling_;
  std::vector<Selection> dealt_;  // The rows of one batch for each of `filling_`.
  std::vector<Partition> waiting_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_GROUP_SPILLING_KEYS_H_
