// Reads and writes small whole files, such as those that a node needs before it opens its stores.
//
// All block on the disk. Errors are those of FromLevelDb(), with the path.
#ifndef STORAGE_STORE_GUARDS_WHOLE_FILE_H_
#define STORAGE_STORE_GUARDS_WHOLE_FILE_H_

#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace leveldb {
class Env;
class FileLock;
}  // namespace leveldb

namespace storage {

// Whether `path` is an existing file or directory.
bool FileExists(leveldb::Env* files, const std::string& path);
// Returns nullopt if the file does not exist.
absl::StatusOr<std::optional<std::string>> ReadWholeFile(leveldb::Env* files,
                                                         const std::string& path);
// Replaces `directory`/`name` atomically. On success the new file is durable.
absl::Status WriteWholeFile(leveldb::Env* files, const std::string& directory,
                            const std::string& name, const std::string& bytes);

// Makes the creations, renames and removals in a directory durable.
absl::Status SyncDirectory(leveldb::Env* files, const std::string& directory);
// Creates a directory and any missing parents.
absl::Status MakeDirectory(leveldb::Env* files, const std::string& path);

// An exclusive lock on a directory, across all processes of the machine.
class DirectoryLock {
 public:
  // Returns FAILED_PRECONDITION if the directory is already locked. `files` must outlive the lock.
  static absl::StatusOr<std::unique_ptr<DirectoryLock>> Take(leveldb::Env* files,
                                                             const std::string& directory);
  ~DirectoryLock();
  DirectoryLock(const DirectoryLock&) = delete;
  DirectoryLock& operator=(const DirectoryLock&) = delete;

 private:
  DirectoryLock(leveldb::Env* files, leveldb::FileLock* lock) : files_(*files), lock_(lock) {}

  leveldb::Env& files_;
  leveldb::FileLock* const lock_;
};

}  // namespace storage

#endif  // STORAGE_STORE_GUARDS_WHOLE_FILE_H_
