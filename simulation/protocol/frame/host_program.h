// HostProgram: the interface of a simulated node that has a paxos::Host. The leadership faults in
// paxos_harms.h act through it.
#ifndef SIMULATION_PROTOCOL_FRAME_HOST_PROGRAM_H_
#define SIMULATION_PROTOCOL_FRAME_HOST_PROGRAM_H_

#include <memory>
#include <string>
#include <vector>

#include "paxos/group.h"
#include "paxos/host.h"
#include "runtime/simulated/node_world.h"
#include "runtime/tasks/task.h"
#include "truetime/truetime.h"

namespace simulation {

class HostProgram : public simulated::NodeProgram {
 public:
  // Null unless the host is open.
  virtual paxos::Host* host() const = 0;
  // The replicas of all hosts. A complete node has a host for each shard loop.
  virtual std::vector<std::shared_ptr<paxos::Group>> groups() const = 0;
  // Null while the node has no clock.
  virtual truetime::TrueTime* FindTrueTime() = 0;
  // Whether the node's clock, log and store all work.
  virtual bool healthy() const = 0;
  // The state of the node and its replicas, for failure messages.
  virtual std::string Describe() = 0;
  // Closes the host cleanly and opens it again.
  virtual void Reopen() = 0;
  // Runs a task on the node until the task finishes or the node stops.
  virtual void Spawn(runtime::Task<void> task) = 0;
};

// The program of `node`; null while it is down, or if it has no host.
inline HostProgram* FindHostProgram(const simulated::NodeWorld& node) {
  return dynamic_cast<HostProgram*>(node.program());
}

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_FRAME_HOST_PROGRAM_H_
