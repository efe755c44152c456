// NodeServices: the parts of a node that the views and functions of schema isochron use.
//
// Place:       one per node. The sessions of all loops reach it, and must use its parts on `home`.
#ifndef SERVER_NODE_SERVICES_H_
#define SERVER_NODE_SERVICES_H_

#include <string>
#include <vector>

#include "runtime/tasks/executor.h"
#include "runtime/tasks/run_on.h"
#include "server/cluster_views.h"
#include "server/debug/node_reports.h"
#include "server/experiments/faults.h"
#include "server/monitor/monitor.h"
#include "server/monitor/session_calls.h"
#include "server/node_builtins.h"
#include "server/sharding/shard_functions.h"
#include "sql/engine/frame/shared/database_options.h"

namespace server {

struct NodeServices final : sql::ClusterServices {
  // The arguments outlive it.
  NodeServices(runtime::World* own_world, cluster::ShardDirectory* own_directory,
               txn::Gateway* own_gateway, shardmaster::ShardMaster* master, NodeViews* own_views,
               Faults* own_faults)
      : world(*own_world),
        directory(*own_directory),
        gateway(*own_gateway),
        faults(*own_faults),
        views(own_world, own_directory, master, own_views),
        monitor(own_world, own_directory, master, &views),
        sessions(own_world, own_directory),
        reports(own_world, own_directory),
        shards(master) {}

  // `frame` runs on a node, as every caller of NodeBuiltins() does.
  static NodeServices& Of(const sql::Frame& frame);
  const sql::Builtins& builtins() const override { return NodeBuiltins(); }
  runtime::Task<std::vector<std::string>> Crossings(std::vector<txn::TimelineStep> steps) override;
  runtime::Task<std::vector<std::string>> AskOthersForUsage(const sql::UsageRequest* request,
                                                            sql::UsageReport* sum) override {
    return runtime::RunOn(home, sessions.AskOthersForUsage(request, sum));
  }

  runtime::Executor* const home = &runtime::Executor::Current();
  runtime::World& world;
  cluster::ShardDirectory& directory;
  txn::Gateway& gateway;
  Faults& faults;
  ClusterViews views;
  Monitor monitor;
  SessionCalls sessions;
  NodeReports reports;
  ShardFunctions shards;
};

}  // namespace server

#endif  // SERVER_NODE_SERVICES_H_
