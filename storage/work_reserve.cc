#include "storage/work_reserve.h"

#include <leveldb/env.h>

#include <algorithm>
#include <memory>

#include "absl/status/status.h"
#include "runtime/base/status_macros.h"
#include "storage/log/log_segment.h"

namespace storage {
namespace {

// The real Env allocates the space of a "*.spare" file, and does not write the zeros.
absl::Status ExtendSpare(leveldb::Env* files, const std::string& path, uint64_t bytes) {
  leveldb::WritableFile* opened = nullptr;
  RETURN_IF_ERROR(FromFiles(files->NewAppendableFile(path, &opened)));
  const std::unique_ptr<leveldb::WritableFile> file(opened);
  const std::string zeros(std::min<uint64_t>(bytes, 1 << 20), '\0');
  while (bytes > 0) {
    const size_t step = std::min<uint64_t>(bytes, zeros.size());
    RETURN_IF_ERROR(FromFiles(file->Append({zeros.data(), step})));
    bytes -= step;
  }
  return FromFiles(file->Close());
}

}  // namespace

uint64_t WorkReserve::WantedBytes() const {
  const uint64_t step = std::max<uint64_t>(options_.bytes_min, 1);
  const auto stored = static_cast<uint64_t>(std::max<int64_t>(stored_, 0));
  return std::min(options_.bytes_max, step * (1 + (stored + step / 2) / step));
}

Room WorkReserve::Update(leveldb::Env* files, bool ran_out) {
  if (updating_.exchange(true)) return room_;
  if (const std::optional<uint64_t> free = options_.free_bytes()) {
    room_ = Adjust(files, *free, ran_out);
  }
  updating_ = false;
  return room_;
}

uint64_t WorkReserve::FloorOfDeletions(uint64_t free) {
  const uint64_t used = options_.used_bytes();
  const uint64_t least = std::min(used, least_used_.value_or(used));
  least_used_ = least;
  // The node works in the free space, and in what it has filled since the release.
  const uint64_t space = free + (used - least);
  taken_ = space < options_.bytes_min / 4;
  return std::min(WantedBytes(), std::max(space, options_.bytes_min)) / 2;
}

Room WorkReserve::Adjust(leveldb::Env* files, uint64_t free, bool ran_out) {
  const std::string path = options_.directory + "/work.spare";
  uint64_t held = 0;
  if (!files->GetFileSize(path, &held).ok()) held = 0;
  available_ = free + held;
  const uint64_t wanted = WantedBytes();
  // A full disk needs extra free space to take writes again, so that its state does not flap.
  const uint64_t margin = held > 0 ? wanted / 4 : wanted / 2;
  if (!ran_out && free + std::min(held, wanted) >= wanted + margin) {
    // A quota can refuse space that the disk has. The next update repeats any other failure.
    if (held >= wanted || !absl::IsResourceExhausted(ExtendSpare(files, path, wanted - held))) {
      least_used_.reset();
      taken_ = false;
      return Room::kAll;
    }
  }
  if (files->FileExists(path) && files->RemoveFile(path).ok()) free += held;
  if (free >= FloorOfDeletions(free)) return Room::kDeletions;
  return free >= options_.bytes_min / 4 ? Room::kRecords : Room::kNone;
}

}  // namespace storage
