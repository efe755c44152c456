// RowStore: a list of rows that continues in the statement's temporary file past work_mem.
//
//   RETURN_IF_ERROR(store.Add(std::move(row)));
//   RowStore::Reader reader(&store);
//   ASSIGN_OR_RETURN(const Row* first, reader.Get(0));
//
// Rows may be read in any order, also between calls of Add(). Reading in order is fastest.
#ifndef SQL_ENGINE_EXEC_SPILL_ROW_STORE_H_
#define SQL_ENGINE_EXEC_SPILL_ROW_STORE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/recycled.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/exec/spill/batch_meter.h"
#include "sql/engine/exec/spill/memory_budget.h"
#include "sql/engine/types/datum.h"

namespace sql {

class RowStore : public runtime::Recycled {
 public:
  // kOnDisk is for the runs and partitions of a step that has already begun to spill.
  enum class Start : uint8_t { kInMemory, kOnDisk };

  // Keeps one page of the file in memory. Clear() invalidates a store's readers.
  class Reader {
   public:
    explicit Reader(const RowStore* store) : store_(*store) {}
    Reader(const Reader&) = delete;
    Reader& operator=(const Reader&) = delete;

    // The result is valid until the next call of Get() or of the store's Add().
    absl::StatusOr<const Row*> Get(size_t index) {
      if (index < store_.rows_.size()) return &store_.rows_[index];
      return Decode(index);
    }
    // Makes the reader valid again after Clear().
    void Reset() { encoded_.clear(); }
    // Like Reset(), but keeps little memory.
    void Rewind();

   private:
    friend class RowStore;

    absl::StatusOr<const Row*> Decode(size_t index);
    absl::Status LoadPageOf(size_t index);

    const RowStore& store_;
    std::string page_;
    size_t first_row_ = 0;
    std::vector<absl::string_view> encoded_;  // The rows in `page_`.
    Row row_;
  };

  explicit RowStore(MemoryBudget* budget, Start start = Start::kInMemory)
      : memory_(budget), spilled_(start == Start::kOnDisk) {}
  ~RowStore() { Clear(); }

  absl::Status Add(Row row);
  // Frees the write buffer of a store that will not be read for a while.
  absl::Status Flush();
  void Clear();
  // Like Clear(), but keeps little memory (kept_buffer.h).
  void Rewind();

  // Moves a row out, so that it cannot be read again.
  absl::StatusOr<Row> Take(size_t index);
  // Moves one batch of rows out, starting at `*next`, and advances `*next`.
  absl::StatusOr<std::vector<Row>> TakeBatch(size_t* next);

  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  // The memory of the rows that have not spilled.
  size_t bytes() const { return memory_.held(); }
  bool spilled() const { return spilled_; }

 private:
  // Consecutive encoded rows. A page has several blocks only if it holds a single large row.
  struct Page {
    size_t first_row = 0;
    size_t first_block = 0;  // A position in `blocks_`.
    size_t bytes = 0;
  };

  // Fills `encoded_row_`.
  void Encode(const Row& row);
  absl::Status WritePage();

  MemoryShare memory_;
  bool spilled_;
  size_t size_ = 0;
  // The list consists of `rows_`, then `pages_`, then `open_page_`.
  runtime::RecycledVector<Row> rows_;
  std::vector<Page> pages_;
  std::vector<uint64_t> blocks_;
  std::string open_page_;
  size_t open_rows_ = 0;
  std::string encoded_row_;
  Reader taker_{this};
};

using RowStorePtr = std::unique_ptr<RowStore>;

// Builds a batch by calling `take`, which returns a StatusOr<Row>, at most `available` times.
template <typename Take>
absl::StatusOr<std::vector<Row>> CollectBatch(size_t available, const Take& take) {
  std::vector<Row> batch;
  batch.reserve(std::min(available, kBatchRows));
  for (BatchMeter meter; batch.size() < available && !meter.IsFull(batch);) {
    ASSIGN_OR_RETURN(batch.emplace_back(), take());
  }
  return batch;
}

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SPILL_ROW_STORE_H_
