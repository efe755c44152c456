// ColumnKeys: a hash table that takes keys by column, and numbers them in order of first
// appearance.
// Keys are equal as in a KeyTable, so nulls equal each other.
//
// Rules:       call it within Guarded(). Its owner charges bytes() to a budget.
// Concurrency: several threads may look keys up while none adds a key.
#ifndef SQL_EXEC_COLUMN_KEYS_H_
#define SQL_EXEC_COLUMN_KEYS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "sql/expression/batches/column_batch.h"
#include "sql/expression/batches/column_builder.h"
#include "sql/expression/batches/value_order.h"

namespace sql {

class ColumnKeys {
 public:
  static constexpr uint32_t kAbsent = ColumnValues::kNullRow;

  explicit ColumnKeys(const std::vector<Type>& types);

  // These return the number of each row's key. `keys` has a column of `rows` rows for each type.
  std::vector<uint32_t> Add(ColumnSpan keys, size_t rows);
  std::vector<uint32_t> Find(ColumnSpan keys, size_t rows) const;

  size_t size() const { return hashes_.size(); }
  // Row i has a part of key number i.
  const ColumnValues& column(size_t part) const { return keys_[part].values(); }
  absl::Span<const ValueOrder> orders() const { return orders_; }
  size_t bytes() const;

 private:
  // Looks up all rows at once, and compares each with the first key that has its hash. It leaves in
  // `unsure` the rows that differ from that key.
  std::vector<uint32_t> FindLikely(ColumnSpan keys, absl::Span<const size_t> hashes,
                                   Selection* unsure) const;
  // Returns the slot that has the row's key, or else the free one in which it belongs.
  size_t SlotOf(ColumnSpan keys, size_t row, size_t hash) const;
  std::vector<uint32_t> AddEach(ColumnSpan keys, size_t rows);
  void Grow();

  std::vector<ValueOrder> orders_;
  std::vector<ColumnBuilder> keys_;
  std::vector<size_t> hashes_;  // By number.
  // Numbers, with linear probing. The size is a power of two, and at most a quarter is in use.
  std::vector<uint32_t> slots_ = std::vector<uint32_t>(16, kAbsent);
};

}  // namespace sql

#endif  // SQL_EXEC_COLUMN_KEYS_H_
