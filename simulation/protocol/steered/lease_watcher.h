// LeaseWatcher: checks the Paxos leases after every event, and probes their edges.
//
// PX-LEASE: a replica holds its vote at least as long as the leader relies on it. PX-DISJOINT: a
// group has one leader at a time. PX-WITHIN-LEASE: a leader's timestamps lie within its lease.
#ifndef SIMULATION_PROTOCOL_STEERED_LEASE_WATCHER_H_
#define SIMULATION_PROTOCOL_STEERED_LEASE_WATCHER_H_

#include <map>
#include <utility>

#include "paxos/group.h"
#include "runtime/simulated/universe.h"

namespace simulation {

class LeaseWatcher {
 public:
  // `universe` must outlive the watcher and run no event after its destruction.
  explicit LeaseWatcher(simulated::Universe* universe);
  LeaseWatcher(const LeaseWatcher&) = delete;
  LeaseWatcher& operator=(const LeaseWatcher&) = delete;

 private:
  struct Seen {
    paxos::Vote vote;
    runtime::Duration epsilon{};  // The largest since the vote was granted or renewed.
    storage::Slot last;
    bool led = false;
  };

  void Watch();
  void WatchVote(const paxos::Group& group, runtime::Duration epsilon, Seen* seen);
  void WatchLead(const paxos::Group& group, Seen* seen);
  void Fail(absl::string_view rule, const paxos::Group& group, absl::string_view what);

  simulated::Universe& universe_;
  std::map<std::pair<storage::GroupId, paxos::ReplicaId>, Seen> seen_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_STEERED_LEASE_WATCHER_H_
