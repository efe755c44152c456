// Partitions: divides rows by the hash of a key, so that each part's hash table fits in memory.
//
// A part that is still too large is divided again at the next level, by other bits of the hash.
#ifndef SQL_EXEC_SPILL_PARTITIONS_H_
#define SQL_EXEC_SPILL_PARTITIONS_H_

#include <array>
#include <cstddef>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "runtime/status_macros.h"
#include "sql/exec/spill/row_store.h"

namespace sql {

class Partitions {
 public:
  static constexpr int kBits = 6;
  static constexpr size_t kCount = size_t{1} << kBits;
  // Levels start at 0. At this level the hash has no bits left.
  static constexpr int kLevelsMax = 64 / kBits;
  // A hash table with fewer keys is not worth dividing.
  static constexpr size_t kKeysMin = 8;

  Partitions(MemoryBudget* budget, int level) : level_(level) {
    for (RowStorePtr& part : parts_)
      part = std::make_unique<RowStore>(budget, RowStore::Start::kOnDisk);
  }

  absl::Status Add(size_t hash, Row row) {
    return parts_[(hash >> (kBits * level_)) % kCount]->Add(std::move(row));
  }
  // Frees the write buffers. Call it after the last Add().
  absl::Status Flush() {
    for (const RowStorePtr& part : parts_) RETURN_IF_ERROR(part->Flush());
    return absl::OkStatus();
  }
  // Removes a part. Its rows are in the order in which they were added.
  RowStorePtr Take(size_t part) { return std::move(parts_[part]); }

 private:
  const int level_;
  std::array<RowStorePtr, kCount> parts_;
};

}  // namespace sql

#endif  // SQL_EXEC_SPILL_PARTITIONS_H_
