// ClusterViews: the views of schema isochron that are about nodes and shards.
//
// Per-node rows (node_views.h) are fetched from all nodes in parallel. A node that does not answer
// in time contributes none, and isochron.nodes shows it as down. The rows of the cluster-wide views
// come from shard_views.h.
//
// Place:       one per node, on its loop, below its SQL database. The constructor's arguments
//              outlive it.
#ifndef SERVER_CLUSTER_VIEWS_H_
#define SERVER_CLUSTER_VIEWS_H_

#include <string>
#include <vector>

#include "cluster/directory/shard_directory.h"
#include "runtime/world/network.h"
#include "server/node_views.h"
#include "server/shard_views.h"
#include "sql/engine/plan/system_view.h"

namespace isochron::server {
class ShowRequest;
}  // namespace isochron::server

namespace server {

class ClusterViews {
 public:
  using Rows = std::vector<sql::Row>;

  ClusterViews(runtime::World* world, cluster::ShardDirectory* directory,
               shardmaster::ShardMaster* master, NodeViews* own);
  // Stops serving, and cancels requests in progress.
  void Close() { answering_.clear(); }

  // The records of these views, for NodeBuiltins().
  static std::vector<sql::SystemViews> Records();

  // Needs no session. `catalog` only gives keys their names, so it may be outdated. Fails with
  // NOT_FOUND if the view is not one of these.
  runtime::Task<absl::StatusOr<Rows>> Read(const sql::Table* view, const sql::Catalog* catalog);
  // Like Read(), but it may leave out the rows that are not needed, and the nodes that have none.
  runtime::Task<absl::StatusOr<Rows>> ReadSome(const sql::Table* view, const sql::Catalog* catalog,
                                               NeededRows needed);
  const NodeViews& own() const { return own_; }

 private:
  // Returns the rows of a per-node view, with raw keys.
  runtime::Task<Rows> OfAllNodes(const sql::Table* view, NeededRows needed);
  // Returns an encoded ShowReply.
  runtime::Task<absl::StatusOr<std::string>> AnswerShow(isochron::server::ShowRequest request);

  runtime::World& world_;
  cluster::ShardDirectory& directory_;
  NodeViews& own_;
  ShardViews shard_views_;
  std::vector<runtime::Network::Registration> answering_;
};

}  // namespace server

#endif  // SERVER_CLUSTER_VIEWS_H_
