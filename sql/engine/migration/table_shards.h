// TableShards: the interface for creating a table's dedicated shards and setting their placement.
// The server implements it.
#ifndef SQL_ENGINE_MIGRATION_TABLE_SHARDS_H_
#define SQL_ENGINE_MIGRATION_TABLE_SHARDS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/define/placements/table_placement.h"
#include "storage/key_range.h"

namespace sql {

class TableShards {
 public:
  virtual ~TableShards() = default;

  // Creates one shard per range. The ranges must be adjacent, ascending and without rows. When this
  // returns, every node can find the new shards.
  virtual runtime::Task<absl::Status> Found(std::vector<storage::KeyRange> ranges) = 0;
  // Like Found() for one range, but it may be repeated: it completes the shard of an earlier call.
  virtual runtime::Task<absl::Status> FoundOnce(storage::KeyRange range) = 0;

  // Sets the desired placement of the table's shards, which they reach gradually. Fails with 22023
  // and a one-sentence reason if the cluster cannot satisfy it.
  virtual runtime::Task<absl::Status> Place(TableId table, TablePlacement placement) = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_MIGRATION_TABLE_SHARDS_H_
