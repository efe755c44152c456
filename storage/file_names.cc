#include "storage/file_names.h"

#include <leveldb/env.h>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "storage/store/guards/whole_file.h"

namespace storage {

absl::StatusOr<std::vector<std::string>> ListNames(leveldb::Env* files,
                                                   const std::string& directory) {
  std::vector<std::string> names;
  const leveldb::Status listed = files->GetChildren(directory, &names);
  if (!listed.ok()) return absl::UnavailableError(listed.ToString());
  return names;
}

absl::Status MoveDurably(leveldb::Env* files, const std::string& from, const std::string& to,
                         const std::string& name) {
  const std::string path = absl::StrCat(from, "/", name);
  if (!FileExists(files, path)) return absl::OkStatus();
  const leveldb::Status moved = files->RenameFile(path, absl::StrCat(to, "/", name));
  if (!moved.ok()) return absl::UnavailableError(moved.ToString());
  RETURN_IF_ERROR(SyncDirectory(files, to));
  return SyncDirectory(files, from);
}

absl::Status RemoveDurably(leveldb::Env* files, const std::string& directory,
                           const std::string& name) {
  const std::string path = absl::StrCat(directory, "/", name);
  if (!FileExists(files, path)) return absl::OkStatus();
  const leveldb::Status removed = files->RemoveFile(path);
  if (!removed.ok()) return absl::UnavailableError(removed.ToString());
  return SyncDirectory(files, directory);
}

}  // namespace storage
