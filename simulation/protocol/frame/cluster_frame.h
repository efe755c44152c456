// ClusterFrame: the part that all simulated database clusters share. It holds the list of nodes,
// runs the chaos phase, and turns a missed deadline into a LIVENESS violation that describes every
// node. The nodes run a HostProgram. Every phase does nothing once the run has a violation.
#ifndef SIMULATION_PROTOCOL_FRAME_CLUSTER_FRAME_H_
#define SIMULATION_PROTOCOL_FRAME_CLUSTER_FRAME_H_

#include <functional>
#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "runtime/simulated/universe.h"
#include "runtime/tasks/task.h"
#include "simulation/protocol/frame/nemesis.h"

namespace simulation {

class ClusterFrame {
 public:
  // `universe` outlives the frame, and runs no event after it.
  explicit ClusterFrame(simulated::Universe* universe) : universe_(*universe) {}
  ClusterFrame(const ClusterFrame&) = delete;
  ClusterFrame& operator=(const ClusterFrame&) = delete;

  // Adds a machine to the universe and to the cluster.
  void AddNode(runtime::NodeId id, const simulated::NodeOptions& options);
  // Crashes a machine for good. Harms that restart machines must not follow.
  void LoseNode(runtime::NodeId id) {
    universe_.node(id).Crash();
    std::erase(nodes_, id);
  }
  const std::vector<runtime::NodeId>& nodes() const { return nodes_; }
  // The mean delay of a message between any two nodes.
  void SetDistance(runtime::Duration distance);
  runtime::Duration distance() const { return distance_; }
  // The mean delay between the two nodes whose regions are farthest apart.
  runtime::Duration longest_delay() const {
    return distance_ + universe_.options().geography.round_trips().Longest() / 2;
  }

  // Waits until every node is healthy for the first time. Returns false after a violation.
  bool Open();
  // Injects `harms` for `length`, then heals them all.
  void Chaos(std::vector<Harm> harms, runtime::Duration length);
  // Waits until every node is healthy again. Returns false after a violation.
  bool Settle();

  // Runs until `done` holds. If that takes longer than `limit`, fails with `complaint` and returns
  // false.
  bool Demand(const std::function<bool()>& done, runtime::Duration limit,
              absl::string_view complaint);
  void FailLiveness(absl::string_view complaint);

 private:
  bool AllHealthy() const;

  simulated::Universe& universe_;
  std::vector<runtime::NodeId> nodes_;
  runtime::Duration distance_ = simulated::LinkFaults().delay_mean;
  std::optional<Nemesis> nemesis_;  // Its tasks outlive the chaos phase.
};

// Runs `task`, then increments `*count`.
runtime::Task<void> CountUp(runtime::Task<void> task, int* count);

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_FRAME_CLUSTER_FRAME_H_
