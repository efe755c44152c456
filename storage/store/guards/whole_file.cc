#include "storage/store/guards/whole_file.h"

#include <leveldb/env.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "storage/log/write_ahead_log.h"
#include "storage/store/database.h"

namespace storage {
namespace {

// Writes a new file that no reader uses yet.
absl::Status WriteNew(leveldb::Env* files, const std::string& path, const std::string& bytes) {
  leveldb::WritableFile* opened = nullptr;
  RETURN_IF_ERROR(FromLevelDb(files->NewWritableFile(path, &opened)));
  const std::unique_ptr<leveldb::WritableFile> file(opened);
  RETURN_IF_ERROR(FromLevelDb(file->Append(bytes)));
  RETURN_IF_ERROR(FromLevelDb(file->Sync()));
  return FromLevelDb(file->Close());
}

}  // namespace

bool FileExists(leveldb::Env* files, const std::string& path) { return files->FileExists(path); }

absl::StatusOr<std::optional<std::string>> ReadWholeFile(leveldb::Env* files,
                                                         const std::string& path) {
  if (!files->FileExists(path)) return std::nullopt;
  std::string bytes;
  RETURN_IF_ERROR(FromLevelDb(ReadWholeFile(files, path, &bytes)));
  return bytes;
}

absl::Status WriteWholeFile(leveldb::Env* files, const std::string& directory,
                            const std::string& name, const std::string& bytes) {
  const std::string path = absl::StrCat(directory, "/", name);
  const std::string next = path + ".next";
  RETURN_IF_ERROR(WriteNew(files, next, bytes));
  RETURN_IF_ERROR(FromLevelDb(files->RenameFile(next, path)));
  return SyncDirectory(files, directory);
}

// A leveldb::Env syncs a directory only along with a file in it that has a MANIFEST's name.
absl::Status SyncDirectory(leveldb::Env* files, const std::string& directory) {
  return WriteNew(files, directory + "/MANIFEST-sync", "");
}

absl::Status MakeDirectory(leveldb::Env* files, const std::string& path) {
  for (size_t end = path.find('/', 1);; end = path.find('/', end + 1)) {
    const std::string above = path.substr(0, end);
    if (!files->FileExists(above)) {
      const leveldb::Status made = files->CreateDir(above);
      // A failure is harmless if another thread or process has just created the directory.
      if (!made.ok() && !files->FileExists(above)) {
        return absl::UnavailableError(
            absl::StrCat("cannot make the directory ", above, ": ", made.ToString()));
      }
    }
    if (end == std::string::npos) return absl::OkStatus();
  }
}

absl::StatusOr<std::unique_ptr<DirectoryLock>> DirectoryLock::Take(leveldb::Env* files,
                                                                   const std::string& directory) {
  leveldb::FileLock* lock = nullptr;
  if (const leveldb::Status locked = files->LockFile(directory + "/lock", &lock); !locked.ok()) {
    // LevelDB reports the cause only as text.
    const std::string why = locked.ToString();
    const bool held =
        absl::StrContains(why, "temporarily unavailable") || absl::StrContains(why, "already held");
    return absl::FailedPreconditionError(
        held ? absl::StrCat("another process uses ", directory, " (", why, ")")
             : absl::StrCat("the data directory ", directory, " cannot be written: ", why));
  }
  return std::unique_ptr<DirectoryLock>(new DirectoryLock(files, lock));
}

DirectoryLock::~DirectoryLock() { files_.UnlockFile(lock_); }

}  // namespace storage
