// RealNode: a node on a real machine: its World, its Node and its client listeners.
//
//   ASSIGN_OR_RETURN(std::unique_ptr<RealNode> node, RealNode::Create(options));
//   RETURN_IF_ERROR(node->Open({}));
//   ...
//   node->Close(Node::Leaving::kHandsOver);
//
// Create() reads the node's identity from its data directory, or else joins or founds a cluster. A
// configuration mistake yields a one-sentence error and leaves no files behind. A node that
// turns out to have founded its cluster by accident stays up, but only says so (probation.h).
//
// Concurrency: created, used and destroyed by a thread that runs no loop. A process may have
//              several.
#ifndef SERVER_REAL_NODE_H_
#define SERVER_REAL_NODE_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/real/files/host_scratch.h"
#include "runtime/real/real_world.h"
#include "runtime/real/sockets/client_listener.h"
#include "runtime/real/threads/cores.h"
#include "runtime/real/tls/tls_options.h"
#include "runtime/tasks/task_scope.h"
#include "server/admission.h"
#include "server/closed_front.h"
#include "server/connection_budget.h"
#include "server/login_options.h"
#include "server/node.h"
#include "server/node_sizes.h"
#include "server/node_time.h"
#include "server/probation.h"
#include "sql/engine/exec/spill/workspace.h"

namespace server {

class NodeLogins;  // Defined in node_logins.h.

// The default ports for peers, SQL and HTTP. PostgreSQL's port, 5432, is often in use already.
inline constexpr int kNodePort = 6433;
inline constexpr int kSqlPort = 5433;
inline constexpr int kHttpPort = 8433;

struct RealNodeOptions {
  std::string data = "isochron-data";
  // The listen address for peers. Port 0 picks a free port.
  std::string listen = "127.0.0.1:6433";
  // The address that peers connect to. Defaults to `listen`.
  std::string advertise;
  std::string region;
  std::string zone;  // Defaults to `region`.
  // The delays that `experiments` adds between regions.
  runtime::RoundTrips round_trips;
  // The listen addresses for clients. Port 0 picks a free port; an empty address disables the
  // listener.
  std::string sql_listen = "127.0.0.1:5433";
  std::string http_listen = "127.0.0.1:8433";
  // Addresses of nodes in the cluster to join. If empty, a new node founds a cluster.
  std::vector<std::string> join;

  TimeOptions time;

  real::TlsOptions tls;
  // Read instead of tls.join_secrets: one secret per line.
  std::string join_secret_file;
  LoginOptions logins;
  // See ClientServerOptions. If empty, the default of the cluster's edition applies.
  std::vector<std::string> database_names;
  bool enforce_rights = false;   // See sql::DatabaseOptions.
  std::string extension_folder;  // Likewise.
  int max_connections = 1000;
  SizeFlags sizes;
  bool console = true;
  // The directory for temporary files. If empty, it is "temporary" in the data directory.
  std::string temporary;
  // The number of nodes that share this process's cores, memory and file descriptors.
  size_t nodes_in_process = 1;
  // The numbers of shards and of replicas per shard for a new cluster.
  int shards = 6;
  int replicas = 3;
  // The rate limit for incoming shard copies in MB/s, or 0 for no limit.
  int copy_rate = 60;
  // How long overwritten and deleted rows stay readable, in seconds.
  int keep_versions = 3600;
  // The further seconds within which such rows leave the row files, or 0 for no deadline.
  int erase_after = 0;
  int keep_audit = 90;  // How long the audit trail keeps a record, in days.
  // Allows SQL functions to change the clock uncertainty, to demonstrate commit wait.
  bool experiments = false;
  bool spread_tables = false;  // See sql::DatabaseOptions.
  bool tiny_files = false;     // See UseTinyFiles().
  bool no_folding = false;     // For tests: only large transactions put rows into files.
  bool wound_wait = false;     // See txn::ParticipantOptions.
  bool rest_when_idle = true;  // See paxos::HostOptions::rest_after.
  // Polled during long waits. Returns true to stop the node.
  std::function<bool()> stopped = [] { return false; };
  // If empty, the log goes to standard error.
  std::string log_file;
  std::string shown_settings;  // See ReportOptions::settings.
};

// Checks each number, address and secret on its own, without I/O. Create() calls it too.
absl::Status CheckOptions(const RealNodeOptions& options);

// Creates a world without a node identity, for work that precedes a node's start.
absl::StatusOr<std::unique_ptr<real::RealWorld>> MakeNobody(const real::TlsOptions& tls);

// Founds a cluster in the data directory, whatever `options.join` says, without starting its node.
// If the directory's node is on probation, ends that instead; `founds` is then false.
absl::StatusOr<Admission> InitCluster(RealNodeOptions options);

class RealNode {
 public:
  // Determines the node's identity and starts listening for peers.
  static absl::StatusOr<std::unique_ptr<RealNode>> Create(RealNodeOptions options);
  ~RealNode();  // Closes the node.
  RealNode(const RealNode&) = delete;
  RealNode& operator=(const RealNode&) = delete;

