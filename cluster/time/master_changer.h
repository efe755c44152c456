// MasterChanger: changes the time masters as nodes come and go, and changes between the masters and
// chronyd when all nodes ask for it (TT-CHANGE).
//
// Steps:       a change begins with masters that name both sets. It ends once no reading of the old
//              set alone is left. Each step is a commit, so all nodes agree on it. The commit wait
//              of the second step also brings the new set past all earlier timestamps.
// Removed:     a removed node may still run on chronyd, and cannot be asked. So the first step away
//              from chronyd fences those nodes, and is repeated if another is removed (TT-FENCE).
// Doubt:       a step may commit without its node learning of it. So a node reads the newest
//              masters when it begins to act, and after a step has failed.
// Place:       one per node, on loop 0. Only the first master that answers acts, but it is safe if
//              several do.
#ifndef CLUSTER_TIME_MASTER_CHANGER_H_
#define CLUSTER_TIME_MASTER_CHANGER_H_

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cluster/time/cluster_source.h"
#include "runtime/tasks/task_scope.h"
#include "truetime/kernel/masters.h"

namespace cluster {

struct MastersStep {
  truetime::Masters next;
  // The nodes that were asked. If set, the step fails unless every other node is fenced.
  std::optional<std::set<runtime::NodeId>> asked = {};

  bool AccountsFor(runtime::NodeId node) const {
    return !asked || asked->contains(node) || next.fenced.contains(node);
  }
};

struct TimeMember {
  std::string region = {};
  std::string zone = {};
  // Read-only replicas do not count. A node without replicas is no candidate.
  bool has_replicas = true;
};
using TimeMembers = std::map<runtime::NodeId, TimeMember>;

struct MasterChangerBase {
  std::function<TimeMembers()> members;  // Without the removed nodes.
  std::function<std::set<runtime::NodeId>()> removed;
  // The longest lease that a node can hold. Guards and safe times never outlast a lease.
  runtime::Duration lease_max = {};
  // Commits the step, unless its version is taken. Returns the newest masters, after commit wait.
  std::function<runtime::Task<absl::StatusOr<truetime::Masters>>(MastersStep)> commit;
};

class MasterChanger {
 public:
  // The pointers must outlive this object.
  MasterChanger(runtime::World* world, ClusterSource* source, MasterChangerBase base);

  void Start();
  // A drained node is not going to return, so it waits some seconds until it is no master.
  runtime::Task<void> HandOver();
  runtime::Task<void> Close();

 private:
  using Reports = std::map<runtime::NodeId, ClusterSource::Report>;

  runtime::Task<void> Run();
  runtime::Task<bool> IsFirstToAnswer(truetime::MasterSet nodes);
  runtime::Task<Reports> AskAll(truetime::MasterSet nodes);
  // These return an error that says what the change waits for.
  runtime::Task<absl::Status> Step();
  absl::StatusOr<truetime::MasterSet> Wanted(const TimeMembers& members, const Reports& reports);
  absl::StatusOr<truetime::MasterSet> Choose(const TimeMembers& members, const Reports& reports);
  runtime::Task<absl::Status> Commit(MastersStep step);
  runtime::Task<absl::Status> CommitAndAdopt(MastersStep step);

  runtime::World& world_;
  ClusterSource& source_;
  const MasterChangerBase base_;
  std::map<runtime::NodeId, runtime::MonotonicTime> silent_since_;  // It lists only masters.
  bool knows_row_ = false;  // Its last commit has succeeded, and it has acted since.
  runtime::TaskScope scope_;
};

}  // namespace cluster

#endif  // CLUSTER_TIME_MASTER_CHANGER_H_
