// OverlappingRows: reads the rows that other files have among the keys of one block.
//
// After an UPDATE of a whole table, the block overrides nearly all of those rows. They are left out
// by their keys and timestamps, so their values are never rebuilt.
//
// Concurrency: one thread. It blocks on the disk, and the caller passes its errors to Judge().
#ifndef STORAGE_STORE_EXTENTS_OVERLAPPING_ROWS_H_
#define STORAGE_STORE_EXTENTS_OVERLAPPING_ROWS_H_

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "storage/files/row_block.h"
#include "storage/files/row_file.h"
#include "storage/key_range.h"
#include "storage/store/extents/file_rows.h"

namespace storage {

class OverlappingRows {
 public:
  // It serves a read at `at` of the block `number` in `file`, which must outlive this object.
  OverlappingRows(const RowFile* file, size_t number, runtime::Timestamp at)
      : file_(*file), number_(number), at_(at) {}

  // Appends the rows of `other` in `keys` that the block does not override. Returns false if
  // `loose` would get more than `count_max` versions, or large ones.
  absl::StatusOr<bool> Read(const RowFile& other, const KeyRange& keys, size_t count_max,
                            std::vector<LooseVersion>* loose);
  // The number of rows that were left out.
  size_t overridden() const { return overridden_; }

 private:
  absl::StatusOr<bool> Overrides(absl::string_view key, runtime::Timestamp timestamp);

  const RowFile& file_;
  const size_t number_;
  const runtime::Timestamp at_;
  std::shared_ptr<const RowBlock> block_;  // Null until a row needs it.
  size_t next_ = 0;                        // The row of the block that most likely matches next.
  std::string buffer_;
  size_t overridden_ = 0;
  size_t loose_bytes_ = 0;
};

}  // namespace storage

#endif  // STORAGE_STORE_EXTENTS_OVERLAPPING_ROWS_H_