  // `news` holds records of other nodes, in addition to those cached in the data directory.
  absl::Status Open(const cluster::Directory& news);
  // Blocks until all shards respond.
  absl::Status WaitUntilServing(runtime::Duration timeout);
  // Blocks until options.stopped returns true. Fails with FAILED_PRECONDITION if the cluster
  // removes this node.
  absl::Status WaitUntilStopped();
  void Close(Node::Leaving leaving);

  real::RealWorld& world() { return *world_; }
  // Null unless open. Use the result only on the node's loop.
  Node* node() { return node_.get(); }
  // Why the node takes no clients although it was opened, or empty. Such a node is not open.
  std::string refusal() const { return closed_front_ != nullptr ? closed_front_->reason() : ""; }
  // Describes the time source and the clock's state for the user.
  std::string DescribeTime();
  // The record that this node advertises.
  const cluster::NodeRecord& self() const { return self_; }
  const Admission& admission() const { return admission_; }
  // Whether the ports for clients have a certificate.
  bool has_client_tls() const;
  // Warnings about the configuration. They are also logged.
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  RealNode(RealNodeOptions options, std::unique_ptr<real::RealWorld> world,
           cluster::NodeRecord self, Admission admission, ConnectionBudget budget, NodeSizes sizes);
  void Warn(runtime::Level level, const std::string& set_aside);
  absl::Status Listen();
  // Starts to reload the certificates and the access rules.
  absl::Status WatchFiles();
  static runtime::Task<absl::Status> OpenNode(RealNode* node, cluster::Directory news);
  runtime::Task<absl::Status> OpenUnlessClaimed(cluster::Directory news);
  runtime::Task<absl::Status> WaitUntilOver();
  // Fails when the node is stopped or claimed. Returns OK once `done` does.
  runtime::Task<absl::Status> WaitUnlessClaimed(std::function<bool()> done);
  bool claimed() const { return *probation_ && (*probation_)->claimed(); }
  runtime::Task<absl::Status> PassProbation();
  // Replaces the node by a ClosedFront.
  runtime::Task<absl::Status> StandAside();
  static runtime::Task<void> CloseNode(RealNode* node, Node::Leaving leaving);

  const RealNodeOptions options_;
  const std::unique_ptr<real::RealWorld> world_;
  cluster::NodeRecord self_;
  const Admission admission_;
  const ConnectionBudget budget_;
  const NodeSizes sizes_;
  real::HostScratch scratch_{
      options_.temporary.empty() ? options_.data + "/temporary" : options_.temporary,
      budget_.temporary_files};
  sql::Workspace workspace_{static_cast<size_t>(sizes_.sql_memory_mb) << 20, &scratch_,
                            static_cast<size_t>(real::CoreCount())};
  std::vector<std::string> warnings_;
  std::unique_ptr<real::ClientListener> sql_;
  std::unique_ptr<real::ClientListener> http_;
  std::unique_ptr<NodeLogins> logins_;
  std::unique_ptr<Node> node_;
  // Empty unless the node is on probation. It belongs to loop 0, where the network reports to it.
  std::shared_ptr<std::optional<Probation>> probation_;
  runtime::Network::Registration on_probation_;
  std::unique_ptr<ClosedFront> closed_front_;
  std::unique_ptr<storage::DirectoryLock> lock_;  // Held for the ClosedFront.
  // Set only while the node is open.
  std::unique_ptr<runtime::TaskScope> file_watch_;
};

}  // namespace server

#endif  // SERVER_REAL_NODE_H_
