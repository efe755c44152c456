#include "storage/log/disk_reserve.h"

#include <cstdint>

#include "storage/log/log_segment.h"

namespace storage {
namespace {

std::string ReservePath(const std::string& directory) { return directory + "/space.reserve"; }

}  // namespace

absl::Status TakeReserve(leveldb::Env* files, const std::string& directory) {
  const std::string path = ReservePath(directory);
  uint64_t size = 0;
  if (files->GetFileSize(path, &size).ok() && size > 0) return absl::OkStatus();
  return FromFiles(
      leveldb::WriteStringToFile(files, "This space is freed when the disk is full.\n", path));
}

void ReleaseReserve(leveldb::Env* files, const std::string& directory) {
  files->RemoveFile(ReservePath(directory));
}

}  // namespace storage
