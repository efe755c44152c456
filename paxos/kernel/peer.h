// Peer: a leader's record of another member, and the choice of members that get proposals first.
#ifndef PAXOS_KERNEL_PEER_H_
#define PAXOS_KERNEL_PEER_H_

#include <algorithm>
#include <map>
#include <optional>

#include "paxos/kernel/configuration.h"
#include "paxos/kernel/entry.h"
#include "paxos/kernel/moment.h"

namespace paxos {

// Estimates how long a member takes to save and acknowledge proposals.
class AnswerTime {
 public:
  void Asked(Slot last, MonotonicTime now) {
    if (!open_) open_ = {last, now};
  }
  void Answered(Slot last, MonotonicTime now);
  // The usual reply time; 0 before the first reply.
  Duration usual() const { return usual_.value_or(Duration(0)); }
  // Returns the usual reply time, or the age of the unanswered request if that is greater. Returns
  // nullopt before the first reply.
  std::optional<Duration> Expect(MonotonicTime now) const {
    if (!usual_ || !open_) return usual_;
    return std::max(*usual_, now - open_->at);
  }

 private:
  struct Question {
    Slot last;
    MonotonicTime at;
  };
  std::optional<Question> open_;
  std::optional<Duration> usual_;  // An approximate median of the reply times.
};

struct Peer {
  MonotonicTime heard_at = MonotonicTime::Min();
  // All slots through this one are chosen and on the peer's disk.
  Slot durable_through = {};
  // Whether the peer gets proposals at once, or slightly later
  // (docs/internals/paxos.md, "Two waves").
  bool first_wave = true;
  AnswerTime answers = {};
  // As in the peer's last Accepted.
  Slot truncated_through = {};
  bool may_lag = false;
  // False if that reply named no durable slot, as while the peer installs a snapshot.
  bool has_state = false;
};

using Peers = std::map<ReplicaId, Peer>;

// Marks as first wave the fastest voters that form a majority with the leader `self`. Near ties are
// broken the same way in all groups, so that their saves share a sync. Until every voter has
// replied once, all are in the first wave.
void ChooseFirstWave(const Configuration& configuration, ReplicaId self, MonotonicTime now,
                     Peers* peers);

// The slot through which all full members have truncated their logs (PX-WITNESS-LOG). A member
// that has not replied counts with 0.
Slot TruncatedByAll(const Configuration& configuration, const Peers& peers);

}  // namespace paxos

#endif  // PAXOS_KERNEL_PEER_H_
