// Derives the shard master's wishes for key ranges (shardmaster/range_wishes.h) from the tables.
//
//   the catalog's indexes                       the keys in use
//   named placements, WITH (replicas = ...)     places
//   WITH (local_reads)                          ranges that are kept apart
//   WITH (split_at = ...)                       cuts
//   WITH (buckets = ...)                        cuts that are due
//   a row and the rows interleaved in it        a family
#ifndef SERVER_SHARDING_TABLE_WISHES_H_
#define SERVER_SHARDING_TABLE_WISHES_H_

#include <memory>

#include "absl/status/statusor.h"
#include "cluster/master.pb.h"
#include "runtime/tasks/task.h"
#include "shardmaster/range_wishes.h"
#include "sql/engine/catalog/catalog.h"

namespace server {

// Returns the default rules `all`, overridden by the table's settings.
shardmaster::Rules RulesOfTable(const isochron::server::ShardWishes::Table& wish,
                                shardmaster::Rules all);

// `reading` has not started, and returns the latest catalog. The other arguments are those of a
// shardmaster::WishSource.
runtime::Task<absl::StatusOr<shardmaster::RangeWishes>> ReadTableWishes(
    runtime::Task<absl::StatusOr<std::shared_ptr<const sql::Catalog>>> reading,
    const isochron::server::ShardWishes* stored, shardmaster::Rules defaults);

}  // namespace server

#endif  // SERVER_SHARDING_TABLE_WISHES_H_
