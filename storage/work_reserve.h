// WorkReserve: a file that holds disk space back for the work that frees space (PX-DISK-FULL).
//
// Deletions and compactions write before they free anything. So the file is removed when the disk
// is nearly full, and only such work may then use the space. The file grows with the stores.
//
// Bounded:     deletions stop when half of the space is left, which compactions need. Space that
//              the node never had, or that other programs take, does not count, but half of
//              `bytes_min` always stays. Records stop at a quarter of it, which lease votes need.
// Owner:       all hosts of a node, because they share the disk.
// Concurrency: any thread.
#ifndef STORAGE_WORK_RESERVE_H_
#define STORAGE_WORK_RESERVE_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "storage/room.h"

namespace leveldb {
class Env;
}

namespace storage {

struct WorkReserveOptions {
  std::string directory;
  // The reserve is about `bytes_min` larger than the stores, up to `bytes_max`.
  uint64_t bytes_min = 0;
  uint64_t bytes_max = 0;
  // Returns the disk's free space, or nullopt if that is unknown. It may block.
  std::function<std::optional<uint64_t>()> free_bytes;
  // Returns the size of the node's own files. It may block, and is called only on a full disk.
  std::function<uint64_t()> used_bytes;
};

class WorkReserve {
 public:
  explicit WorkReserve(WorkReserveOptions options) : options_(std::move(options)) {}

  // Reports that a store has grown or shrunk.
  void AddStored(int64_t bytes) { stored_ += bytes; }
  // Measures the disk, and takes, extends or releases the reserve. `ran_out` says that a write has
  // failed for lack of space. Blocks on the disk.
  Room Update(leveldb::Env* files, bool ran_out);
  // Whether the last update found enough space for a store to write to the disk at all.
  bool HasRoomForStores() const { return available_ >= options_.bytes_min / 2; }
  // Whether it found enough space to take the reserve again.
  bool HasRoomForReserve() const { return available_ >= WantedBytes() * 3 / 2; }
  // Whether other programs have taken so much of the released reserve that no write has room.
  bool IsTaken() const { return taken_; }

 private:
  uint64_t WantedBytes() const;
  Room Adjust(leveldb::Env* files, uint64_t free, bool ran_out);
  // Returns the free space that deletions must leave to compactions.
  uint64_t FloorOfDeletions(uint64_t free);

  const WorkReserveOptions options_;
  std::atomic<int64_t> stored_ = 0;
  std::atomic<bool> updating_ = false;  // A second caller meanwhile gets the last result.
  std::atomic<Room> room_ = Room::kAll;
  std::atomic<uint64_t> available_ = 0;  // The free space and the reserve, at the last update.
  std::atomic<bool> taken_ = false;
  // The least size of the node's files since the reserve was released. Guarded by `updating_`.
  std::optional<uint64_t> least_used_;
};

}  // namespace storage

#endif  // STORAGE_WORK_RESERVE_H_
