// RangeScan: reads the rows of a range as of a timestamp, using a LevelDB iterator. The caller must
// check the iterator's status before trusting the result.
#ifndef STORAGE_RANGE_SCAN_H_
#define STORAGE_RANGE_SCAN_H_

#include <leveldb/iterator.h>

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/key_range.h"
#include "storage/view.h"

namespace storage {

class RangeScan {
 public:
  // `iterator` and `request` must outlive the scan, which can run only once.
  RangeScan(leveldb::Iterator* iterator, const ScanRequest& request);
  absl::StatusOr<ScanResult> Run();
  // A row in pieces ends the scan. Its value is then the number of pieces, which the caller reads.
  bool ends_in_pieces() const { return ends_in_pieces_; }

 private:
  absl::Status RunForward();
  absl::Status RunReverse();
  // Processes one key, starting at its oldest version, and leaves the iterator before that key.
  absl::Status TakeKeyInReverse();
  absl::Status Take(absl::string_view stored_key, absl::string_view sealed);
  // Whether the iterator is at a version of the current key, prefix_.
  bool AtPrefix() const;
  // Seek targets: the current key's newest visible version, and the end of its versions.
  std::string SeekOfTimestamp() const;
  std::string EndOfVersions() const;
  absl::string_view StoredKey() const;

  leveldb::Iterator& it_;
  const ScanRequest& request_;
  const KeyRange stored_;
  std::string prefix_;  // The stored prefix of the current key.
  ScanResult result_;
  size_t bytes_ = 0;
  int taken_ = 0;
  bool ends_in_pieces_ = false;
  bool stopped_ = false;  // The request's row or byte limit was reached.
};

}  // namespace storage

#endif  // STORAGE_RANGE_SCAN_H_
