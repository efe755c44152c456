// SessionLoops: the gateways and Databases of the loops that run a node's SQL sessions.
//
// The session loops follow the shard loops. Each has its own gateway, shard map and caches, and
// reaches the shards and the cluster's services by message. In a world without session loops,
// sessions use the primary Database.
//
// Place:       part of the Front, on loop 0. Everything in its base outlives it.
#ifndef SERVER_SESSION_LOOPS_H_
#define SERVER_SESSION_LOOPS_H_

#include <cstddef>
#include <memory>
#include <vector>

#include "cluster/directory/shard_directory.h"
#include "cluster/loops/shard_loops.h"
#include "cluster/loops/shard_map_copy.h"
#include "runtime/tasks/task.h"
#include "sql/engine/session/database.h"
#include "txn/gateway/gateway.h"

namespace server {

struct SessionLoopsBase {
  runtime::World* world;
  truetime::TrueTime* truetime;
  cluster::ShardDirectory* directory;
  cluster::ShardLoops* shards;
  sql::ClusterServices* services;
  sql::Database* primary;  // The session loops copy its options and its services.
  txn::GatewayOptions gateway;
};

class SessionLoops {
 public:
  explicit SessionLoops(const SessionLoopsBase& base);
  ~SessionLoops();

  runtime::Task<void> Open();
  // All sessions must have ended.
  runtime::Task<void> Close();

  // The Databases for sessions. Use each on its own loop. Empty unless this object is open.
  const std::vector<sql::Database*>& databases() const { return databases_; }

 private:
  class Services;
  struct Loop;

  // These run on the session loop.
  runtime::Task<sql::Database*> OpenLoop(size_t index, cluster::ShardMapVersions::VersionPtr map);
  runtime::Task<bool> CloseLoop(size_t index);

  const SessionLoopsBase base_;
  txn::ShardServer* const first_server_ = &base_.shards->first().shards();
  cluster::ShardMapVersions maps_;
  const std::unique_ptr<Services> services_;
  std::vector<std::unique_ptr<Loop>> loops_;  // Indexed by loop; null for the shard loops.
  std::vector<sql::Database*> databases_;
};

}  // namespace server

#endif  // SERVER_SESSION_LOOPS_H_
