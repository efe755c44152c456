// KernelWatchers: checks a group's safety rules, with knowledge of true time and of every disk
// (docs/internals/protocol.md).
#ifndef TESTS_PAXOS_KERNEL_WATCHERS_H_
#define TESTS_PAXOS_KERNEL_WATCHERS_H_

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/paxos/kernel/node.h"

namespace paxos {

class KernelWatchers {
 public:
  // `honest` means that all clocks keep their bounds. Only then are time-dependent rules checked.
  KernelWatchers(const Configuration& initial, bool honest) : honest_(honest) {
    configurations_.emplace(Slot(), initial);
  }

  // `save` is durable at `replica`.
  void Saved(ReplicaId replica, const Save& save);
  // `message` leaves `sender` at the true time `now`.
  void Sent(const KernelNode& sender, const Message& message, Timestamp now);
  // `chosen` is applied at `replica`.
  void Applied(ReplicaId replica, const Chosen& chosen);
  // A leader assigned or pinned a timestamp.
  void Assigned(const Replica& leader, const Proposed& proposed, Timestamp now);
  void Pinned(const Replica& leader, Timestamp timestamp, Timestamp now);
  // `leader` promised that no other ballot assigns a timestamp at or below `timestamp`.
  void Guarded(const Replica& leader, Timestamp timestamp);
  // Checks the safe time up to which `leader` would serve reads.
  void TakesForSafe(const Replica& leader);
  // Checks the slots that `node` believes to be chosen. Called after each step.
  void Look(const KernelNode& node);
  // Checks that at most one replica believes that it leads at true time `now`.
  void LeadAtOnce(const std::set<ReplicaId>& leaders, Timestamp now);
  void Restarted(ReplicaId replica) { believed_.erase(replica); }

  // The first violation; empty if there is none.
  const std::string& violation() const { return violation_; }
  // The chosen prefix of the log, from slot 1.
  const std::vector<Entry>& chosen() const { return chosen_; }
  const Configuration& configuration() const { return configurations_.rbegin()->second; }

 private:
  struct Accepts {
    Entry entry;
    std::set<ReplicaId> by;
  };
  struct Stamps {
    Timestamp lowest_assigned = Timestamp::Max();
    Timestamp highest = Timestamp::Min();  // The highest timestamp assigned or promised.
    Timestamp guarded = Timestamp::Min();  // Other ballots must assign above this bound.
    Slot next_after;                       // The last slot assigned, or known to be taken.
  };

  template <typename... Parts>
  void Violated(const Parts&... parts);
  const Entry* ChosenIn(Slot slot) const;
  void Accepted(ReplicaId replica, const AcceptedEntry& accepted);
  // The configuration in which the leader of `ballot` counts a majority for `slot`.
  const Configuration& CountedBy(Ballot ballot, Slot slot) const;
  void NoteCounted(Ballot ballot, const Replica& leader);
  void FindChosen();
  void Append(const Entry& entry);
  void CheckDurable(const KernelNode& sender, const Message& message);
  void CheckStall(const KernelNode& sender, const Accept& accept, Timestamp now);
  // Records a leader's safe-time promise; see NothingBelow().
  void Promised(Ballot ballot, Slot slot, Timestamp timestamp);
  // Requires that all entries after `slot` have timestamps above `timestamp`.
  void NothingBelow(Ballot ballot, Slot slot, Timestamp timestamp);
  void CheckStamps(Ballot ballot);

  const bool honest_;
  std::string violation_;
  std::map<Slot, Configuration> configurations_;  // By the slot that it was chosen in.
  std::vector<Entry> chosen_;                     // chosen_[i] is in slot i + 1.
  std::map<std::pair<Slot, Ballot>, Accepts> accepts_;
  // The configuration that each ballot's leader uses, by starting slot. A stale leader may not know
  // a newer configuration, and does not count majorities in it.
  std::map<Ballot, std::map<Slot, Configuration>> counted_;
  std::map<ReplicaId, Slot> believed_;  // Each replica's chosen prefix, as far as it was checked.
  std::map<Ballot, Stamps> stamps_;
  // Safe-time promises by slot. Those within chosen_ are folded into floor_.
  std::map<Slot, Timestamp> promises_;
  Timestamp floor_ = Timestamp::Min();
};

}  // namespace paxos

#endif  // TESTS_PAXOS_KERNEL_WATCHERS_H_
