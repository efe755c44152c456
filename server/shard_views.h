// ShardViews: the views of schema isochron that show the members, where shards are placed, and what
// the shard master does and why. Their records are in cluster_views.cc.
//
// Place:       one per node, on its loop. The constructor's arguments outlive it.
#ifndef SERVER_SHARD_VIEWS_H_
#define SERVER_SHARD_VIEWS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cluster/directory/shard_directory.h"
#include "runtime/tasks/task.h"
#include "shardmaster/master.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/types/datum.h"

namespace server {

class ShardViews {
 public:
  ShardViews(runtime::World* world, cluster::ShardDirectory* directory,
             shardmaster::ShardMaster* master)
      : world_(*world), directory_(*directory), master_(*master) {}

  using Rows = std::vector<sql::Row>;

  runtime::Task<absl::StatusOr<Rows>> Nodes(const sql::Catalog* catalog);
  runtime::Task<absl::StatusOr<Rows>> ClusterLevel(const sql::Catalog* catalog);
  runtime::Task<absl::StatusOr<Rows>> Shards(const sql::Catalog* catalog);
  runtime::Task<absl::StatusOr<Rows>> Ranges(const sql::Catalog* catalog);
  runtime::Task<absl::StatusOr<Rows>> ShardOrigins(const sql::Catalog* catalog);
  runtime::Task<absl::StatusOr<Rows>> Placements(const sql::Catalog* catalog);
  runtime::Task<absl::StatusOr<Rows>> NamedPlacements(const sql::Catalog* catalog);
  runtime::Task<absl::StatusOr<Rows>> Operations(const sql::Catalog* catalog);

 private:
  // Fetches the active shard master's status. Returns an empty reply if no master answers.
  runtime::Task<isochron::server::HealthReply> AskMaster(const shardmaster::Picture* picture);

  runtime::World& world_;
  cluster::ShardDirectory& directory_;
  shardmaster::ShardMaster& master_;
};

}  // namespace server

#endif  // SERVER_SHARD_VIEWS_H_
