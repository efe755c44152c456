// ColumnKeys: a hash table that holds keys by column, and numbers them in order of first
// appearance.
// Keys are equal as in a KeyTable, so nulls equal each other.
//
// Rules:       call it within Guarded(). Its owner charges bytes() to a budget.
// Concurrency: several threads may look keys up while none adds a key.
#ifndef SQL_ENGINE_EXEC_COLUMN_KEYS_H_
#define SQL_ENGINE_EXEC_COLUMN_KEYS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "sql/engine/expression/batches/batch_order.h"
#include "sql/engine/expression/batches/column_batch.h"
#include "sql/engine/expression/batches/column_builder.h"

namespace sql {

class ColumnKeys {
 public:
  static constexpr uint32_t kAbsent = ColumnValues::kNullRow;

  explicit ColumnKeys(const std::vector<Type>& types);

  // These return the number of each row's key. `keys` has a column of `rows` rows for each type.
  std::vector<uint32_t> Add(ColumnSpan keys, size_t rows);
  std::vector<uint32_t> Find(ColumnSpan keys, size_t rows) const;
  // These do the same for one key.
  uint32_t Add(const Row& key);
  uint32_t Find(const Row& key) const;
  // Forgets all keys, and frees their memory.
  void Clear();

  size_t size() const { return size_; }
  // Row i has a part of key number i.
  const ColumnValues& column(size_t part) const { return keys_[part].values(); }
  absl::Span<const BatchOrder> orders() const { return orders_; }
  size_t bytes() const;

 private:
  struct Slot {
    uint32_t tag = 0;  // The upper half of the hash. Partitions are chosen by the lower half.
    uint32_t number = kAbsent;
  };
  static constexpr size_t kSlotsMin = 16;

  // Returns the first slot for this hash that is free, or has its tag and passes `is_key`.
  template <typename IsKey>
  size_t Probe(size_t hash, const IsKey& is_key) const;
  // These return the slot that has the key, or else the free one in which it belongs.
  size_t SlotOf(ColumnSpan keys, size_t row, size_t hash) const;
  size_t SlotOf(const Row& key, size_t hash) const;
  size_t HashOf(const Row& key) const;
  // Looks up all rows at once.
  std::vector<uint32_t> FindEach(ColumnSpan keys, absl::Span<const size_t> hashes) const;
  std::vector<uint32_t> AddEach(ColumnSpan keys, size_t rows);
  // Adds the keys of `rows`, which the table lacks, and sets their numbers.
  void AddNew(ColumnSpan keys, absl::Span<const size_t> hashes, RowNumbers rows, uint32_t* numbers);
  // Makes room for this many keys in all.
  void Reserve(size_t keys);

  std::vector<BatchOrder> orders_;
  std::vector<ColumnBuilder> keys_;
  size_t size_ = 0;
  // The hash table uses linear probing. Its size is a power of two.
  std::vector<Slot> slots_ = std::vector<Slot>(kSlotsMin);
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_COLUMN_KEYS_H_
