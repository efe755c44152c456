// Node: a benchmark node. It has a real World with one loop, a fixed time source, a Paxos host, and
// the groups' state machines, which by default store rows (put_machine.h).
//
// Create and destroy it on a thread that runs no loop. Run tasks on its loop with
// world().RunUntilDone().
#ifndef BENCH_PAXOS_NODE_H_
#define BENCH_PAXOS_NODE_H_

#include <map>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "bench/paxos/tenant.h"
#include "paxos/host.h"
#include "runtime/real/real_world.h"
#include "truetime/fixed_source.h"
#include "truetime/truetime.h"

namespace bench {

class Node {
 public:
  // Listens on `port`, or on a free port if that is 0. Keeps its files in the existing `directory`.
  static absl::StatusOr<std::unique_ptr<Node>> Make(runtime::NodeId id, int port,
                                                    std::string directory,
                                                    TenantFactory make_tenant = nullptr);
  ~Node();  // Calls Close().
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // Sets the port of each peer.
  void Connect(const std::map<runtime::NodeId, int>& ports);
  // Opens the Paxos host from the files in the directory.
  absl::Status Open();
  // Closes the host. The World keeps running.
  void Close();

  runtime::NodeId id() const { return world_->node(); }
  real::RealWorld& world() { return *world_; }
  // Returns null while the host is closed. Use it only on the node's loop.
  paxos::Host* host() { return host_.get(); }
  Tenant* tenant() { return tenant_.get(); }
  // Sets the clock's uncertainty, effective from the next reading. Any thread.
  void SetEpsilon(runtime::Duration epsilon);
  // Returns true once SetEpsilon(epsilon) has taken effect. Any thread.
  bool HasEpsilon(runtime::Duration epsilon) const;
  std::string store_directory() const;

 private:
  Node(std::unique_ptr<real::RealWorld> world, std::string directory, TenantFactory make_tenant);
  static runtime::Task<absl::Status> OpenHost(Node* node);
  static runtime::Task<void> CloseHost(Node* node);
  paxos::HostOptions Options() const;

  const std::unique_ptr<real::RealWorld> world_;
  const std::string directory_;
  const TenantFactory make_tenant_;
  truetime::FixedSource* source_ = nullptr;  // Owned by truetime_.
  std::unique_ptr<truetime::TrueTime> truetime_;
  std::unique_ptr<Tenant> tenant_;
  std::unique_ptr<paxos::Host> host_;
};

}  // namespace bench

#endif  // BENCH_PAXOS_NODE_H_
