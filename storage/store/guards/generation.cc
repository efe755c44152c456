#include "storage/store/guards/generation.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "runtime/base/status_macros.h"
#include "storage/store/database.h"
#include "storage/store/guards/whole_file.h"

namespace storage {
namespace {

// The suffixes of marker files.
constexpr char kPartialMarker[] = ".partial";
constexpr char kDamagedMarker[] = ".damaged";
constexpr char kKeptMarker[] = ".kept";

std::string GenerationPath(const std::string& directory, uint64_t generation) {
  return absl::StrFormat("%s/%06d", directory, generation);
}

// Lists the complete generations, oldest first. Creates `directory` if it does not exist.
absl::StatusOr<std::vector<uint64_t>> Generations(leveldb::Env* files,
                                                  const std::string& directory) {
  if (!files->FileExists(directory)) RETURN_IF_ERROR(FromLevelDb(files->CreateDir(directory)));
  std::vector<std::string> children;
  RETURN_IF_ERROR(FromLevelDb(files->GetChildren(directory, &children)));
  std::vector<uint64_t> generations;
  for (const std::string& name : children) {
    uint64_t generation = 0;
    const bool partial = std::ranges::count(children, name + kPartialMarker) > 0;
    if (!partial && absl::SimpleAtoi(name, &generation)) generations.push_back(generation);
  }
  std::sort(generations.begin(), generations.end());
  return generations;
}

// Ignores errors: a later opening removes any leftover files.
void RemoveGeneration(leveldb::Env* files, const std::string& path) {
  std::vector<std::string> children;
  files->GetChildren(path, &children);
  for (const std::string& name : children) {
    if (name != "." && name != "..") files->RemoveFile(absl::StrCat(path, "/", name));
  }
  files->RemoveDir(path);
}

void RemoveUnlessMarked(leveldb::Env* files, const std::string& path) {
  if (files->FileExists(path + kDamagedMarker) || files->FileExists(path + kKeptMarker)) return;
  RemoveGeneration(files, path);
}

absl::Status WriteMarker(leveldb::Env* files, const std::string& directory,
                         const std::string& path) {
  // WriteStringToFile() would remove an existing marker after an error.
  leveldb::WritableFile* opened = nullptr;
  RETURN_IF_ERROR(FromLevelDb(files->NewWritableFile(path, &opened)));
  RETURN_IF_ERROR(FromLevelDb(std::unique_ptr<leveldb::WritableFile>(opened)->Close()));
  return SyncDirectory(files, directory);
}

}  // namespace

absl::StatusOr<std::string> NewestGeneration(leveldb::Env* files, const std::string& directory) {
  ASSIGN_OR_RETURN(const std::vector<uint64_t> generations, Generations(files, directory));
  if (generations.empty()) {
    // A first generation that was left partial must not hide the one that is made now.
    const std::string first = GenerationPath(directory, 1);
    if (files->FileExists(first + kPartialMarker)) {
      RETURN_IF_ERROR(StartNextGeneration(files, directory));
    }
    return first;
  }
  for (const uint64_t generation : generations) {
    if (generation == generations.back()) break;
    RemoveUnlessMarked(files, GenerationPath(directory, generation));
  }
  return GenerationPath(directory, generations.back());
}

absl::Status StartNextGeneration(leveldb::Env* files, const std::string& directory) {
  return FillNextGeneration(files, directory, [files](const std::string& path) {
    return FromLevelDb(files->CreateDir(path));
  });
}

absl::Status FillNextGeneration(leveldb::Env* files, const std::string& directory,
                                const std::function<absl::Status(const std::string&)>& fill) {
  ASSIGN_OR_RETURN(const std::vector<uint64_t> generations, Generations(files, directory));
  const std::string path =
      GenerationPath(directory, generations.empty() ? 1 : generations.back() + 1);
  RETURN_IF_ERROR(WriteMarker(files, directory, path + kPartialMarker));
  if (files->FileExists(path)) RemoveGeneration(files, path);
  if (files->FileExists(path)) return absl::UnavailableError(absl::StrCat("cannot remove ", path));
  if (absl::Status filled = fill(path); !filled.ok()) {
    RemoveGeneration(files, path);
    return filled;
  }
  RETURN_IF_ERROR(FromLevelDb(files->RemoveFile(path + kPartialMarker)));
  RETURN_IF_ERROR(SyncDirectory(files, directory));
  for (const uint64_t generation : generations) {
    RemoveUnlessMarked(files, GenerationPath(directory, generation));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> SetAside(leveldb::Env* files, const std::string& directory) {
  ASSIGN_OR_RETURN(std::string generation, NewestGeneration(files, directory));
  RETURN_IF_ERROR(WriteMarker(files, directory, generation + kDamagedMarker));
  return generation;
}

absl::StatusOr<bool> IsSetAside(leveldb::Env* files, const std::string& generation) {
  // On a failing disk, FileExists() is true for every path.
  if (!files->FileExists(generation + kDamagedMarker)) return false;
  uint64_t size = 0;
  const leveldb::Status found = files->GetFileSize(generation + kDamagedMarker, &size);
  if (found.IsIOError()) return FromLevelDb(found);
  return found.ok();
}

absl::StatusOr<std::vector<std::string>> SetAsideGenerations(leveldb::Env* files,
                                                             const std::string& directory) {
  ASSIGN_OR_RETURN(const std::vector<uint64_t> generations, Generations(files, directory));
  std::vector<std::string> paths;
  for (const uint64_t generation : generations) {
    std::string path = GenerationPath(directory, generation);
    ASSIGN_OR_RETURN(const bool set_aside, IsSetAside(files, path));
    if (set_aside) paths.push_back(std::move(path));
  }
  return paths;
}

absl::Status RemoveSetAside(leveldb::Env* files, const std::string& generation) {
  RETURN_IF_ERROR(FromLevelDb(files->RemoveFile(generation + kDamagedMarker)));
  RemoveGeneration(files, generation);
  return absl::OkStatus();
}

absl::Status KeepForOperator(leveldb::Env* files, const std::string& generation) {
  return FromLevelDb(files->RenameFile(generation + kDamagedMarker, generation + kKeptMarker));
}

}  // namespace storage
