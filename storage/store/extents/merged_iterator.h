// MergedIterator: shows the entries of LevelDB and the rows of extents as one LevelDB iterator.
//
// Guarantees:  a row of a file has the stored key and the sealed value that it would have in
//              LevelDB. A version that lies in several places comes once.
// Cost:        a file is opened only when its extent comes before LevelDB's next entry. A value is
//              rebuilt only when it is asked for.
// Errors:      after an error of a file, the iterator stays invalid, and a value may be empty. The
//              caller must check file_status(), and the status of LevelDB's iterator.
// Concurrency: one thread.
#ifndef STORAGE_STORE_EXTENTS_MERGED_ITERATOR_H_
#define STORAGE_STORE_EXTENTS_MERGED_ITERATOR_H_

#include <leveldb/iterator.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "storage/files/row_file.h"
#include "storage/store/extents/extent_set.h"
#include "storage/store/extents/file_opener.h"

namespace storage {

class MergedIterator final : public leveldb::Iterator {
 public:
  // All three must outlive the iterator. Others may move `leveldb` until the next seek.
  MergedIterator(leveldb::Iterator* leveldb, const ExtentSet* extents, const FileOpener* opener,
                 BlockCaching caching);
  ~MergedIterator() override;

  bool Valid() const override { return in_leveldb_ || in_file_; }
  void SeekToFirst() override { Seek({}); }
  void SeekToLast() override;
  void Seek(const leveldb::Slice& target) override;
  void Next() override;
  void Prev() override;
  leveldb::Slice key() const override;
  leveldb::Slice value() const override;
  leveldb::Status status() const override;

  // From the next seek on, it passes the history files that a read at `at` does not need.
  void LeaveOutReplaced(runtime::Timestamp at) { read_at_ = at; }

  const absl::Status& file_status() const { return file_status_; }
  // Where the current entry lies. Both may be true.
  bool in_leveldb() const { return in_leveldb_; }
  bool in_file() const { return in_file_; }

 private:
  class Cursor;

  // Moves the cursors to the first row at or after `target`, or to the last one before it.
  void SeekInFiles(absl::string_view target, bool forward);
  // Leaves the current entry in the present direction.
  void Step();
  void FindNearest();
  // Decides which entry is the current one.
  void Choose();

  leveldb::Iterator& leveldb_;
  std::vector<std::unique_ptr<Cursor>> cursors_;  // One for each layer.
  Cursor* nearest_ = nullptr;                     // Null if all have ended.
  runtime::Timestamp read_at_ = runtime::Timestamp::Min();
  bool forward_ = true;
  bool in_leveldb_ = false;
  bool in_file_ = false;
  mutable absl::Status file_status_;
  mutable std::string sealed_;  // The value of the current row of a file, or empty.
};

}  // namespace storage

#endif  // STORAGE_STORE_EXTENTS_MERGED_ITERATOR_H_
