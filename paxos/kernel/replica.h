// Replica: one member of a Paxos group, as a kernel. Events and the time go in, effects come out.
//
// Place:       above storage's ids, below the driver (paxos/group.h), which alone calls it.
// Roles:
//                            no leader                a majority would             a majority of
//                 +------+  (the vote is  +------------+  vote  +-----------+  promises and votes
//   restart  ---> |follow| ---- free) --> |canvassing  | -----> | preparing | ------------+
//                 +------+                +------------+        +-----------+             v
//                    ^                        |  behind, held, refused |           +------------+
//                    +------------------------+------------------------+           | recovering |
//                    ^                                                             +------------+
//                    |  the lease ended   +-----------+   the reported slots, and        |
//                    +--------------------|  leading  | <- a no-op of its own, ----------+
//                    |                    +-----------+    are chosen
//                    |  votes released    +------------+      | Abdicate()
//                    +--------------------| abdicating | <----+
//                                         +------------+
//   A leader's Removed message puts the replica in the final role, `removed`.
// Invariants:  (1) Promises, acknowledgements and lease votes are sent only after they are saved
//              (PX-DURABLE). (2) A slot known to be chosen never changes its value (PX-ONE-VALUE).
//              (3) Entries are delivered once each, in slot order (PX-PIPELINE), with increasing
//              timestamps (PX-MONOTONE). (4) The replica leads only while it holds a majority of
//              unexpired votes (PX-LEASE), and assigns timestamps only within that lease
//              (PX-WITHIN-LEASE). (5) Each timestamp is above all that were assigned or promised
//              earlier.
// Time:        calls take a Moment. Rules use its interval; the monotonic clock is only for
//              timeouts. Callers must check leads() again after any wait (PX-STALL).
// Crash:       only HardState and the accepted entries survive. Restart uses Recovered.
// Concurrency: one loop; the driver must not suspend between a call and TakeReady().
// Paper:       Lamport, Paxos Made Simple, 2.2 to 3; Corbett et al. 2012, 4.1.1, 4.1.2, and its
//              appendix A on leases; Lamport et al., Reconfiguring a State Machine (alpha = 1).
//              Differences: a lease vote and a promise are given together; the vote carries the
//              timestamp ceiling; a candidate first runs a pre-vote, the canvass
//              (docs/internals/paxos.md).
#ifndef PAXOS_KERNEL_REPLICA_H_
#define PAXOS_KERNEL_REPLICA_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "paxos/kernel/acceptor.h"
#include "paxos/kernel/candidacy.h"
#include "paxos/kernel/hard_state.h"
#include "paxos/kernel/leadership.h"
#include "paxos/kernel/log_window.h"
#include "paxos/kernel/message.h"
#include "paxos/kernel/options.h"
#include "paxos/kernel/outbox.h"
#include "paxos/kernel/renewal.h"
#include "runtime/base/random.h"

namespace paxos {

enum class Role : uint8_t {
  kFollower,
  kCanvassing,
  kPreparing,
  kRecovering,
  kLeading,
  kAbdicating,
  kRemoved,
};

const char* RoleName(Role role);

// A replica's initial state, as read from disk.
struct Recovered {
  HardState hard_state;
  // The state machine's position. `installed` is false if its state is lost or a snapshot is
  // incomplete. The replica then still votes and accepts, while it waits for a snapshot.
  bool installed = true;
  Slot applied;
  Timestamp applied_timestamp = Timestamp::Min();
  // The configuration as of `applied`. It may be newer than the hard state's, because applied state
  // can reach the disk first.
  Configuration configuration;
  Slot configuration_slot;
  // The first slot that the log still keeps.
  Slot truncated_before = Slot(1);
  // The log's entries after `applied` (or from `truncated_before`), in slot order.
  std::vector<AcceptedEntry> accepted;
};

struct Proposed {
  Ballot ballot;
  Slot slot;
  Timestamp timestamp;
};

// Asks the driver to fetch chosen entries from `source`, starting at slot `from`.
struct Fetch {
  Slot from;
  ReplicaId source;
};

// The effects accumulated since the last TakeReady().
struct Ready {
  std::vector<Message> messages;  // Ready to send now.
  std::optional<Save> save;       // Call Saved(save->id) once it is durable; ids ascend.
  std::vector<Chosen> apply;      // The next chosen entries, without gaps.
  std::optional<Fetch> fetch;     // At most one at a time, until FetchEnded().
};

class Replica {
 public:
  // `seed` is for the jitter of elections.
  Replica(ReplicaOptions options, Recovered recovered, uint64_t seed);

  // --- Events ---

