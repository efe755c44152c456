// Generations: how the content of a directory is replaced in one atomic step.
//
// Each generation is a subdirectory named by its number. The highest complete one is in use. Older
// ones are removed, unless a marker file beside them says that they are set aside.
// All functions block on the disk. Format: docs/formats.md, "Store".
#ifndef STORAGE_STORE_GUARDS_GENERATION_H_
#define STORAGE_STORE_GUARDS_GENERATION_H_

#include <leveldb/env.h>

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace storage {

// The path of the generation in use, after removing those that are obsolete. Makes `directory` if
// it does not exist. The caller makes the first generation.
absl::StatusOr<std::string> NewestGeneration(leveldb::Env* files, const std::string& directory);

// Makes an empty generation, durably, and removes the older ones that are not set aside.
absl::Status StartNextGeneration(leveldb::Env* files, const std::string& directory);
// Like StartNextGeneration(), but `fill` builds the generation, which is used only on success.
absl::Status FillNextGeneration(leveldb::Env* files, const std::string& directory,
                                const std::function<absl::Status(const std::string&)>& fill);

// Marks the generation in use as damaged, and returns its path. No store opens it any more.
absl::StatusOr<std::string> SetAside(leveldb::Env* files, const std::string& directory);
absl::StatusOr<bool> IsSetAside(leveldb::Env* files, const std::string& generation);
// The paths of the generations that are set aside, oldest first.
absl::StatusOr<std::vector<std::string>> SetAsideGenerations(leveldb::Env* files,
                                                             const std::string& directory);
// Removes a generation that was set aside and is not needed any more.
absl::Status RemoveSetAside(leveldb::Env* files, const std::string& generation);
// Leaves a set-aside generation to the operator: the node neither reads nor removes it.
absl::Status KeepForOperator(leveldb::Env* files, const std::string& generation);

}  // namespace storage

#endif  // STORAGE_STORE_GUARDS_GENERATION_H_
