#include "server/sharding/shards_of_tables.h"

#include <algorithm>
#include <string>
#include <utility>

#include "runtime/base/status_macros.h"
#include "server/sharding/table_wishes.h"
#include "shardmaster/kernel/by_hand.h"
#include "sql/engine/types/error.h"

namespace server {

namespace wire = ::isochron::server;

using runtime::Task;

namespace {

// Overwrites the settings given in `placement`, and returns the table's resulting settings.
wire::ShardWishes::Table ChangeTable(sql::TableId table, const sql::TablePlacement& placement,
                                     wire::ShardWishes* wishes) {
  auto* const tables = wishes->mutable_tables();
  auto found = std::find_if(tables->begin(), tables->end(),
                            [table](const auto& wish) { return wish.table() == table.value(); });
  wire::ShardWishes::Table* const wish = found == tables->end() ? tables->Add() : &*found;
  wish->set_table(table.value());
  if (placement.replicas) wish->set_replicas(*placement.replicas);
  if (placement.zones) {
    wish->clear_zones();
    for (const std::string& zone : *placement.zones) wish->add_zones(zone);
  }
  if (placement.leader_zone) wish->set_leader_zone(*placement.leader_zone);
  if (placement.min_shard_size) wish->set_min_shard_size(*placement.min_shard_size);
  if (placement.max_shard_size) wish->set_max_shard_size(*placement.max_shard_size);
  return *wish;
}

}  // namespace

Task<absl::Status> ShardsOfTables::Found(std::vector<storage::KeyRange> ranges) {
  return new_shards_.Found(std::move(ranges));
}

Task<absl::Status> ShardsOfTables::FoundOnce(storage::KeyRange range) {
  return new_shards_.FoundOnce(std::move(range));
}

Task<absl::Status> ShardsOfTables::Place(sql::TableId table, sql::TablePlacement placement) {
  CO_ASSIGN_OR_RETURN(const shardmaster::Picture picture, co_await master_.TakeWholePicture());
  co_return co_await master_.rows().ChangeWishes([&](wire::ShardWishes* wishes) -> absl::Status {
    const wire::ShardWishes::Table wish = ChangeTable(table, placement, wishes);
    absl::Status possible = shardmaster::CheckRules(picture, RulesOfTable(wish, picture.rules));
    if (possible.ok()) return possible;
    return sql::SqlError(sql::sqlstate::kInvalidParameter, possible.message());
  });
}

}  // namespace server
