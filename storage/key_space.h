// The layout of a cluster's key space, as far as all floors must agree on it.
//
// A key starts with an id of 4 bytes, big-endian:
//   00000000 kind ...       system rows
//   id ...                  the users' data; SQL gives each table an id
//
// The ids are divided into kParts parts. A new cluster's shards begin at the starts of parts, so
// data whose ids lie in different parts uses them without a split.
//
// Format: docs/formats.md, "Rows".
#ifndef STORAGE_KEY_SPACE_H_
#define STORAGE_KEY_SPACE_H_

#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "storage/key_range.h"

namespace storage {

// Ids fit in 31 bits, because SQL's clients see them as OIDs and some treat OIDs as signed.
inline constexpr uint32_t kParts = 128;
inline constexpr uint32_t kIdsPerPart = uint32_t{1} << 24;
// Within each part, no data has a lower id.
inline constexpr uint32_t kFirstIdInPart = 16384;
// The last part is for data with dedicated shards (shardmaster/new_shards.h). No other shard covers
// its keys, so creating such a shard takes no range from an existing one.
inline constexpr uint32_t kOwnShardsPart = kParts - 1;
inline constexpr uint64_t kOwnShardsId = uint64_t{kOwnShardsPart} * kIdsPerPart;

// Returns the first key with this id, and the range of all its keys.
Key IdPrefix(uint64_t id);
KeyRange IdRange(uint64_t id);
// Returns the id with which a key starts: 0 for a system row.
uint64_t IdOfKey(absl::string_view key);

// The kinds of system rows of all floors. They are listed together so that no number is used twice.
enum class SystemRows : uint8_t {
  kCatalogVersion = 1,   // A single row with the catalog's version.
  kTables = 2,           // One row per catalog object.
  kTableIds = 3,         // One row per part: the last table id assigned.
  kRemovals = 4,         // Dropped indexes whose entries are still to be deleted.
  kClaims = 5,           // One row per claim on a pending schema change: its lease.
  kRoles = 6,            // One row per role, until the takeover (docs/formats.md).
  kComments = 8,         // One row per comment, until the takeover.
  kAdvisoryLocks = 10,   // The holders of advisory locks.
  kAdvisoryLeases = 11,  // The leases that keep advisory locks alive.
  kCatalogChanges = 12,  // The objects that each catalog version changed.
  kNotifications = 13,   // The recent messages of NOTIFY.
  kSchemaLeases = 14,    // The ends of the nodes' schema leases.
  kHomes = 65,           // One row: the tables that have all their voters in one region.
  kStatistics = 15,      // The statistics of tables, for the planner.
  kSlots = 40,           // One row per replication slot.
  kLearnedLocks = 45,    // One row: the kinds of SELECT that lock for update.
  kIdLedgers = 46,       // For each database that tracks them: its open transaction ids.
  kSubscriptions = 55,   // The position and the tables of each subscription.
  kShards = 16,          // The shard directory.
  kNodes = 17,           // One row per node.
  kShardWishes = 18,     // One row: the operators' requests to the shard master.
  kOperations = 19,      // The shard master's recent operations, keyed by number.
  kHolds = 20,           // One row per hold on history, keyed by name.
  kLastJobId = 21,       // A single row.
  kJobSchedules = 22,    // One row per schedule, keyed by name.
  kJobs = 23,            // One row per unfinished job.
  kJobCheckpoints = 24,  // At most one row per unfinished job.
  kEndedJobs = 25,       // The most recent jobs that have ended.
  kBackups = 30,         // One row per finished backup.
  kRestores = 31,        // The fences of running restores, and the objects that they load.
  kLiveness = 50,        // One row per recent incarnation of a node: its last renewal.
  kStandby = 70,         // What a standby cluster knows of the cluster that it follows.
  // The audit trail can be large. It comes last, so that a split within it parts no other rows.
  kNewAuditRecords = 240,  // The records of changes that are not yet in a node's file.
  kAuditRecords = 241,     // All other records, by time.
  // A sentinel row. A scan of the operations ends only when the store finds the next live row.
  // Without the sentinel, LevelDB might have to skip the deleted keys of a whole shard that has
  // left the node.
  kLast = 255,
};

// Returns the key prefix of all rows of a kind. For kCatalogVersion, this is the whole key.
Key SystemPrefix(SystemRows rows);
// Returns the key of the system row with this kind and number.
Key SystemKey(SystemRows rows, uint64_t number);
// Returns the range of all system rows.
KeyRange SystemRange();

// FoundingRanges() returns the ranges of a cluster's initial shards, which cover all keys below
// kOwnShardsPart. The first holds the system rows. CHECKs that `shards` is from 1 to
// kFoundingShardsMax.
inline constexpr int kFoundingShardsMax = kOwnShardsPart;
std::vector<KeyRange> FoundingRanges(int shards);

}  // namespace storage

#endif  // STORAGE_KEY_SPACE_H_
