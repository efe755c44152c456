// OverlappingRows: reads the versions that LevelDB and other files have among the keys of a block.
//
// It keeps only those that a read at one timestamp could see. After an UPDATE of a whole table, the
// block overrides nearly all rows of other files. They are left out by their keys and timestamps,
// so their values are never rebuilt.
//
// Concurrency: one thread. It blocks on the disk, and the caller passes its errors to Judge().
#ifndef STORAGE_STORE_EXTENTS_OVERLAPPING_ROWS_H_
#define STORAGE_STORE_EXTENTS_OVERLAPPING_ROWS_H_

#include <cstddef>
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
  // It serves a read at `at` of the block with this entry, which must outlive this object. It gives
  // up after `count_max` keys, or if their rows are much larger than the block.
  OverlappingRows(const BlockEntry* entry, runtime::Timestamp at, size_t count_max)
      : entry_(*entry), at_(at), count_max_(count_max) {}

  // These return false if they give up. The first also does so for a row in pieces. It reads from
  // the iterator's position to before the stored key `end`, and the caller checks the iterator.
  absl::StatusOr<bool> ReadLevelDb(leveldb::Iterator* it, absl::string_view end);
  absl::StatusOr<bool> ReadFile(const RowFile& other, const KeyRange& keys, const RowBlock& block);

  // Returns the newest version of each key that was read, by key. Call it once, at the end.
  std::vector<LooseVersion> Take();
  // The number of keys that were kept or not yet written, and that of the rows that were left out.
  size_t examined() const { return examined_; }
  size_t overridden() const { return overridden_; }

 private:
  // Takes the version at the iterator's position. Returns false for a row in pieces.
  absl::StatusOr<bool> KeepEntry(const leveldb::Iterator& it);
  absl::StatusOr<bool> Overrides(const RowBlock& block, absl::string_view key,
                                 runtime::Timestamp timestamp);
  bool IsFull() const {
    return examined_ >= count_max_ || bytes_ > kLooseBytesMax + entry_.row_bytes;
  }

  const BlockEntry& entry_;
  const runtime::Timestamp at_;
  const size_t count_max_;
  std::vector<LooseVersion> loose_;  // By key, and then newest first.
  size_t next_ = 0;                  // The rows of the block before this one have smaller keys.
  std::string buffer_;
  size_t examined_ = 0;
  size_t overridden_ = 0;
  size_t bytes_ = 0;
};

}  // namespace storage

#endif  // STORAGE_STORE_EXTENTS_OVERLAPPING_ROWS_H_
