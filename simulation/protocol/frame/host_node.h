// HostNode: a node with a TrueTime and a paxos::Host, the base of the Paxos and transaction
// scenarios. It also acts as the operator: it opens the host, creates the initial groups, reopens
// the host after errors, and wipes a node that has lost its log.
//
// A subclass calls Begin() at the end of its constructor and DropHost() in its destructor, because
// the host must be destroyed before the objects that its state machines use.
#ifndef SIMULATION_PROTOCOL_FRAME_HOST_NODE_H_
#define SIMULATION_PROTOCOL_FRAME_HOST_NODE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "paxos/host.h"
#include "paxos/kernel/configuration.h"
#include "paxos/kernel/moment.h"
#include "runtime/simulated/universe.h"
#include "runtime/tasks/task_scope.h"
#include "simulation/protocol/frame/host_program.h"
#include "truetime/clock_exchange.h"
#include "truetime/truetime.h"

namespace simulation {

struct HostNodeOptions {
  std::vector<runtime::NodeId> nodes;  // All nodes, including this one.
  paxos::HostOptions host;
  truetime::TrueTimeOptions truetime;
  // Whether the nodes compare their clocks (TT-CONTRADICTION).
  bool compares_clocks = true;
};

// The cluster's initial groups.
struct Foundings {
  std::map<storage::GroupId, paxos::Configuration> groups;
  // The replicas that have been created, and must never be created again.
  std::set<std::pair<storage::GroupId, runtime::NodeId>> created;
};

class HostNode : public HostProgram {
 public:
  ~HostNode() override;

  paxos::Host* host() const override { return host_.get(); }
  std::vector<std::shared_ptr<paxos::Group>> groups() const override;
  truetime::TrueTime* FindTrueTime() override { return &truetime_; }
  truetime::TrueTime& truetime() { return truetime_; }
  // The current time, as the node's replicas see it.
  paxos::Moment Now();
  // How often a host was opened by this incarnation.
  uint64_t hosts() const { return hosts_; }
  bool healthy() const override;
  std::string Describe() override;
  void Reopen() override { reopen_ = true; }
  void Spawn(runtime::Task<void> task) override { scope_.Spawn(std::move(task)); }
  runtime::NodeId node() const { return world_.node(); }

 protected:
  // The arguments must outlive this object. The host runs in `of_host`: `world` or a wrapper of it.
  HostNode(simulated::Universe* universe, simulated::NodeWorld* world, runtime::World* of_host,
           Foundings* foundings, HostNodeOptions options);

  void Begin();
  // Destroys the host. The node's tasks must have stopped.
  void DropHost() { host_.reset(); }

  virtual paxos::StateMachineFactory Factory() = 0;
  // Called once the host is open, possibly before its initial groups exist.
  virtual void Opened() {}
  // Called before the host is closed.
  virtual void Closing() {}
  // Called when the log is unusable, before the node is wiped.
  virtual void LostLog(const absl::Status& why) = 0;

  simulated::Universe& universe() const { return universe_; }
  simulated::NodeWorld& world() const { return world_; }
  const std::unique_ptr<paxos::Host>* host_place() const { return &host_; }

 private:
  runtime::Task<void> Main();
  runtime::Task<absl::Status> Open();
  runtime::Task<absl::Status> CreateGroups();
  // Returns when the host needs to be reopened.
  runtime::Task<void> Watch();
  void WillWipe(const absl::Status& why);

  simulated::Universe& universe_;
  simulated::NodeWorld& world_;
  runtime::World& of_host_;
  Foundings& foundings_;
  const HostNodeOptions options_;
  truetime::TrueTime truetime_;
  truetime::ClockExchange clock_exchange_;
  std::unique_ptr<paxos::Host> host_;
  uint64_t hosts_ = 0;
  bool wipe_ = false;
  bool reopen_ = false;
  runtime::TaskScope scope_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_FRAME_HOST_NODE_H_
