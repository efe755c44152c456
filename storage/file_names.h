// Lists files, and moves and removes them durably. A file that is not there counts as done.
//
// All block on the disk, and fail with UNAVAILABLE.
#ifndef STORAGE_FILE_NAMES_H_
#define STORAGE_FILE_NAMES_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace leveldb {
class Env;
}

namespace storage {

absl::StatusOr<std::vector<std::string>> ListNames(leveldb::Env* files,
                                                   const std::string& directory);
// Moves the file or folder `name` from one directory to another on the same file system.
absl::Status MoveDurably(leveldb::Env* files, const std::string& from, const std::string& to,
                         const std::string& name);
absl::Status RemoveDurably(leveldb::Env* files, const std::string& directory,
                           const std::string& name);

}  // namespace storage

#endif  // STORAGE_FILE_NAMES_H_
