#include "server/disk_space.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>

#include "runtime/real/process/resource_use.h"
#include "storage/work_reserve.h"

namespace server {
namespace {

// A compaction of LevelDB's level 0 may rewrite eight memtables. Deletions get as much again.
constexpr uint64_t kMemtablesInReserve = 16;
constexpr uint64_t kWorkReserveMin = 32 << 20;
constexpr uint64_t kSmallestMemtable = 1 << 20;

std::optional<uint64_t> FreeBytesOf(const std::string& data) {
  const std::optional<real::DiskSpace> disk = real::ReadDiskSpace(data);
  return disk ? std::optional(disk->free_bytes) : std::nullopt;
}

}  // namespace

bool DiskIsLow(const std::string& data) {
  constexpr uint64_t kEnoughBytes = 5'000'000'000;
  const std::optional<real::DiskSpace> disk = real::ReadDiskSpace(data);
  return disk && disk->free_bytes < std::min(disk->total_bytes / 20, kEnoughBytes);
}

void ReserveDisk(const std::string& data, const SizeFlags& flags, int shard_loops,
                 paxos::HostOptions* host) {
  const uint64_t size = real::ReadDiskSpace(data).value_or(real::DiskSpace()).total_bytes;
  if (size == 0) return;  // The file system reports no size.
  const uint64_t memtables = kMemtablesInReserve * static_cast<uint64_t>(shard_loops);
  size_t& memtable = host->store.write_buffer_bytes;
  if (!flags.write_buffer) {
    memtable = std::min<uint64_t>(memtable, std::max(size / 4 / memtables, kSmallestMemtable));
  }
  const uint64_t most = std::min(memtables * memtable, size / 4);
  host->work_reserve = std::make_shared<storage::WorkReserve>(
      storage::WorkReserveOptions{.directory = data,
                                  .bytes_min = std::min(kWorkReserveMin, most / 2),
                                  .bytes_max = most,
                                  .free_bytes = [data] { return FreeBytesOf(data); },
                                  .used_bytes = [data] { return real::BytesInDirectory(data); }});
}

}  // namespace server
