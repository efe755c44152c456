// Reads that the disk refuses (PX-PASSING).
//
// EIO says that one read failed. It does not say that the data is gone: a disk that has lost its
// path gives the same error as a bad sector. So the error names the file, and the store's owner
// reads that file again later. The functions block on the disk and work on any thread.
#ifndef STORAGE_STORE_READ_ERRORS_H_
#define STORAGE_STORE_READ_ERRORS_H_

#include <leveldb/env.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"

namespace storage {

// Whether a read failed as it would on a bad sector. A lack of descriptors or memory does not.
bool IsMediumError(const leveldb::Status& read);
// Like FromLevelDb(), for a read of `path`. UnreadableFile() recognizes a medium error.
absl::Status FromRead(const leveldb::Status& read, const std::string& path);
// The file that the disk refused to read, if that caused `error`.
std::optional<std::string> UnreadableFile(const absl::Status& error);

// Marks damage or a medium error as the fault of one row file, and makes it name that file. Other
// errors stay as they are.
absl::Status BlameRowFile(const absl::Status& error, uint64_t number, const std::string& path);
std::optional<uint64_t> BlamedRowFile(const absl::Status& error);

// Reads all of a file. A file that does not exist counts as read.
absl::Status ReadThrough(leveldb::Env* files, const std::string& path);
// Writes a new file in `directory` and reads it back. If that fails, the whole disk is at fault,
// and nothing can be concluded about older files. A full disk passes.
absl::Status ProbeDisk(leveldb::Env* files, const std::string& directory);

// The Env of one opening of LevelDB, which hides the errors of its background reads and takes some
// wrong bytes for a torn write.
//
// A failed read of a table is tried once more. After a second failure, all reads fail until the
// store is opened again. Other files are read until two reads agree. Thread-safe.
class WatchedReads final : public leveldb::EnvWrapper {
 public:
  // `failed` is called once, on any thread, with failure(). While `is_mended` returns true, a bad
  // sector of a row file fails only its own reads. Both may be null.
  WatchedReads(leveldb::Env* files, std::function<void(const absl::Status&)> failed,
               std::function<bool()> is_mended)
      : EnvWrapper(files), on_failure_(std::move(failed)), is_mended_(std::move(is_mended)) {}

  // The error of the first read that failed; OK if there is none.
  absl::Status failure() const {
    return failed_.load(std::memory_order_acquire) ? failure_ : absl::OkStatus();
  }

  leveldb::Status NewSequentialFile(const std::string& path,
                                    leveldb::SequentialFile** file) override;
  leveldb::Status NewRandomAccessFile(const std::string& path,
                                      leveldb::RandomAccessFile** file) override;

 private:
  class Table;

  // Returns `read` unchanged.
  leveldb::Status Note(leveldb::Status read, const std::string& path);

  const std::function<void(const absl::Status&)> on_failure_;
  const std::function<bool()> is_mended_;
  std::atomic<bool> claimed_{false};  // The thread that sets this writes `failure_`.
  std::atomic<bool> failed_{false};
  absl::Status failure_;
};

}  // namespace storage

#endif  // STORAGE_STORE_READ_ERRORS_H_