  // Handles a message. Misaddressed and invalid messages are dropped and counted. A former member's
  // Canvass may be answered with Removed.
  void Step(const Message& message, const Moment& moment);
  // Runs the timers. Must be called by wake(); an earlier call is harmless.
  void Tick(const Moment& moment);
  MonotonicTime wake() const { return wake_; }
  // Reports that all saves through `id` are durable.
  void Saved(SaveId id, const Moment& moment);
  // Reports that the state machine has applied all entries through `slot`.
  void Applied(Slot slot);
  // Reports that the store is durable through `slot`, and that the log is truncated there.
  void Truncated(Slot slot) { acceptor_.Truncated(slot); }
  // With options.asks_to_stand: whether an election is due. The driver calls Stand() when the node
  // has capacity for another election.
  bool wants_to_stand() const { return wants_to_stand_; }
  void Stand(const Moment& moment);
  // Whether this replica is a candidate, or a new leader that is still recovering.
  bool standing() const { return candidacy_.has_value() || role_ == Role::kRecovering; }
  // Takes chosen entries fetched from a member, as far as they extend the local chosen prefix.
  void Learn(std::vector<AcceptedEntry> chosen, const Moment& moment);
  void FetchEnded() { fetching_ = false; }
  // Asks the leader of `ballot`, which has heard that this replica may lag, for all that it has
  // held back (PX-LAG).
  void EndLag(Ballot ballot);
  // The state machine now holds a snapshot taken at `slot`, which is not before applied().
  void Installed(Slot slot, Timestamp timestamp, const Configuration& configuration,
                 Slot configuration_slot, const Moment& moment);
  // Reports that the state machine lost its state. The replica is only an acceptor until
  // Installed().
  void Uninstalled(const Moment& moment);

  // --- Leases that are renewed for many groups at once (replica_quiet.cc) ---

  // Adds an idle leader to a joint renewal, and makes the safe-time promise of `request`. Returns
  // nullopt if the replica cannot take part; a leader then renews on its own when due.
  std::optional<Renewal> RenewTogether(const JointRequest& request, const Moment& moment);
  // Handles a joint renewal at a member. Returns true if the vote was extended; it counts once the
  // node has saved the expiry shared by all its groups. Returns false if the leader must send an
  // ordinary renewal.
  bool Extend(const Renewal& renewal, const JointRequest& request, const Moment& moment);
  // Reports that `voter` has durably renewed its vote until `expiry`.
  void Extended(ReplicaId voter, Ballot ballot, Timestamp expiry, const HeldSupport& support,
                const Moment& moment);
  // Reports a renewal at rest, which the voter need not save. It does not move saved_end().
  void ExtendedAtRest(ReplicaId voter, Ballot ballot, Timestamp expiry, const HeldSupport& support,
                      const Moment& moment);
  // Starts one ordinary renewal if rest has left saved_end() behind. Returns whether it did.
  bool Wake();
  // Whether rest has left this leader too little room for timestamps at the present.
  bool NeedsSavedRenewal(const Moment& moment) const;
  // Reports that the node has withdrawn a support. Returns whether the replica's vote rested on it.
  bool SupportWithdrawn(SupportId id, VoteEnd end);

  // --- Requests to a leader ---

  // Whether this replica is the leader and its lease is valid at `moment`.
  bool leads(const Moment& moment) const;
  // Whether this leader lacks only the renewal of a support. It serves nothing meanwhile, but keeps
  // its ballot until the votes themselves expire.
  bool lapsed(const Moment& moment) const;
  // Proposes a command. Its timestamp is at least `at_least` and above all that were assigned or
  // promised. FAILED_PRECONDITION: not the leader. RESOURCE_EXHAUSTED: too many slots are open.
  // UNAVAILABLE: the timestamp would not be inside the lease, or the lead is being handed over.
  absl::StatusOr<Proposed> Propose(std::string command, Timestamp at_least, const Moment& moment);
  // Lets the command that was just proposed stay unsent until another follows, `tell_after` has
  // passed, or SendHeld() is called. That returns whether a proposal was held.
  void HoldLast(MonotonicTime now);
  bool SendHeld();
  // Promises that nothing at or below `timestamp` will be assigned any more (s_max).
  absl::Status Pin(Timestamp timestamp, const Moment& moment);
  // The same, and tells all members at once. They do not reply.
  absl::Status PromiseToAll(Timestamp timestamp, const Moment& moment);
  // Promises that no other ballot will assign a timestamp at or below `timestamp`. Returns
  // UNAVAILABLE if `timestamp` is outside the lease.
  absl::Status Guard(Timestamp timestamp, const Moment& moment);
  // Lowers the guarded timestamp to `needed`, but not below the present time.
  void ShortenGuard(Timestamp needed, const Moment& moment);
  // Proposes a configuration that differs by one member. Returns ABORTED if slots are still open or
  // the new majority lacks the log; the caller should retry soon.
  absl::StatusOr<Proposed> Reconfigure(Configuration next, const Moment& moment);
  // Hands the lead to `successor`, a full voter; see PX-ABDICATE.
  absl::Status Abdicate(ReplicaId successor, const Moment& moment);
  // Makes a leader announce its chosen slots now, instead of with the next proposal. The members
  // reply with their progress.
  void AnnounceChosen();
  // The leader hands over to `replica` whenever that is healthy. 0 means no preference.
  void SetPreferredLeader(ReplicaId replica) { preferred_ = replica; }
  // For a new group: `first` starts an election at once, and the other members delay theirs.
  void SetFirstCandidate(ReplicaId first, const Moment& moment);
  // Handles a reported membership that excludes this replica, by asking those members whether it
  // was removed. The members that it knows itself may all have left.
  void OnReportedMembers(const Configuration& said);

