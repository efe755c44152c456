// SessionCalls: reads the statement figures and the usage counts of all nodes, and signals a
// session on any node.
//
// Below level 2 it reaches only its own node.
//
// Place:       one per node, on loop 0. The constructor's arguments outlive it.
#ifndef SERVER_MONITOR_SESSION_CALLS_H_
#define SERVER_MONITOR_SESSION_CALLS_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cluster/directory/shard_directory.h"
#include "runtime/tasks/task.h"
#include "runtime/world/network.h"
#include "runtime/world/world.h"
#include "server/monitor/monitor.pb.h"
#include "sql/engine/session/database.h"

namespace server {

class SessionCalls {
 public:
  using StatementsRequest = isochron::server::StatementsRequest;
  using StatementsReply = isochron::server::StatementsReply;
  using SignalRequest = isochron::server::SignalRequest;
  using SignalReply = isochron::server::SignalReply;
  using Replies = std::map<runtime::NodeId, absl::StatusOr<StatementsReply>>;

  SessionCalls(runtime::World* world, cluster::ShardDirectory* directory)
      : world_(*world), directory_(*directory) {}

  // `databases` are those of the session loops. They must stay open until Close().
  void Start(std::vector<sql::Database*> databases);
  void Close() { answering_.clear(); }

  runtime::Task<Replies> AskForStatements(StatementsRequest request);
  runtime::Task<absl::StatusOr<SignalReply>> Signal(runtime::NodeId node, SignalRequest request);
  // See sql::ClusterServices. The pointers must outlive the call.
  runtime::Task<std::vector<std::string>> AskOthersForUsage(const sql::UsageRequest* request,
                                                            sql::UsageReport* sum);

 private:
  absl::Status CheckReach(runtime::NodeId node) const;
  runtime::Task<absl::StatusOr<StatementsReply>> AskNode(runtime::NodeId node,
                                                         StatementsRequest request);
  // Returns an encoded StatementsReply.
  runtime::Task<absl::StatusOr<std::string>> AnswerStatements(StatementsRequest request);
  runtime::Task<absl::StatusOr<SignalReply>> AnswerSignal(SignalRequest request);

  runtime::World& world_;
  cluster::ShardDirectory& directory_;
  std::vector<sql::Database*> databases_;
  runtime::Timestamp counted_since_ = runtime::Timestamp::Min();
  std::vector<runtime::Network::Registration> answering_;
};

// Adds up the figures of equal statements. The newest call supplies the plan and the timeline.
isochron::server::StatementsReply SumOfStatements(
    std::vector<isochron::server::StatementsReply> parts);

}  // namespace server

#endif  // SERVER_MONITOR_SESSION_CALLS_H_
