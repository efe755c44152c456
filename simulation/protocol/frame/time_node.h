// TimeNode: a minimal program with a TrueTime. It maintains its clock, calls its peers to compare
// intervals, and performs one commit wait after another.
//
// It runs on every node of the truetime scenarios.
#ifndef SIMULATION_PROTOCOL_FRAME_TIME_NODE_H_
#define SIMULATION_PROTOCOL_FRAME_TIME_NODE_H_

#include <memory>
#include <vector>

#include "runtime/simulated/node_world.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/network.h"
#include "simulation/protocol/frame/time_watchers.h"
#include "truetime/truetime.h"

namespace simulation {

struct TimeNodeOptions {
  std::vector<runtime::NodeId> peers;  // May include this node.
  truetime::TrueTimeOptions truetime;
  // The mean intervals between commits and between rounds of calls; exponentially distributed.
  runtime::Duration commit_every{std::chrono::milliseconds(700)};
  runtime::Duration round_every{std::chrono::milliseconds(500)};
};

class TimeNode final : public simulated::NodeProgram {
 public:
  // `world` and `watchers` must outlive this object.
  TimeNode(simulated::NodeWorld* world, TimeWatchers* watchers, TimeNodeOptions options);
  ~TimeNode() override;

  truetime::TrueTime& truetime() { return truetime_; }
  // The number of completed rounds in which a majority answered.
  uint64_t rounds() const { return rounds_; }
  // How many commits got a timestamp.
  uint64_t stamped() const { return stamped_; }

 private:
  // Repeatedly takes a commit timestamp, waits for it to pass, and reports both to the watchers.
  runtime::Task<void> Commits();
  // Repeatedly calls every peer. The calls carry nothing but clock stamps.
  runtime::Task<void> Rounds();

  simulated::NodeWorld& world_;
  TimeWatchers& watchers_;
  const TimeNodeOptions options_;
  truetime::TrueTime truetime_;
  uint64_t rounds_ = 0;
  uint64_t stamped_ = 0;
  runtime::Network::Registration greeting_;
  runtime::TaskScope scope_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_FRAME_TIME_NODE_H_
