// The layout of the SQL key space.
//
// Keys have two forms:
//   00000000 kind ...       system rows
//   table index ...         index entries; the primary index's entries are the table's rows
//
// A table id takes 4 bytes, big-endian. An index id takes 1 byte if it is below 128, and otherwise
// 4 bytes with the top bit set.
//
// Table ids spread the databases over the shards. The id space is divided into kParts parts, and a
// new table takes the next id of its database's part (table_ids.h). A cluster that starts with
// several shards therefore uses them without a split.
#ifndef SQL_CATALOG_KEY_SPACE_H_
#define SQL_CATALOG_KEY_SPACE_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "sql/catalog/table.h"
#include "storage/key_range.h"

namespace sql {

// Ids fit in 31 bits, because clients see them as OIDs and some treat OIDs as signed.
inline constexpr uint32_t kParts = 128;
inline constexpr uint32_t kIdsPerPart = uint32_t{1} << 24;
// The first table id within each part. As in PostgreSQL, clients take lower OIDs for system
// objects.
inline constexpr uint32_t kFirstTableId = 16384;
// The last part is for tables with dedicated shards (sql/migration/table_shards.h). No other shard
// covers its keys, so creating such a table takes no range from an existing shard.
inline constexpr uint32_t kOwnShardsPart = kParts - 1;
inline constexpr bool HasOwnShards(TableId id) {
  return id.value() / kIdsPerPart == kOwnShardsPart;
}
// Within a part, the numbers from here on are the OIDs of indexes and constraints (oids.h).
inline constexpr uint32_t kTableIdsEnd = kIdsPerPart / 2;

enum class SystemRows : uint8_t {
  kCatalogVersion = 1,   // A single row with the catalog's version.
  kTables = 2,           // One row per catalog object.
  kTableIds = 3,         // One row per part: the last table id assigned.
  kRemovals = 4,         // Dropped indexes whose entries are still to be deleted.
  kClaims = 5,           // One row per claim on a pending schema change: its lease.
  kRoles = 6,            // One row per role, until the takeover (legacy_rows.h).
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
storage::Key SystemPrefix(SystemRows rows);
// Returns the key of the system row with this kind and number.
storage::Key SystemKey(SystemRows rows, uint64_t number);

// Returns the key prefix of an index. The keys of an interleaved table's primary index start with
// its parent's key instead.
storage::Key IndexPrefix(TableId table, IndexId index);
// Returns the key range of a non-interleaved table, including the rows interleaved in it.
storage::KeyRange TableRange(TableId table);
// Returns the id with which a key starts: 0 for a system row, and the root for an interleaved row.
TableId TableOfKey(absl::string_view key);
// Returns the key prefix of a sequence's counters. `home` is SequenceDefinition::home.
storage::Key CounterPrefix(TableId sequence, std::optional<TableId> home);

// FoundingRanges() returns the ranges of a cluster's initial shards, which cover all keys below
// kOwnShardsPart. The first holds the system rows. CHECKs that `shards` is from 1 to
// kFoundingShardsMax.
inline constexpr int kFoundingShardsMax = kOwnShardsPart;
std::vector<storage::KeyRange> FoundingRanges(int shards);

}  // namespace sql

#endif  // SQL_CATALOG_KEY_SPACE_H_
