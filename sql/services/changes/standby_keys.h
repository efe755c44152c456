// The keys that a standby gets from the cluster that it follows (SB-KEYS).
//
// These are all keys of tables, indexes, sequences and large objects, also of unfinished and
// dropped ones, and the system rows that say what those keys are.
#ifndef SQL_SERVICES_CHANGES_STANDBY_KEYS_H_
#define SQL_SERVICES_CHANGES_STANDBY_KEYS_H_

#include <optional>
#include <set>
#include <vector>

#include "absl/strings/string_view.h"
#include "sql/engine/catalog/key_space.h"
#include "storage/key_range.h"

namespace sql::changes {

// The plugin of a standby's slot, and the replication command for its first copy.
inline constexpr char kStandbyPlugin[] = "standby";
inline constexpr char kStandbyCopyCommand[] = "COPY_FOR_STANDBY";

// These two functions return the ranges that a standby gets. Each list is sorted and disjoint.
std::vector<storage::KeyRange> StandbySystemRanges();
// No shard covers the keys between the tables that have their own shards, so the caller names them.
std::vector<storage::KeyRange> StandbyDataRanges(const std::set<TableId>& with_own_shards);

// Returns true for a key in those ranges that belongs to its cluster alone, and is not sent.
bool IsLocalToCluster(absl::string_view key);
// Returns the table with its own shards that a key belongs to, or that a system row describes.
std::optional<TableId> OwnShardsTableOf(absl::string_view key);

}  // namespace sql::changes

#endif  // SQL_SERVICES_CHANGES_STANDBY_KEYS_H_
