// Leadership: a leader's volatile state: its lease votes, its timestamp bounds, the
// acknowledgements of open slots, and the progress of the other members.
#ifndef PAXOS_KERNEL_LEADERSHIP_H_
#define PAXOS_KERNEL_LEADERSHIP_H_

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "paxos/kernel/configuration.h"
#include "paxos/kernel/lease_count.h"
#include "paxos/kernel/message.h"
#include "paxos/kernel/peer.h"

namespace paxos {

// Proposals sent to the fastest members, but not yet to the rest
// (docs/internals/paxos.md, "Two waves").
struct SecondWave {
  Slot first;
  std::vector<Entry> entries;  // In consecutive slots from `first`.
  size_t bytes = 0;
  // Set while its members lag (PX-LAG): when they get these entries and the news of chosen slots.
  std::optional<MonotonicTime> lags_until;
};

class Leadership {
 public:
  Leadership(Ballot ballot, LeaseCount votes, Slot chosen_through, Timestamp last_timestamp);

  // Records that the member at index `member` of the configuration accepted `slot`.
  void Count(size_t member, Slot slot);
  // Whether a majority has accepted `slot` (PX-ONE-VALUE: then it is chosen).
  bool HasMajority(const Configuration& configuration, Slot slot) const;
  void ForgetThrough(Slot chosen_through);
  // Records that `chosen_through` has been announced to all members.
  void MarkAnnounced(Slot chosen_through);
  // No other leader will assign a timestamp at or below this bound.
  Timestamp s_max() const { return std::max(last_timestamp, guarded); }
  // The slot of the next proposal.
  Slot next() const { return Slot(unsent_from.value() + unsent.size()); }

  const Ballot ballot;
  LeaseCount votes;
  // The release that started this ballot's election, for members that have missed it.
  std::optional<Released> released;
  // The highest timestamp assigned or promised, by this leader or any before it.
  Timestamp last_timestamp;
  // The highest timestamp passed to Replica::Guard(). Later leaders assign above it.
  Timestamp guarded = Timestamp::Min();
  // Recovery ends when all slots through this one are chosen.
  Slot recover_through;
  // True once the leader has proposed its opening no-op. Also true if the recovered entries end
  // with a configuration, since phase 1 restarts when that is chosen.
  bool opened = false;
  // Whether an unsaved renewal was counted since Replica::Wake() last asked for a saved one.
  bool rested = false;
  // Proposals not yet sent, starting at slot `unsent_from`.
  std::vector<Entry> unsent;
  Slot unsent_from;
  size_t unsent_bytes = 0;
  // This many of them may wait for another proposal, until `held_until`.
  size_t held = 0;
  MonotonicTime held_until = MonotonicTime::Min();
  SecondWave second_wave;
  // A proposed configuration. No proposal may follow it until it is chosen (alpha = 1).
  struct Reconfiguring {
    Slot slot;
    std::shared_ptr<const Configuration> next;
  };
  std::optional<Reconfiguring> reconfiguring;
  // Members that this leader has removed but not yet notified.
  std::vector<ReplicaId> leaving;
  // During a hand-over: the successor, and the deadline for it to catch up.
  std::optional<ReplicaId> successor;
  MonotonicTime abdicate_by;

  Peers peers;
  MonotonicTime renew_at = MonotonicTime::Min();
  // When an entry was last chosen, sent or retransmitted.
  MonotonicTime progress_at = MonotonicTime::Min();
  // Set while the overdue slots need more messages than the last one that was retransmitted.
  struct Backlog {
    Slot first;  // The first slot that did not fit.
    Slot end;    // Slots from here on were not overdue.
  };
  std::optional<Backlog> backlog;
  // The chosen_through last announced, except to a second wave that is still to be sent. Then the
  // deadline for telling the members that may not lag.
  Slot told_chosen;
  std::optional<MonotonicTime> tell_by;

 private:
  // For each slot from first_open_, a bit mask of the members that accepted it. Bits index the
  // configuration, which does not change while slots are open.
  Slot first_open_;
  std::deque<uint32_t> accepted_by_;
};

}  // namespace paxos

#endif  // PAXOS_KERNEL_LEADERSHIP_H_
