// SegmentFile: an append-only file that makes frequent small syncs as cheap as possible.
//
// Syncing a file that has grown also commits the file system's journal, and such files on one disk
// wait for each other. So the file is extended with zeros ahead of small writes, and is truncated
// to its content on close. After a crash, up to kZerosAhead zero bytes may follow the data.
//
// It writes whole pages, with O_DIRECT where supported: that uses less CPU, and a log is rarely
// read soon. A partial last page is rewritten by the next write, as it would be by the page cache.
//
// Like LevelDB's files, it is not thread-safe. Flush() and Sync() write the appended data.
#ifndef RUNTIME_REAL_FILES_SEGMENT_FILE_H_
#define RUNTIME_REAL_FILES_SEGMENT_FILE_H_

#include <leveldb/env.h>

#include <boost/align/aligned_allocator.hpp>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "runtime/real/file_descriptor.h"

namespace real {

class SegmentFile final : public leveldb::WritableFile {
 public:
  static constexpr size_t kZerosAhead = 256 << 10;

  // Creates the file, or truncates an existing one.
  static leveldb::Status Make(const std::string& path, leveldb::WritableFile** file);
  ~SegmentFile() override { Close(); }

  leveldb::Status Append(const leveldb::Slice& data) override;
  leveldb::Status Flush() override;
  leveldb::Status Sync() override;
  leveldb::Status Close() override;

 private:
  static constexpr size_t kPageBytes = 4096;

  SegmentFile(FileDescriptor file, std::string path)
      : file_(std::move(file)), path_(std::move(path)) {}

  // Writes the buffer and `zeros` zero bytes, padded to a whole page. Passes `flags` to pwritev2().
  leveldb::Status Write(size_t zeros, int flags);
  // Makes the buffer hold at least `bytes`, and returns the end of its content.
  char* MakeRoom(size_t bytes);
  leveldb::Status Failed(const char* what) const;

  FileDescriptor file_;  // Invalid after Close().
  const std::string path_;
  // The tail of the file's content, starting at a page boundary. Only the first `size_` bytes
  // count: with this allocator, the vector itself would fill and copy one byte at a time.
  std::vector<char, boost::alignment::aligned_allocator<char, kPageBytes>> buffer_;
  size_t size_ = 0;
  uint64_t begin_ = 0;    // Where in the file the buffer begins.
  size_t written_ = 0;    // Buffer bytes that are already in the file; less than a page.
  uint64_t length_ = 0;   // The file's length, including the zeros.
  bool unsynced_ = true;  // Something was written and not synced.
};

}  // namespace real

#endif  // RUNTIME_REAL_FILES_SEGMENT_FILE_H_
