// ClusterTimeNode: a program with nothing but the cluster's own time, and the judge of such nodes.
//
// It has the real source and changer. A TimeCluster stands in for the directory, the nodes' files
// and the masters' row.
#ifndef SIMULATION_PROTOCOL_FRAME_CLUSTER_TIME_NODE_H_
#define SIMULATION_PROTOCOL_FRAME_CLUSTER_TIME_NODE_H_

#include <map>
#include <optional>
#include <set>

#include "cluster/time/cluster_source.h"
#include "cluster/time/master_changer.h"
#include "runtime/simulated/node_world.h"
#include "runtime/simulated/universe.h"
#include "truetime/clock_exchange.h"
#include "truetime/truetime.h"

namespace simulation {

struct TimeCluster {
  struct Machine {
    bool wants_masters = true;
    std::optional<cluster::TimeRecord> file = {};
    std::set<runtime::NodeId> fenced = {};  // The nodes that its last process has fenced.
    bool disk_fails = false;
    int writes = 0;
  };
  bool has_chrony = false;
  bool is_idle = false;  // No node commits.
  std::map<runtime::NodeId, Machine> machines = {};
  cluster::TimeMembers members = {};
  truetime::Masters row = {};
  // The nodes that the last finished change has left on chronyd.
  std::set<runtime::NodeId> left_behind = {};
  runtime::Timestamp row_written = runtime::Timestamp::Min();
  // The highest timestamp whose commit wait has ended, and the number of such waits.
  runtime::Timestamp committed = runtime::Timestamp::Min();
  int commits = 0;

  std::set<runtime::NodeId> Removed() const;
  // Whether the node is left behind, and all members have fenced it. Its clock then affects no read
  // and no commit.
  bool IsFenced(runtime::NodeId node) const;
};

class ClusterTimeNode final : public simulated::NodeProgram {
 public:
  // The arguments must outlive this object.
  ClusterTimeNode(simulated::NodeWorld* world, TimeCluster* cluster);
  ~ClusterTimeNode() override;

  // Returns null while the node is down.
  static ClusterTimeNode* Of(const simulated::NodeWorld& node);

  truetime::TrueTime& truetime() { return truetime_; }
  cluster::ClusterSource& source() { return *cluster::ClusterSourceOf(&truetime_); }

 private:
  runtime::Task<void> CommitNowAndThen();
  runtime::Task<absl::StatusOr<truetime::Masters>> CommitStep(cluster::MastersStep step);

  simulated::NodeWorld& world_;
  TimeCluster& cluster_;
  truetime::TrueTime truetime_;
  truetime::ClockExchange exchange_;
  cluster::MasterChanger changer_;
  runtime::TaskScope scope_;
};

// Checks TT-MAJORITY, TT-CEILING, TT-CHANGE and TT-MONOTONE after every event, also on removed
// nodes unless they are fenced (TT-FENCE).
class ClusterTimeWatcher {
 public:
  // Adds itself to the watchers of `universe`, whose events it outlives.
  ClusterTimeWatcher(simulated::Universe* universe, const TimeCluster* cluster);

 private:
  void Watch();
  void WatchSets();

  simulated::Universe& universe_;
  const TimeCluster& cluster_;
  std::map<runtime::NodeId, std::pair<uint64_t, truetime::Interval>> last_;  // By incarnation.
  // The highest `earliest` of a time-safe node since the last cold start.
  runtime::Timestamp passed_ = runtime::Timestamp::Min();
  uint64_t cold_starts_ = 0;
  runtime::MonotonicTime sets_watched_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_FRAME_CLUSTER_TIME_NODE_H_
