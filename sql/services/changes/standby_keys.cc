#include "sql/services/changes/standby_keys.h"

#include <cstddef>
#include <cstdint>

#include "absl/strings/match.h"
#include "sql/engine/catalog/stripes.h"
#include "storage/key_encoding.h"

namespace sql::changes {

std::vector<storage::KeyRange> StandbySystemRanges() {
  std::vector<storage::KeyRange> ranges;
  for (const SystemRows kind :
       {SystemRows::kTables, SystemRows::kTableIds, SystemRows::kRemovals, SystemRows::kStatistics,
        SystemRows::kRestores, SystemRows::kSubscriptions}) {
    ranges.push_back(storage::PrefixRange(SystemPrefix(kind)));
  }
  return ranges;
}

std::vector<storage::KeyRange> StandbyDataRanges(const std::set<TableId>& with_own_shards) {
  std::vector<storage::KeyRange> ranges = {
      {TableRange(TableId(1)).start, FoundingRanges(1).front().end}};
  for (const TableId table : with_own_shards) ranges.push_back(TableRange(table));
  return ranges;
}

// The anchor of a region holds a lease on the catalog of its own cluster (homes.h).
bool IsLocalToCluster(absl::string_view key) {
  if (IsInStripe(key)) return true;
  const TableId table = TableOfKey(key);
  return table != TableId(0) && absl::StartsWith(key, IndexPrefix(table, IndexId(0)) + "!");
}

std::optional<TableId> OwnShardsTableOf(absl::string_view key) {
  constexpr size_t kIdBytes = 4;
  const size_t kind_end = SystemPrefix(SystemRows::kTables).size();
  const auto has_kind = [key](SystemRows kind) {
    return absl::StartsWith(key, SystemPrefix(kind));
  };
  size_t position = 0;
  if (has_kind(SystemRows::kTables)) {
    // The ids of roles have more than 32 bits.
    if (TableOfKey(key.substr(kind_end)) != TableId(0)) return std::nullopt;
    position = kind_end + kIdBytes;
  } else if (has_kind(SystemRows::kRemovals)) {
    position = kind_end;
  } else if (has_kind(SystemRows::kRestores)) {
    position = kind_end + sizeof(uint64_t);
  }
  if (key.size() < position + kIdBytes) return std::nullopt;
  const TableId table = TableOfKey(key.substr(position));
  return HasOwnShards(table) ? std::optional(table) : std::nullopt;
}

}  // namespace sql::changes
