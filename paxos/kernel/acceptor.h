// Acceptor: the durable half of a replica. It makes promises, accepts entries and grants leases.
//
// Place:       a part of Replica, which routes messages to it and owns the window and the outbox.
// Guarantees:  it accepts nothing below the promised ballot (Paxos Made Simple, 2.2, P1a). Its
//              lease vote belongs to one candidate at a time. Until that vote has certainly
//              expired, no other candidate gets a vote or a promise, even after a restart
//              (PX-LEASE, appendix A of the Spanner paper). A vote that rests on a support expires
//              early if that is withdrawn (PX-SUPPORT). The acceptor refuses entries whose
//              timestamps are out of order (PX-CEILING). It does not check membership, because
//              candidates count only the replies of members.
#ifndef PAXOS_KERNEL_ACCEPTOR_H_
#define PAXOS_KERNEL_ACCEPTOR_H_

#include <optional>

#include "paxos/kernel/hard_state.h"
#include "paxos/kernel/log_window.h"
#include "paxos/kernel/message.h"
#include "paxos/kernel/options.h"
#include "paxos/kernel/outbox.h"
#include "paxos/kernel/renewal.h"

namespace paxos {

class Acceptor {
 public:
  // `options`, `window`, `outbox` and `counts` must outlive the acceptor.
  Acceptor(const ReplicaOptions* options, HardState state, LogWindow* window, Outbox* outbox,
           ReplicaCounts* counts);

  const HardState& hard_state() const { return state_; }
  // The newest safe-time promise received from a leader.
  const SafeTimePromise& safe_time() const { return safe_time_; }
  // The last promise for a lower slot. It holds while the newest one's slot is not yet applied.
  const SafeTimePromise& earlier_safe_time() const { return earlier_safe_time_; }

  // As in the last Accept; 0 until there is one.
  Slot truncated_by_all() const { return truncated_by_all_; }
  // Notes that the local log has been truncated through `slot`, to report that in replies.
  void Truncated(Slot slot) { truncated_through_ = slot; }

  // The end of the granted vote. It is before the hard state's if the vote was cut short.
  VoteEnd vote_end() const;
  // Whether the granted vote lost its support, and has not been renewed since.
  bool cut_short() const { return cut_short_; }
  // Ends a vote that rests on the support `id` at `end`. Returns whether there was one.
  bool Withdraw(SupportId id, VoteEnd end);

  // Whether the lease vote could be granted to `candidate` now.
  bool FreeFor(ReplicaId candidate, const Moment& moment) const;
  // The remaining time of the granted vote, by the local clock; 0 if the vote is free.
  Duration HeldFor(const Moment& moment) const;

  // These handlers send their replies through the outbox.
  void Handle(ReplicaId from, const Canvass& canvass, const Moment& moment);
  void Handle(ReplicaId from, const Prepare& prepare, const Moment& moment);
  // Whether the log window has room for the entries of `accept`.
  bool HasRoomFor(const Accept& accept) const;
  // An Accept is handled by Take() and then Answer(), so that the caller can process newly chosen
  // slots before the reply reports them. Returns false if it refused; skip Answer() in that case.
  bool Take(ReplicaId from, const Accept& accept, const Moment& moment);
  // `installed` says whether the state machine holds the state of all slots below the window.
  void Answer(ReplicaId from, const Accept& accept, bool installed, const Moment& moment);
  void Handle(const Release& release) { GiveBack(release.released); }
  // Renews the holder's vote if the ballot is unchanged. The caller makes the renewal durable.
  bool Extend(const Renewal& renewal, const JointRequest& request, const Moment& moment);

  // Raises the promised ballot to `ballot`, because an entry was chosen in it or a later ballot.
  void Follow(Ballot ballot);
  void AdoptConfiguration(const Configuration& configuration, Slot slot);

 private:
  void NoteSafeTime(const SafeTimePromise& promise);
  // The reason to give a candidate when the vote is not free.
  RefuseReason WhyNotFree(const Moment& moment) const;
  void RefuseTo(ReplicaId from, Ballot ballot, RefuseReason reason, const Moment& moment);
  void GiveBack(const Released& released);
  // Grants or renews the vote if allowed, and returns the expiry that the holder may rely on.
  std::optional<Timestamp> GiveVote(ReplicaId to, Ballot ballot, const VoteRequest& vote,
                                    const Moment& moment);
  // Extends the holder's vote as `request` asks.
  void Hold(const VoteRequest& request, const Moment& moment);
  // The timestamp ceiling to report to the leader of `ballot`.
  Timestamp CeilingFor(Ballot ballot) const;
  // Whether each slot of `accept` is already applied or holds an earlier leader's entry, so that
  // accepting it adds no entry to the window.
  bool OnlyReplaces(const Accept& accept) const;
  // Whether the entries of `accept` keep the log's timestamps in order.
  bool InOrder(const Accept& accept) const;
  void TakeEntries(const Accept& accept);
  void MarkChosen(const Accept& accept);

  const ReplicaOptions& options_;
  HardState state_;
  LogWindow& window_;
  Outbox& outbox_;
  ReplicaCounts& counts_;
  SafeTimePromise safe_time_;
  SafeTimePromise earlier_safe_time_;
  Slot truncated_through_;
  Slot truncated_by_all_;
  // Supports are not saved: after a restart, a vote lasts as long as the hard state says.
  SupportId rests_on_;
  VoteEnd firm_;  // How long the vote lasts without `rests_on_`.
  bool cut_short_ = false;
};

}  // namespace paxos

#endif  // PAXOS_KERNEL_ACCEPTOR_H_
