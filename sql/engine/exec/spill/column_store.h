// ColumnStore: a list of rows in the statement's temporary file, for runs and partitions.
//
// The file has *pieces* of a few rows each, by column. A reader joins small pieces into batches.
// Numbers have a fixed width, and pinned values (memory_budget.h) are only named.
//
// Rules: add all rows, call Flush(), and then read them in order, as often as needed.
#ifndef SQL_ENGINE_EXEC_SPILL_COLUMN_STORE_H_
#define SQL_ENGINE_EXEC_SPILL_COLUMN_STORE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/exec/spill/memory_budget.h"
#include "sql/engine/expression/batches/column_batch.h"

namespace sql {

class ColumnStore {
 public:
  class Reader {
   public:
    // `store` must outlive the reader.
    explicit Reader(const ColumnStore* store) : store_(store) {}

    // The number of rows that it has returned.
    size_t position() const { return position_; }
    bool done() const { return position_ == store_->size_; }
    // Returns one piece, and more while their encoding is below `bytes`. All rows are selected.
    absl::StatusOr<ColumnBatch> Next(size_t bytes);

   private:
    // It reads blocks as needed. The view lasts until the next call.
    absl::StatusOr<absl::string_view> TakeBytes(size_t count);

    const ColumnStore* store_;
    size_t position_ = 0;
    size_t next_block_ = 0;
    std::string buffer_;
    size_t taken_ = 0;  // This many bytes of `buffer_` have been used.
  };

  explicit ColumnStore(MemoryBudget* budget) : budget_(*budget) {}
  ~ColumnStore();
  ColumnStore(const ColumnStore&) = delete;
  ColumnStore& operator=(const ColumnStore&) = delete;

  // All calls have the same number of columns.
  absl::Status Add(ColumnSpan columns, RowNumbers rows);
  absl::Status Flush();

  size_t size() const { return size_; }
  // The sizes of the encodings of all pieces, and of the largest.
  size_t bytes() const { return bytes_; }
  size_t piece_bytes_max() const { return piece_bytes_max_; }

 private:
  // Writes the start of `unwritten_` until less than `left` bytes remain.
  absl::Status WriteBlocks(size_t left);

  MemoryBudget& budget_;
  std::vector<uint64_t> blocks_;  // All but the last are full.
  std::string unwritten_;
  size_t width_ = 0;
  size_t size_ = 0;
  size_t bytes_ = 0;
  size_t piece_bytes_max_ = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SPILL_COLUMN_STORE_H_
