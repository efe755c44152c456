// PaxosWatchers: checks the Paxos invariants on all replicas after every event, using true time.
//
// - PX-ONE-VALUE, PX-MONOTONE, PX-CEILING: checked by reporting to GroupTruth.
// - PX-DISJOINT: no two replicas of a group consider their leases valid at the same time.
// - PX-WITHIN-LEASE: no leader assigns a timestamp past its lease.
// - PX-SUPPORT: no leader counts a vote beyond the end to which its giver has cut it.
// - PX-ABDICATE: after a hand-over, the successor leads only once all old timestamps have passed.
// - PX-READ-ONLY, PX-RECONFIG: a majority of the voters has accepted each chosen slot, also while
//   two of them are a pair.
// - PX-DURABLE: a replica's promised ballot never decreases.
//
// Cost:        a few comparisons per replica and event; more only after a change.
#ifndef SIMULATION_PROTOCOL_PAXOS_PAXOS_WATCHERS_H_
#define SIMULATION_PROTOCOL_PAXOS_PAXOS_WATCHERS_H_

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "paxos/group.h"
#include "runtime/simulated/universe.h"
#include "simulation/protocol/paxos/paxos_node.h"
#include "simulation/protocol/paxos/paxos_truth.h"

namespace simulation {

class PaxosWatchers {
 public:
  // Registers itself with `universe`. It and `truth` must outlive the last event. `clocks_lie`
  // disables the checks that depend on true time.
  PaxosWatchers(simulated::Universe* universe, PaxosTruth* truth, bool clocks_lie);
  PaxosWatchers(const PaxosWatchers&) = delete;
  PaxosWatchers& operator=(const PaxosWatchers&) = delete;

 private:
  // A replica's state at the previous check.
  struct Seen {
    uint64_t incarnation = 0;
    uint64_t host = 0;
    paxos::ReplicaId self = {};
    paxos::Ballot promised = {};
    storage::Slot chosen_through = {};
    storage::Slot last = {};  // The last slot of the replica's log window.
    runtime::Timestamp safe_time = runtime::Timestamp::Min();
    std::optional<paxos::Ballot> leading = {};
    bool abdicating = false;
  };
  // The last timestamp of a leadership, and how it ended.
  struct Led {
    paxos::Ballot ballot;
    runtime::Timestamp last_timestamp = runtime::Timestamp::Min();
    bool abdicated = false;
  };

  void Watch();
  void WatchReplica(PaxosNode* node, simulated::NodeWorld* world, const paxos::Group& group);
  void WatchChosen(const paxos::Replica& replica, storage::GroupId group, Seen* seen);
  // Checks that the voters alone have chosen `slot`, which `leader` is the first to know of.
  void CheckMajority(const paxos::Replica& leader, storage::GroupId group, storage::Slot slot);
  void WatchLead(const paxos::Replica& replica, storage::GroupId group, Seen* seen);
  void CheckBegin(storage::GroupId group, paxos::Ballot ballot);
  void CheckCounted(storage::GroupId group, const paxos::Replica& voter);
  void CheckDisjoint(storage::GroupId group);
  // Checks that no majority of `voters`, which never change, has forgotten a leader's timestamp.
  void CheckCeiling(storage::GroupId group, const std::vector<const paxos::Replica*>& voters);

  simulated::Universe& universe_;
  PaxosTruth& truth_;
  const bool clocks_lie_;
  std::map<std::pair<storage::GroupId, runtime::NodeId>, Seen> seen_;
  std::map<storage::GroupId, std::map<paxos::ReplicaId, Led>> led_;
  // Each group's replicas that claim to lead. Rebuilt after each event.
  std::map<storage::GroupId, std::vector<std::pair<PaxosNode*, const paxos::Replica*>>> leaders_;
  // The replicas whose vote is cut short. Rebuilt after each event.
  std::vector<std::pair<storage::GroupId, const paxos::Replica*>> cut_short_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_PAXOS_PAXOS_WATCHERS_H_
