#include "storage/work_reserve.h"

#include <leveldb/env.h>

#include <algorithm>
#include <memory>

namespace storage {
namespace {

// The real Env allocates the space of a "*.spare" file, and does not write the zeros.
void ExtendSpare(leveldb::Env* files, const std::string& path, uint64_t bytes) {
  leveldb::WritableFile* opened = nullptr;
  if (!files->NewAppendableFile(path, &opened).ok()) return;
  const std::unique_ptr<leveldb::WritableFile> file(opened);
  const std::string zeros(std::min<uint64_t>(bytes, 1 << 20), '\0');
  while (bytes > 0) {
    const size_t step = std::min<uint64_t>(bytes, zeros.size());
    if (!file->Append({zeros.data(), step}).ok()) break;  // The next update adds the rest.
    bytes -= step;
  }
  file->Close();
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

Room WorkReserve::Adjust(leveldb::Env* files, uint64_t free, bool ran_out) const {
  const std::string path = options_.directory + "/work.spare";
  uint64_t held = 0;
  if (!files->GetFileSize(path, &held).ok()) held = 0;
  const uint64_t wanted = WantedBytes();
  // To resume takes more space than to go on, so that the state does not change with each write.
  const uint64_t margin = held > 0 ? wanted / 4 : wanted / 2;
  if (!ran_out && free + std::min(held, wanted) >= wanted + margin) {
    if (held < wanted) ExtendSpare(files, path, wanted - held);
    return Room::kAll;
  }
  if (held > 0 && files->RemoveFile(path).ok()) free += held;
  if (free >= wanted / 2) return Room::kDeletions;
  return free >= options_.bytes_min / 4 ? Room::kRecords : Room::kNone;
}

}  // namespace storage
