// The keys of tables and indexes, within the key space of storage/key_space.h.
//
// The key of an index entry starts with the ids of its table and its index. The primary index's
// entries are the table's rows. An index id takes 1 byte if it is below 128, and otherwise 4 bytes
// with the top bit set.
//
// Table ids spread the databases over the shards: a new table takes the next id of its database's
// part (table_ids.h).
#ifndef SQL_ENGINE_CATALOG_KEY_SPACE_H_
#define SQL_ENGINE_CATALOG_KEY_SPACE_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "sql/engine/catalog/objects/table.h"
#include "storage/key_range.h"
#include "storage/key_space.h"

namespace sql {

using storage::FoundingRanges;
using storage::kFoundingShardsMax;
using storage::kIdsPerPart;
using storage::kOwnShardsPart;
using storage::kParts;
using storage::SystemKey;
using storage::SystemPrefix;
using storage::SystemRows;

// The first table id within each part. As in PostgreSQL, clients take lower OIDs for system
// objects.
inline constexpr uint32_t kFirstTableId = storage::kFirstIdInPart;
// Whether the table has dedicated shards (sql/engine/migration/table_shards.h).
inline constexpr bool HasOwnShards(TableId id) {
  return id.value() / kIdsPerPart == kOwnShardsPart;
}
// Within a part, the numbers from here on are the OIDs of indexes and constraints (oids.h).
inline constexpr uint32_t kTableIdsEnd = kIdsPerPart / 2;

// Returns the key prefix of an index. The keys of an interleaved table's primary index start with
// its parent's key instead.
storage::Key IndexPrefix(TableId table, IndexId index);
// Returns the key range of a non-interleaved table, including the rows interleaved in it.
storage::KeyRange TableRange(TableId table);
// Returns the id with which a key starts: 0 for a system row, and the root for an interleaved row.
TableId TableOfKey(absl::string_view key);
// Returns the prefix of the marks for shared locks on a row, which sort like the rows
// (sql/engine/frame/transaction/lock_marks.h). `key` may also be a prefix of rows.
storage::Key SharedMarksOf(absl::string_view key);
// Returns the key prefix of a sequence's counters. `home` is SequenceDefinition::home.
storage::Key CounterPrefix(TableId sequence, std::optional<TableId> home);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_KEY_SPACE_H_
