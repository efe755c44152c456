// The key space of SQL: whose keys are where.
//
//   00000000 kind ...       the system's own rows
//   table index ...         the entries of an index: those of the primary one are the rows
//
// A table's id is 4 bytes, big-endian. An index's is one byte, or from 128 on 4 with the top bit set.
//
// Tables are spread over the shards by their ids: these are cut into kParts parts, and a new table takes
// the next id of a part whose shard has few tables. So a cluster that begins with several shards uses all of
// them, and no shard has to be split for that.
#ifndef SQL_CATALOG_KEY_SPACE_H_
#define SQL_CATALOG_KEY_SPACE_H_

#include <cstdint>
#include <vector>

#include "sql/catalog/table.h"
#include "storage/key_range.h"

namespace sql {

// Ids fit in 31 bits: clients know them as oids, and some take these for signed.
inline constexpr uint32_t kParts = 128;
inline constexpr uint32_t kIdsPerPart = uint32_t{1} << 24;
// In each part. PostgreSQL's, too: clients take what is below for the system's.
inline constexpr uint32_t kFirstTableId = 16384;
// The last part has the tables with shards of their own (sql/schema/table_shards.h). No other shard has its
// keys, so nothing has to be taken from one.
inline constexpr uint32_t kOwnShardsPart = kParts - 1;
// From here on a part's numbers are the oids of what belongs to tables (oids.h).
inline constexpr uint32_t kTableIdsEnd = kIdsPerPart / 2;

enum class SystemRows : uint8_t {
  kCatalogVersion = 1,  // One row.
  kTables = 2,          // By table.
  kTableIds = 3,        // By part: the last id that was given.
  kRemovals = 4,        // What is to be removed of the store.
  kClaims = 5,          // By claim: until when somebody is certainly at a pending change.
  kRoles = 6,           // By name.
  kComments = 8,        // By object (comments.h).
  kShards = 16,         // The shard directory.
  kNodes = 17,          // By node.
  kShardWishes = 18,    // One row: what people want of the shard master.
  kOperations = 19,     // By number: what it did lately.
  // One row, which says nothing. To find the end of the operations a node's store looks for the next row that it has. Without
  // this one that may lie behind a whole shard that was on the node and has gone, and LevelDB goes through all that was
  // deleted.
  kLast = 255,
};

// With this begin the keys of all rows of a kind; of kCatalogVersion it is the key.
storage::Key SystemPrefix(SystemRows rows);
// The row of that kind with this number.
storage::Key SystemKey(SystemRows rows, uint64_t number);

// With this begin the keys of an index. `table` is not interleaved, or the index is not its primary one.
storage::Key IndexPrefix(TableId table, IndexId index);
// All keys of a table that is not interleaved; rows that are interleaved in it are among them.
storage::KeyRange TableRange(TableId table);

// The ranges of the shards that a cluster begins with, which together are all keys below kOwnShardsPart.
// CHECKs that there are 1 to kFoundingShardsMax. The first has the system's rows.
inline constexpr int kFoundingShardsMax = kOwnShardsPart;
std::vector<storage::KeyRange> FoundingRanges(int shards);

}  // namespace sql

#endif  // SQL_CATALOG_KEY_SPACE_H_
