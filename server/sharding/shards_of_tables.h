// ShardsOfTables: lets a schema change create a table's dedicated shards, and stores the table's
// placement settings in the shard master's row. table_wishes.h turns them into wishes.
//
// Place:       one per node, on its loop. The constructor's arguments outlive it.
#ifndef SERVER_SHARDING_SHARDS_OF_TABLES_H_
#define SERVER_SHARDING_SHARDS_OF_TABLES_H_

#include <vector>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "shardmaster/master.h"
#include "shardmaster/new_shards.h"
#include "sql/engine/migration/table_shards.h"

namespace server {

class ShardsOfTables final : public sql::TableShards {
 public:
  ShardsOfTables(shardmaster::ShardMaster* master, shardmaster::NewShards* new_shards)
      : master_(*master), new_shards_(*new_shards) {}

  runtime::Task<absl::Status> Found(std::vector<storage::KeyRange> ranges) override;
  runtime::Task<absl::Status> FoundOnce(storage::KeyRange range) override;
  runtime::Task<absl::Status> Place(sql::TableId table, sql::TablePlacement placement) override;

 private:
  shardmaster::ShardMaster& master_;
  shardmaster::NewShards& new_shards_;
};

}  // namespace server

#endif  // SERVER_SHARDING_SHARDS_OF_TABLES_H_
