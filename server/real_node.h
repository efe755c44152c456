// RealNode: a node on this machine: its World, its Node, and where clients reach it.
//
//   ASSIGN_OR_RETURN(std::unique_ptr<RealNode> node, RealNode::Create(options));
//   RETURN_IF_ERROR(node->Open({}));
//   ...
//   node->Close(Node::Leaving::kHandsOver);
//
// Create() finds out who the node is: what its data directory says; or else it joins a cluster, or founds
// one. What people got wrong is one sentence, and leaves nothing behind.
//
// Concurrency: made, used and ended by a thread that runs no loop. A process may have several.
#ifndef SERVER_REAL_NODE_H_
#define SERVER_REAL_NODE_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/real/client_listener.h"
#include "runtime/real/real_world.h"
#include "runtime/real/tls_options.h"
#include "runtime/task_scope.h"
#include "server/admission.h"
#include "server/connection_budget.h"
#include "server/node.h"
#include "sql/wire/access_rules.h"

namespace server {

// Where nodes, SQL clients and browsers find a node unless it is told otherwise. PostgreSQL's own port, 5432,
// is often taken.
inline constexpr int kNodePort = 6433;
inline constexpr int kSqlPort = 5433;
inline constexpr int kHttpPort = 8433;

struct RealNodeOptions {
  std::string data = "isochron-data";
  // Where other nodes reach it; port 0 takes a free one.
  std::string listen = "127.0.0.1:6433";
  // What they are told; empty: where it listens.
  std::string advertise;
  std::string zone;
  // Where SQL clients and browsers find it; port 0 takes a free one. Empty: nowhere.
  std::string sql_listen = "127.0.0.1:5433";
  std::string http_listen = "127.0.0.1:8433";
  // Nodes of the cluster to join, if the data directory is new. Empty: it founds one.
  std::vector<std::string> join;

  // The half width of the host's clock, which is declared to be right; none: chronyd is asked.
  std::optional<runtime::Duration> fixed_epsilon;
  std::string chrony;  // Its socket, or address and port; empty: the usual ones.

  real::TlsOptions tls;
  // Read instead of tls.join_secrets: one secret per line.
  std::string join_secret_file;
  // Whom SQL clients are let in as, and how.
  sql::wire::AccessRules access;
  // As in ClientServerOptions. Empty: the default of the cluster's edition.
  std::vector<std::string> database_names;
  int max_connections = 1000;
  // They share the process's file descriptors.
  size_t nodes_in_process = 1;
  // Of a cluster that is founded.
  int shards = 6;
  int replicas = 3;
  // How fast copies of shards come here, in megabytes a second; 0: as fast as they can.
  int copy_rate = 60;
  // Whether clocks may be made worse, for commit-wait to be seen.
  bool experiments = false;
  // Asked now and then while the node waits for its clock: whether to give up.
  std::function<bool()> stopped = [] { return false; };
  // Where the log goes; empty: to standard error.
  std::string log_file;
};

// A world that is no node of any cluster, for what comes before there is one.
absl::StatusOr<std::unique_ptr<real::RealWorld>> MakeNobody(const real::TlsOptions& tls);

class RealNode {
 public:
  // Listens to other nodes.
  static absl::StatusOr<std::unique_ptr<RealNode>> Create(RealNodeOptions options);
  ~RealNode();  // Closes it.
  RealNode(const RealNode&) = delete;
  RealNode& operator=(const RealNode&) = delete;

  // `news`: what is known of other nodes besides what the data directory says.
  absl::Status Open(const cluster::Directory& news);
  // Until all shards answer.
  absl::Status WaitUntilServing(runtime::Duration timeout);
  // Until options.stopped says so. FAILED_PRECONDITION: the others have removed this node.
  absl::Status WaitUntilStopped();
  void Close(Node::Leaving leaving);

  real::RealWorld& world() { return *world_; }
  // Null while it is not open. Of the node's loop.
  Node* node() { return node_.get(); }
  // Its time source and the state of its clock, in words.
  std::string DescribeTime();
  // As others are told.
  const cluster::NodeRecord& self() const { return self_; }
  const Admission& admission() const { return admission_; }
  // What the operator should know about this configuration. It is in the log too.
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  RealNode(RealNodeOptions options, std::unique_ptr<real::RealWorld> world,
           cluster::NodeRecord self, Admission admission, ConnectionBudget budget);
  void Warn();
  absl::Status Listen();
  static runtime::Task<absl::Status> OpenNode(RealNode* node, cluster::Directory news);
  static runtime::Task<void> CloseNode(RealNode* node, Node::Leaving leaving);
  std::unique_ptr<truetime::TimeSource> MakeSource();

  const RealNodeOptions options_;
  const std::unique_ptr<real::RealWorld> world_;
  cluster::NodeRecord self_;
  const Admission admission_;
  const ConnectionBudget budget_;
  std::vector<std::string> warnings_;
  std::unique_ptr<real::ClientListener> sql_;
  std::unique_ptr<real::ClientListener> http_;
  std::unique_ptr<Node> node_;
  std::unique_ptr<runtime::TaskScope> certificate_watch_;  // While it is open with certificates.
};

}  // namespace server

#endif  // SERVER_REAL_NODE_H_
