// The names of segment files, and blocking I/O on them. The log store reaches files through these
// functions.
//
// A directory holds consecutively numbered segments and a marker file `MANIFEST-<n>`. The marker
// proves that segment n existed, so that the loss of the newest segment is detected. LevelDB's Env
// syncs the directory along with a file of that name, which makes the segment's name durable.
#ifndef STORAGE_LOG_LOG_SEGMENT_H_
#define STORAGE_LOG_LOG_SEGMENT_H_

#include <leveldb/env.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/log/log_format.h"

namespace storage {

// Converts a file error to RESOURCE_EXHAUSTED if the disk is full, or else to UNAVAILABLE.
absl::Status FromFiles(const leveldb::Status& status);

std::string SegmentPath(const std::string& directory, SegmentNumber segment);

struct LogFiles {
  std::vector<SegmentNumber> segments;  // The segment files, in ascending order.
  std::vector<SegmentNumber> marks;     // The MANIFEST files, ascending.
};

// Creates the directory if it does not exist.
absl::StatusOr<LogFiles> ListLogFiles(leveldb::Env* files, const std::string& directory);

void RemoveMark(leveldb::Env* files, const std::string& directory, SegmentNumber segment);
absl::Status RemoveSegment(leveldb::Env* files, const std::string& directory,
                           SegmentNumber segment);

// All of a segment's bytes.
class SegmentBytes {
 public:
  SegmentBytes() = default;
  static absl::StatusOr<SegmentBytes> Read(leveldb::Env* files, const std::string& directory,
                                           SegmentNumber segment);
  absl::string_view view() const { return {bytes_.get(), size_}; }

 private:
  std::unique_ptr<char[]> bytes_;
  size_t size_ = 0;
};

// Reads parts of a segment, forwards only. A read at the end of the file may be short.
class SegmentReader {
 public:
  static absl::StatusOr<SegmentReader> Open(leveldb::Env* files, const std::string& directory,
                                            SegmentNumber segment);
  // `offset` must not be before the end of the previous read.
  absl::StatusOr<std::string> Read(uint64_t offset, size_t size);
  uint64_t position() const { return position_; }

 private:
  std::unique_ptr<leveldb::SequentialFile> file_;
  uint64_t position_ = 0;
};

// Appends to the newest segment, one call at a time. It must not be used after a failure, because a
// second sync cannot recover data that a failed sync lost.
class SegmentWriter {
 public:
  // Creates the file and syncs its header and name. An existing file of that number is replaced,
  // and must hold no acknowledged data.
  static absl::StatusOr<std::unique_ptr<SegmentWriter>> Create(leveldb::Env* files,
                                                               const std::string& directory,
                                                               SegmentHeader header);

  // Writes both copies of a batch and syncs them.
  absl::Status Append(uint64_t sequence, SegmentNumber first_segment, const std::string& payload);

  const SegmentHeader& header() const { return header_; }
  // Where the next batch goes.
  uint64_t size() const { return size_; }

 private:
  SegmentWriter(SegmentHeader header, std::unique_ptr<leveldb::WritableFile> file)
      : header_(header), file_(std::move(file)) {}

  absl::Status AppendCopy(const BatchHeader& header, const std::string& payload);

  const SegmentHeader header_;
  const std::unique_ptr<leveldb::WritableFile> file_;
  uint64_t size_ = kSegmentHeadBytes;
};

}  // namespace storage

#endif  // STORAGE_LOG_LOG_SEGMENT_H_
