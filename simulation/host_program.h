// HostProgram: a program of a simulated machine that has a paxos::Host: what harms to leads take hold of
// (paxos_harms.h).
#ifndef SIMULATION_HOST_PROGRAM_H_
#define SIMULATION_HOST_PROGRAM_H_

#include <string>

#include "paxos/host.h"
#include "runtime/simulated/node_world.h"
#include "runtime/task.h"

namespace simulation {

class HostProgram : public simulated::NodeProgram {
 public:
  // Null while it is not open.
  virtual paxos::Host* host() const = 0;
  // Whether its clock, its log and its store all work.
  virtual bool healthy() const = 0;
  // The state of the node and its replicas, for failure messages.
  virtual std::string Describe() = 0;
  // Ends the host as a planned stop does, and opens it again.
  virtual void Reopen() = 0;
  // Runs a task on the node, until its end or the node's.
  virtual void Spawn(runtime::Task<void> task) = 0;
};

// The program of `node`; null while it is down, or if it has no host.
inline HostProgram* FindHostProgram(const simulated::NodeWorld& node) {
  return dynamic_cast<HostProgram*>(node.program());
}

}  // namespace simulation

#endif  // SIMULATION_HOST_PROGRAM_H_