  Ready TakeReady(const Moment& moment);

  // --- Accessors ---

  ReplicaId self() const { return options_.self; }
  Role role() const { return role_; }
  const HardState& hard_state() const { return acceptor_.hard_state(); }
  const Configuration& configuration() const { return hard_state().configuration; }
  // The leader's ballot, or nullopt if this replica does not lead.
  std::optional<Ballot> leading_ballot() const;
  // The end of the lease by the leader's own count; Min() if it does not lead.
  Timestamp lease_end() const;
  // The end of the lease as far as a majority has saved it. All timestamps, promises and guards lie
  // below it (PX-CEILING). It is lease_end(), unless the host has rested.
  Timestamp saved_end() const;
  // The highest timestamp assigned or promised by this leader.
  Timestamp last_timestamp() const;
  // Returns a timestamp below that of every present or future entry after slot `applied`
  // (PX-CEILING, PX-DISJOINT). Returns Min() if this replica does not lead.
  Timestamp LeaderSafeTime(Slot applied) const;
  // The last known leader; 0 if there is none.
  ReplicaId leader_hint() const;
  const Acceptor& acceptor() const { return acceptor_; }
  // The votes that this replica counts; null unless it has won an election.
  const LeaseCount* votes() const { return leadership_ ? &leadership_->votes : nullptr; }
  bool installed() const { return installed_; }
  Slot applied() const { return window_.base(); }
  Slot chosen_through() const { return window_.chosen_through(); }
  // The newest safe-time promise received from a leader.
  const SafeTimePromise& safe_time() const { return acceptor_.safe_time(); }
  const SafeTimePromise& earlier_safe_time() const { return acceptor_.earlier_safe_time(); }
  // Returns the leader's record of `replica`; null on a non-leader or for a non-member.
  const Peer* FindPeer(ReplicaId replica) const;
  const LogWindow& window() const { return window_; }
  const ReplicaCounts& counts() const { return counts_; }

 private:
  // --- Elections ---
  bool MayStand(const Moment& moment) const;
  void TickElection(const Moment& moment);
  void AskWhetherMember(const Configuration& members);
  void StartCanvass(const Moment& moment);
  void StartPrepare(std::optional<Released> released, const Moment& moment);
  // Sends Canvass or Prepare to the voters that have not agreed yet. Witnesses get each Canvass.
  void Ask(const Moment& moment);
  // Whether the voters that have not refused still form a majority.
  bool CanWin() const;
  void WonPromises(const Moment& moment);
  void BeginToLead(const Moment& moment);
  void GiveUp(Duration backoff, const Moment& moment);
  void StepDown();
  void StandIn(Duration wait, const Moment& moment);

  // --- Messages, by kind ---
  void Deliver(const Message& message, const Moment& moment);
  void DeliverOwn(const Moment& moment);
  bool KnowsSender(const Message& message);
  // Whether this leader may send Removed, which shuts a former member down. A majority of the new
  // members must first have the configuration on disk. Until then, a candidate may still need a
  // majority of the old members to learn which entries were chosen.
  bool MayDismiss() const;
  void Dismiss();
  // Steps down if the local acceptor has promised a higher ballot: a leader must not announce that
  // ballot's chosen slots under its own. Only faulty clocks can cause this.
  void YieldToHigherBallot();
  void On(ReplicaId from, const Canvass& canvass, const Moment& moment);
  void On(ReplicaId from, const Canvassed& canvassed, const Moment& moment);
  void On(ReplicaId from, const Prepare& prepare, const Moment& moment);
  void On(ReplicaId from, const Promise& promise, const Moment& moment);
  void On(ReplicaId from, const Accept& accept, const Moment& moment);
  void On(ReplicaId from, const Accepted& accepted, const Moment& moment);
  void On(ReplicaId from, const Refuse& refuse, const Moment& moment);
  void On(ReplicaId from, const Release& release, const Moment& moment);
  void On(ReplicaId from, const Removed& removed, const Moment& moment);

