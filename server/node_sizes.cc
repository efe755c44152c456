#include "server/node_sizes.h"

#include <algorithm>
#include <bit>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "runtime/world/host_table.h"

namespace server {
namespace {

constexpr int kSqlLoopsMax = 256;
constexpr int kMemoryPerLoopMb = 1024;
constexpr int kSqlMemoryMin = 16;
// LevelDB's own limits.
constexpr int kWriteBufferMax = 1024;
constexpr int kOpenFilesMin = 74;
constexpr int kOpenFilesMax = 50'000;
// The index of an open table takes about 32 kB.
constexpr int kOpenTablesPerMb = 32;

absl::Status CheckFlagRange(absl::string_view flag, std::optional<int> value, int min, int max,
                            absl::string_view unit) {
  if (!value || (*value >= min && *value <= max)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(flag, " must be from ", min, " to ", max, unit, ", not ", *value));
}

int64_t OwnMbWithoutCache(const NodeSizes& sizes) {
  constexpr int64_t kEmptyNodeMb = 64;
  // A store has two write buffers, and during a load their logs.
  return kEmptyNodeMb + (int64_t{4} * sizes.write_buffer_mb * sizes.shard_loops);
}

}  // namespace

absl::Status CheckSizeFlags(const SizeFlags& flags) {
  if (flags.sql_memory && *flags.sql_memory < kSqlMemoryMin) {
    return absl::InvalidArgumentError(
        absl::StrCat("--sql-memory must be at least 16 MB, not ", *flags.sql_memory));
  }
  if (flags.cache && *flags.cache < 1) {
    return absl::InvalidArgumentError(
        absl::StrCat("--cache must be at least 1 MB, not ", *flags.cache));
  }
  if (flags.sql_loops != 0) {
    RETURN_IF_ERROR(
        CheckFlagRange("--sql-loops", flags.sql_loops, 1, kSqlLoopsMax, " (0: one per core)"));
  }
  if (flags.shard_loops != 0) {
    RETURN_IF_ERROR(CheckFlagRange("--shard-loops", flags.shard_loops, 1, runtime::kHostsMax,
                                   " (0: one per two cores)"));
  }
  RETURN_IF_ERROR(CheckFlagRange("--write-buffer", flags.write_buffer, 1, kWriteBufferMax, " MB"));
  return CheckFlagRange("--open-files", flags.open_files, kOpenFilesMin, kOpenFilesMax, "");
}

int64_t NodeSizes::memory_mb() const {
  return int64_t{sql_memory_mb} + cache_mb + int64_t{2} * write_buffer_mb * shard_loops;
}

NodeSizes ChooseSizes(const MachineShare& machine, const SizeFlags& flags) {
  NodeSizes sizes;
  sizes.sql_loops = flags.sql_loops > 0 ? flags.sql_loops : machine.cores;
  // Each shard loop keeps about one more core busy with its sessions, its log and its store.
  const int loops = std::min(machine.cores / 2, machine.memory_mb / kMemoryPerLoopMb);
  sizes.shard_loops =
      flags.shard_loops > 0 ? flags.shard_loops : std::clamp(loops, 1, runtime::kHostsMax);
  // Statements get half of what the store and the log leave.
  sizes.sql_memory_mb =
      flags.sql_memory.value_or(std::clamp((machine.memory_mb - 256) / 2, kSqlMemoryMin, 1024));
  // The operating system caches the same blocks, compressed, in the memory that stays free.
  sizes.cache_mb = flags.cache.value_or(std::max(machine.memory_mb / 8, 1));
  // A larger memtable means fewer compactions, but a longer replay after a crash.
  const auto buffer = static_cast<unsigned>(std::clamp(machine.memory_mb / 1024, 16, 64));
  sizes.write_buffer_mb = flags.write_buffer.value_or(static_cast<int>(std::bit_floor(buffer)));
  // The caches never shrink, so they must leave the sessions some room below exhaustion.
  const size_t own_max =
      runtime::MemoryMarks::For(static_cast<size_t>(machine.memory_mb) << 20, 0).exhausted / 5 * 4;
  const int64_t room_mb = static_cast<int64_t>(own_max >> 20) - OwnMbWithoutCache(sizes);
  sizes.cache_mb = static_cast<int>(
      std::min<int64_t>(sizes.cache_mb, std::max<int64_t>({room_mb, machine.memory_mb / 8, 1})));
  // A table beyond a fifth of the descriptors keeps its index, but is opened again for each read.
  const int fitting = std::min(machine.descriptors / 5, machine.memory_mb / 16 * kOpenTablesPerMb);
  sizes.open_files = flags.open_files.value_or(std::clamp(fitting, 1000, kOpenFilesMax));
  return sizes;
}

std::vector<std::string> WarningsOfSizes(const MachineShare& machine, const SizeFlags& flags) {
  const NodeSizes sizes = ChooseSizes(machine, flags);
  std::vector<std::string> warnings;
  if (flags.cache > sizes.cache_mb) {
    warnings.push_back(absl::StrCat("--cache ", *flags.cache,
                                    " would leave the sessions no memory, so the cache gets only ",
                                    sizes.cache_mb, " MB."));
  }
  if (sizes.memory_mb() > machine.memory_mb) {
    warnings.push_back(absl::StrCat("--sql-memory, --cache and the write buffers may take ",
                                    sizes.memory_mb(), " MB, but the node has only ",
                                    machine.memory_mb, " MB, so it may get killed. Lower them."));
  }
  return warnings;
}

runtime::MemoryMarks ChooseMemoryMarks(const MachineShare& machine, const NodeSizes& sizes,
                                       size_t nodes) {
  const int64_t own_mb = OwnMbWithoutCache(sizes) + sizes.cache_mb;
  const auto bytes = [nodes](int64_t mb) { return (nodes * static_cast<size_t>(mb)) << 20; };
  return runtime::MemoryMarks::For(bytes(machine.memory_mb), bytes(own_mb));
}

}  // namespace server
