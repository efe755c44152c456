// ClusterViews: the views and functions of schema isochron that are about nodes and shards.
//
// Per-node rows are fetched from all nodes in parallel. A node that does not answer in time
// contributes none, and isochron.nodes shows it as down. Cluster-wide shard views are in
// shard_views.h, and the functions in shardmaster/functions.h.
//
// Place:       one per node, on its loop, below its SQL database. The constructor's arguments
//              outlive it.
#ifndef SERVER_CLUSTER_VIEWS_H_
#define SERVER_CLUSTER_VIEWS_H_

#include <string>
#include <utility>
#include <vector>

#include "cluster/shard_directory.h"
#include "runtime/network.h"
#include "server/experiments/faults.h"
#include "server/node_views.h"
#include "server/shard_views.h"
#include "shardmaster/functions.h"
#include "sql/exec/execute.h"

namespace isochron::server {
class ShowReply;
class ShowRequest;
}  // namespace isochron::server

namespace server {

class ClusterViews final : public sql::SystemViews {
 public:
  ClusterViews(runtime::World* world, cluster::ShardDirectory* directory, txn::Gateway* gateway,
               shardmaster::ShardMaster* master, NodeViews* own, Faults* faults);
  // Stops serving, and cancels requests in progress.
  void Close() { answering_.clear(); }

  runtime::Task<absl::StatusOr<std::vector<sql::Row>>> Read(
      const sql::Table* view, const sql::SessionFacts* session) override;
  // Reads a view without a session. `catalog` only gives keys their names, so it may be outdated.
  runtime::Task<absl::StatusOr<std::vector<sql::Row>>> ReadView(const sql::Table* view,
                                                                const sql::Catalog* catalog);
  // Runs isochron.finalize(), or a function of experiments/faults.h or shardmaster/functions.h.
  runtime::Task<absl::StatusOr<std::vector<sql::Row>>> Call(
      std::string function, sql::Row arguments, const sql::SessionFacts* session) override;
  runtime::Task<absl::StatusOr<std::vector<sql::Row>>> CallFunction(std::string function,
                                                                    sql::Row arguments,
                                                                    const sql::Catalog* catalog);

 private:
  using Rows = std::vector<sql::Row>;

  runtime::Task<absl::StatusOr<Rows>> OfAllNodes(const sql::Table* view);
  runtime::Task<absl::StatusOr<Rows>> OfNode(runtime::NodeId node, const sql::Table* view);

  runtime::Task<absl::StatusOr<isochron::server::ShowReply>> AnswerShow(
      isochron::server::ShowRequest request);

  runtime::World& world_;
  cluster::ShardDirectory& directory_;
  txn::Gateway& gateway_;
  NodeViews& own_;
  ShardViews shard_views_;
  shardmaster::ShardFunctions shard_functions_;
  Faults& faults_;
  std::vector<runtime::Network::Registration> answering_;
};

}  // namespace server

#endif  // SERVER_CLUSTER_VIEWS_H_