  // Whether this replica is an idle leader whose members are all up to date.
  bool IsQuiet(const Moment& moment) const;

  // --- The leader's part (replica_leader.cc) ---
  void TickLeader(const Moment& moment);
  void PreferOther(const Moment& moment);
  void FinishAbdication(const Moment& moment);
  void SendUnsent(const Moment& moment);
  void Retransmit(const Moment& moment);
  void Renew(const Moment& moment);
  // Proposes a new leader's opening no-op, once its lease extends past all earlier timestamps.
  void Open();
  void LoseLead();
  // Passes `accept` to the local acceptor. Returns false if that refuses.
  bool AcceptOwn(const Accept& accept, const Moment& moment);
  Accept NewAccept() const;
  void SendToOthers(const Accept& accept);
  absl::Status CheckMayAssign(Timestamp timestamp, const Moment& moment) const;
  absl::StatusOr<Proposed> Append(Entry entry, Timestamp at_least, const Moment& moment);
  // Whether all of this leader's proposals are chosen. Ignores entries that earlier leaders left in
  // later slots and that were not reproposed.
  bool Drained() const { return leadership_->next() == Next(chosen_through()); }
  bool HasLogDurably(const Configuration& configuration, const Moment& moment) const;

  // --- When the members get entries and news (replica_waves.cc) ---
  // Whether all unsent proposals may still wait. If so, sets the timer.
  bool KeepHolding(const Moment& moment);
  // Sends `accept`, of size `bytes`, to the first wave, and queues it for the second.
  void SendInWaves(const Accept& accept, size_t bytes, const Moment& moment);
  void SendProposals(ReplicaId to, const Accept& accept, Peer* peer, const Moment& moment);
  // Sends the second wave and the news of chosen slots if they are due, or else sets the timer.
  void TellChosenInTime(const Moment& moment);
  // Announces the chosen slots to all members, and sends the second wave.
  void TellChosen(const Moment& moment);
  // Announces the chosen slots to the first wave, if one of its members may not lag.
  void TellFirstWaveInTime(const Moment& moment);
  bool SecondWaveMayLag() const;
  // When the first wave is late with its next reply; Max() if the second wave would not help.
  MonotonicTime FirstWaveLateAt() const;

  // --- Chosen entries ---
  // Processes newly chosen slots: adopts configurations and detects the end of recovery.
  void ChosenAdvanced(const Moment& moment);
  void AdoptConfiguration(const Configuration& configuration, Slot slot, const Moment& moment);
  void HeardOfChosen(Slot through, ReplicaId source, const Moment& moment);
  void TickFetch(const Moment& moment);
  Timestamp ChosenTimestamp() const;
  // PX-CEILING: checks that an entry's timestamp exceeds the previous one before it is applied.
  void CheckOrder(const AcceptedEntry& accepted) const;

  void WakeBy(MonotonicTime when) { wake_ = std::min(wake_, when); }
  // PX-STALL: whether a save has been pending for longer than options.stall_max.
  bool Stalled(const Moment& moment) const;
  Duration Jitter();
  // NET-DISTANCE: options.retransmit_after and options.candidacy_max at the measured distance.
  Duration RetransmitAfter(const Moment& moment) const;
  Duration CandidacyMax(const Moment& moment) const;

  const ReplicaOptions options_;
  runtime::Random random_;
  ReplicaCounts counts_;
  Outbox outbox_;
  LogWindow window_;
  Acceptor acceptor_;
  Role role_ = Role::kFollower;
  bool installed_;
  ReplicaId preferred_;
  MonotonicTime wake_ = MonotonicTime::Min();

  uint64_t round_high_ = 0;  // The highest round seen.
  // When to start the next election; nullopt if none is planned.
  std::optional<MonotonicTime> stand_at_;
  bool wants_to_stand_ = false;
  MonotonicTime ask_member_at_ = MonotonicTime::Min();
  std::optional<Candidacy> candidacy_;    // Set while canvassing or preparing.
  std::optional<Leadership> leadership_;  // Set while recovering, leading or abdicating.

  Slot handed_out_;    // The last slot that went to the state machine.
  Slot noted_chosen_;  // The last slot that ChosenAdvanced() has processed.
  // The highest chosen slot reported by a member, that member, and since when this replica lags.
  Slot chosen_elsewhere_;
  ReplicaId chosen_source_;
  std::optional<MonotonicTime> behind_since_;
  bool fetching_ = false;
  std::optional<Fetch> fetch_;
};

}  // namespace paxos

#endif  // PAXOS_KERNEL_REPLICA_H_
