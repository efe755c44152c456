// Group: one replica of a Paxos group with its driver. The kernel (kernel/replica.h) makes the
// decisions; this class does the I/O: saving, sending, applying and catching up.
//
//   CO_ASSIGN_OR_RETURN(Proposed put, co_await group->Propose(EncodePut(key, value), at_least));
//   CO_ASSIGN_OR_RETURN(Ballot ballot, co_await group->ReadBarrier());
//   ... read the state machine ...
//   CO_RETURN_IF_ERROR(group->CheckLease(ballot));   // and then answer
//
// Place:       created and ended by its Host, on the host's loop. Callers hold it by shared_ptr.
//              After it has ended, all calls return NoSuchGroup().
// Order:       a message that reports saved state is sent only when that state is durable
//              (PX-DURABLE). A slot is applied only when it is durable in the local log. Through
//              applied(), that log therefore holds only chosen entries, and can be replayed locally
//              or served to other replicas.
// Waiting:     calls obey the caller's deadline and cancellation. Proposals made during a hand-over
//              wait for its end, and then fail with NotLeader(the successor).
// Bounded:     while the kernel's window (ReplicaOptions) is full, proposals wait in a queue. They
//              fail with Overloaded() if that is full too, or after five seconds (PX-PIPELINE).
// Errors:      see errors.h. While the disk refuses writes, new proposals fail with DiskTrouble(),
//              and pending ones wait until it recovers.
// Concurrency: one loop.
#ifndef PAXOS_GROUP_H_
#define PAXOS_GROUP_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "paxos/applier.h"
#include "paxos/garbage_collector.h"
#include "paxos/group_home.h"
#include "paxos/kernel/replica.h"
#include "paxos/log_meter.h"
#include "paxos/proposal_queue.h"
#include "paxos/signal.h"
#include "paxos/state_machine.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "storage/ids.h"
#include "storage/room.h"

namespace paxos {

// A replica's status, as shown in system views.
struct GroupStatus {
  storage::GroupId group;
  ReplicaId self;
  Role role = Role::kFollower;
  bool installed = true;
  Ballot promised;
  ReplicaId leader;                        // 0 if no leader is known.
  Timestamp lease_end = Timestamp::Min();  // Min() unless this replica leads.
  Slot chosen_through;
  Slot applied;
  Timestamp applied_timestamp = Timestamp::Min();
  Timestamp safe_time = Timestamp::Min();
  size_t open_slots = 0;
  size_t open_bytes = 0;
  uint64_t log_bytes = 0;  // The approximate size of the retained log.
  Configuration configuration;
};

// The stage of a proposal at which Propose() returns.
enum class Until : uint8_t {
  // This slot and all earlier ones are chosen. The command will take effect, but may not be applied
  // here yet.
  kChosen,
  kApplied,  // The local state machine has also applied the command.
};

// When a proposal reached each stage, by the local monotonic clock; Min() if not observed here.
struct ProposalTimes {
  MonotonicTime assigned = MonotonicTime::Min();  // The proposal got its slot and timestamp.
  MonotonicTime saved = MonotonicTime::Min();     // The entry was durable in the local log.
  MonotonicTime chosen = MonotonicTime::Min();    // All slots through this one were chosen.
};

class Group final : private Applier::Listener {
 public:
  // A group's initial state.
  struct Start {
    storage::GroupId group;
    Recovered recovered;
    // Valid only if recovered.installed is true.
    AppliedState applied;
    std::shared_ptr<const Founding> founding;  // Null unless this is a founding replica.
    // The snapshot whose installation was cut off by a crash; 0 if there is none.
    uint64_t snapshot = 0;
    uint64_t seed = 0;
    uint64_t log_bytes = 0;  // The size of the entries that are in the log already.
  };

  // Called by the Host. `home` must outlive the group.
  Group(GroupHome* home, Start start, std::unique_ptr<StateMachine> machine);
  ~Group();  // Requires that End() has finished or the node has crashed.

  storage::GroupId id() const { return id_; }

  // --- Requests to the leader ---

  // Proposes a command and waits for the stage `until`. Its timestamp is at least `at_least`, and
  // above all that were assigned or promised before. The wait outlasts a loss of leadership: the
  // result is OK if the command is chosen, and NotLeader() if another value is. It is
  // OutcomeUnknown() only if the deadline passes, the replica ends, or a snapshot skips the slot.
  //
  // If `under` is set, fails with NotLeader() unless the replica leads under that ballot. Use it
  // when the command depends on state granted in that ballot. `times` is optional and must outlive
  // the task. The optional `assigned` is called as soon as the proposal has its slot and timestamp.
  runtime::Task<absl::StatusOr<Proposed>> Propose(std::string command, Timestamp at_least,
                                                  Until until = Until::kApplied,
                                                  std::optional<Ballot> under = std::nullopt,
                                                  ProposalTimes* times = nullptr,
                                                  std::function<void(Proposed)> assigned = nullptr);

  // Lets the last proposal wait up to `tell_after` for the next one, so that both share a message
  // and a sync. Call it from `assigned`.
  void HoldLast();
  // Ends that wait, because a caller needs the entry to be applied.
  void SendHeld();

  // Returns RESOURCE_EXHAUSTED if every majority includes a disk without that room (PX-DISK-FULL).
  // Call it before proposing writes. Commands that finish earlier work are proposed regardless.
  absl::Status CheckSpace(storage::Room needed = storage::Room::kAll) const;

  // Waits until all entries chosen before the call are applied here, and returns the leader's
  // ballot. A following read sees every write acknowledged before the call, provided that
  // CheckLease() succeeds just before the reply is sent.
  runtime::Task<absl::StatusOr<Ballot>> ReadBarrier();

  // Returns OK if this replica now leads under `ballot`. A process cannot notice that it was
  // paused, so call this after the last wait, just before replying (PX-STALL).
  absl::Status CheckLease(Ballot ballot) const;

  // Returns the ballot if this replica leads and has applied all entries of earlier leaders.
  std::optional<Ballot> leading() const { return serving_ ? leading(Now()) : std::nullopt; }
  // One reading of the clocks, for several calls that no suspension separates.
  Moment Now() const { return ended_ ? Moment() : home_.Now(); }
  std::optional<Ballot> leading(const Moment& moment) const;

  // Promises that nothing at or below `timestamp` will be assigned any more.
  absl::Status Pin(Timestamp timestamp);
  // The same, and tells all members at once.
  absl::Status PromiseToAll(Timestamp timestamp);

  // Promises that no other ballot assigns a timestamp at or below `timestamp`, which must be before
  // saved_end(). It does not restrict the current leader.
  absl::Status Guard(Timestamp timestamp) { return Guard(timestamp, Now()); }
  absl::Status Guard(Timestamp timestamp, const Moment& moment);
  // Tells a waiting hand-over that StateMachine::GuardNeeded() may have fallen.
  void GuardEnded();
  // The end of the leader's lease; Min() on other replicas.
  Timestamp lease_end() const { return replica_.lease_end(); }
  // The leader assigns and promises only below this time. It stands still at rest (PX-REST).
  Timestamp saved_end() const { return replica_.saved_end(); }
  // Whether this leader has rested, and has too little room to guard or assign at the present.
  bool NeedsSavedRenewal() const;
  // Calls Wake(), and waits while NeedsSavedRenewal(). After a timeout it returns NotNow().
  runtime::Task<absl::Status> AwaitSavedRenewal();
  // The highest timestamp that was assigned or promised, at the leader.
  Timestamp last_timestamp() const { return replica_.last_timestamp(); }

  // Membership changes run one at a time (PX-RECONFIG), so give these calls a deadline. Each
  // returns when the change is in force here, or fails with BadChange(), NotLeader() or
  // OutcomeUnknown(). If `since` is set, the current configuration must be the one chosen in that
  // slot, or the call fails with BadChange() (SH-FENCE).
  //
  // Adds a learner on `node`, which must have no replica yet. That node creates the replica itself.
  // Roles other than kFull need level 2. A read-only replica needs no Promote().
  runtime::Task<absl::StatusOr<ReplicaId>> AddLearner(runtime::NodeId node,
                                                      std::optional<Slot> since = std::nullopt,
                                                      MemberRole role = MemberRole::kFull);
  // Makes a learner a voter, once it has caught up. From level 2 it is paired with `replaced`, if
  // that is set (Configuration::Promote()).
  runtime::Task<absl::Status> Promote(ReplicaId learner, std::optional<Slot> since = std::nullopt,
                                      ReplicaId replaced = ReplicaId());
  // A leader asked to remove itself hands over instead, and returns NotLeader(the successor).
  runtime::Task<absl::Status> Remove(ReplicaId replica, std::optional<Slot> since = std::nullopt);

  // Announces the chosen slots to all members now. They reply with their progress.
  void AnnounceChosen();
  // Whether a majority can apply the next entry without a snapshot (SH-SPLIT). If some voter may
  // need one, the call asks all members, waits about a second, and counts only those that answer.
  runtime::Task<absl::StatusOr<bool>> MajorityCanApply();

  // Hands over to `successor` (PX-ABDICATE), and waits until it is the known leader. Returns
  // UNAVAILABLE if the successor does not answer or lacks part of the log.
  runtime::Task<absl::Status> Abdicate(ReplicaId successor);
  // The leader hands over to `replica` whenever that is healthy. 0 means no preference.
  void SetPreferredLeader(ReplicaId replica);
  // Handles a report of the members as of slot `since`. If this replica is not among them, it asks
  // them whether it was removed.
  void OnReportedMembers(const Configuration& said, Slot since);
  // Names the replica that should run the first election. Called once, after Begin().
  void SetFirstCandidate(ReplicaId first);

  // --- Requests to any replica ---

  // All log entries at or below this timestamp are applied here, and no more will follow (the Paxos
  // t_safe of Corbett et al. 2012, section 4.1.3).
  Timestamp PaxosSafeTime() const;
  // Keeps the safe time moving for a while, and lets a leader that has rested renew its lease on
  // disk (PX-REST). Proposals, promises and guards do this themselves.
  void Wake();
  void Wake(MonotonicTime now);
  // Call it before each read. A follower that lags catches up at once, and then keeps up for a
  // while (PX-LAG).
  void KeepUp();
  // Whether the replica's host rests. The safe time may then stand still.
  bool rests() const;
  // Waits until `slot` is applied here.
  runtime::Task<absl::Status> WaitUntilApplied(Slot slot);
  // The node of the leader, as far as is known here.
  std::optional<runtime::NodeId> leader_node() const;
  GroupStatus status() const;
  // OK, or DATA_LOSS if this replica has lost its state and has no peer (PX-LAST-COPY).
  absl::Status CheckOnlyCopy() const;
  // At the leader: the nodes that reported their voting replica missing, and have sent nothing from
  // it since. In the child of a split, a node first gets ten seconds to apply that split.
  std::vector<runtime::NodeId> absent() const;
  // At the leader: whether `replica` was reported missing, and no split will create it any more.
  bool IsAbsent(ReplicaId replica) const;
  // At the leader: the nodes of silent full voters that lack entries which all witnesses have
  // discarded. Only a full replica can bring them up to date (PX-WITNESS-LOG).
  std::vector<runtime::NodeId> outrun() const;
  // Whether this replica is a witness. It then has no rows, and must serve no read (PX-WITNESS).
  bool witness() const { return replica_.hard_state().witness; }

  const Replica& replica() const { return replica_; }
  StateMachine& state_machine() { return *machine_; }
  bool ended() const { return ended_; }

  // --- For the host ---

  // Starts the replica.
  void Begin();
  // A message came from a replica on the node `sender`.
  void Receive(runtime::NodeId sender, const Message& message, const Moment& moment);
  // Starts an election if one is still due.
  void Stand(const Moment& moment) {
    if (ended_) return;
    replica_.Stand(moment);
    Changed();
  }
  // Leases that are renewed for many groups at once: see Replica.
  std::optional<Renewal> RenewTogether(const JointRequest& request, const Moment& moment);
  bool Extend(const Renewal& renewal, const JointRequest& request, const Moment& moment);
  void Extended(ReplicaId voter, Ballot ballot, Timestamp expiry, const HeldSupport& support,
                const Moment& moment) {
    if (!ended_) replica_.Extended(voter, ballot, expiry, support, moment);
  }
  void ExtendedAtRest(ReplicaId voter, Ballot ballot, Timestamp expiry, const HeldSupport& support,
                      const Moment& moment) {
    if (!ended_) replica_.ExtendedAtRest(voter, ballot, expiry, support, moment);
  }
  void SupportWithdrawn(SupportId id, VoteEnd end) {
    if (!ended_ && replica_.SupportWithdrawn(id, end)) Changed();
  }
  // Records that `node` reported that it does not have `replica`.
  void NoteAbsent(ReplicaId replica, runtime::NodeId node);
  // Ticks the kernel and executes its effects. Called at wake(), and once in each turn in which the
  // group called GroupHome::WorkFor().
  void Drive(const Moment& moment);
  MonotonicTime wake() const { return replica_.wake(); }
  // `save` and all before it are durable.
  void Saved(SaveId save, const Moment& moment);
  // The store was opened again, or replaced by another one.
  void StoreChanged() { applier_.StoreChanged(); }
  // Pauses applying so that a merge can take over the group's rows. See Applier::Pause().
  bool PauseApplying(Slot slot) { return !ended_ && applier_.Pause(slot); }
  void ResumeApplying() { applier_.Resume(); }
  // Holds applying back while damaged rows are replaced. See Applier::HoldBack().
  runtime::Task<absl::Status> HoldApplying() { return applier_.HoldBack(); }
  void ReleaseApplying() { applier_.Release(); }
  const AppliedState& applied_state() const { return applier_.state(); }
  void WroteVersions(size_t versions, Timestamp timestamp) override {
    garbage_collector_.Wrote(versions, timestamp);
  }
  // Pause and resume the garbage collection of row versions.
  runtime::Task<absl::Status> StopCollecting() override { return garbage_collector_.Stop(); }
  void CollectAgain() override;
  // Deletes the row versions that StateMachine::horizon() makes unreadable, as far as is safe now.
  runtime::Task<absl::Status> CollectGarbage();
  // The same for folding, of which each call does a bounded part.
  bool MayFoldRows() const;
  runtime::Task<absl::Status> FoldRows();
  // Whether there is a deleted range to erase, or may be enough garbage to justify a scan.
  bool MayHaveGarbage() const;
  uint64_t erased_bytes() const { return garbage_collector_.erased_bytes(); }
  // Stops the replica and fails all waiting calls. The object stays valid for its holders.
  runtime::Task<void> End();

  // Returns where to truncate the log (see LogMeter). `given` is the slot of the oldest snapshot
  // being sent. The caller must sync the store before truncating.
  std::optional<Slot> CutPoint(std::optional<Slot> given) const;
  void WasCut(Slot before);
  // Lets CutPoint() give up the entries that all members had at the previous call, if the log has
  // over `bytes_min`. HasAgedLog() tells whether the call would give up any.
  void AgeLog(size_t bytes_min);
  bool HasAgedLog(size_t bytes_min) const;
  // The same for the entries that were applied at the previous call, even if a member lacks them.
  void ExpireLog();
  bool HasExpiredLog() const;
  // The last slot that no other member needs from this log: applied(), or less at a witness.
  Slot NeededAfter() const;
  // The first slot that the log still keeps.
  Slot truncated_before() const override { return truncated_before_; }
  const std::shared_ptr<const Founding>& founding() const { return founding_; }
  GroupPlace& place() { return place_; }

  // --- For catch-up, as receiver or source ---

  GroupHome& home() { return home_; }
  // Whether the replica has its state. If so, its retained log through applied() is all chosen.
  bool installed() const { return !ended_ && applier_.installed(); }
  Slot applied() const { return applier_.applied(); }
  // The slot of the last checkpoint; see Applier.
  Slot checkpoint() const { return applier_.checkpoint(); }
  void CheckpointSoon() { applier_.CheckpointSoon(); }
  // Whether the state machine is restored and has finished any replay.
  bool current() const { return !ended_ && applier_.current(); }
  // The keys that the group owns in the local store; nullopt if it has no state.
  std::optional<storage::KeySet> keys() const;
  // Whether the kernel's window has room for more fetched entries.
  bool HasRoom() const;
  void Learn(std::vector<AcceptedEntry> chosen);
  // The nodes of the other members: first that of `first`, then voters, then learners.
  std::vector<runtime::NodeId> Teachers(ReplicaId first) const;
  // Stops applying entries until the snapshot is installed.
  runtime::Task<absl::Status> BeginInstall(uint64_t snapshot);
  void Installed(const AppliedState& state);
  // The id of the partly installed snapshot; 0 if there is none.
  uint64_t begun_snapshot() const { return begun_snapshot_; }
  // Waits until the group's state changes, or at most until `until`.
  Signal::Awaiter WaitForChange(MonotonicTime until) {
    SendHeld();
    applier_.Hurry();
    return changed_.Wait(until);
  }

 private:
  class SlotWaiter;  // A caller that waits for a proposal's outcome.
  class Timing;      // A registration that records a proposal's ProposalTimes.
  struct SaveUnderWay {
    SaveId id;
    std::optional<Slot> first;  // The lowest slot in the save.
    Slot last = {};
  };
  using Step = std::function<absl::Status(Configuration*)>;

  // Implements the Applier::Listener interface.
  void AppliedThrough(Slot slot, const std::vector<Chosen>& chosen) override;
  void CameNearer() override;
  void StateLost() override;
  bool MayLag() const override;

  // Schedules Drive() after a call into the kernel.
  void Changed() { home_.WorkFor(this); }
  MonotonicTime In(Duration length) const;

  // --- Calls (group_calls.cc) ---
  // Returns an error if the group has ended or the local disk refuses writes.
  absl::Status CheckWritable() const;
  absl::Status NotLeading() const;
  // When a call stops waiting for a hand-over: HostOptions::hand_over_max at the present distance.
  MonotonicTime HandOverDeadline() const;
  // Whether no leader is known, or this replica is about to become the leader.
  bool NobodyLeads() const;
  // Converts a kernel error to one of errors.h. Returns OK if the caller should retry soon.
  absl::Status Judge(const absl::Status& refusal) const;
  // Gives the command a slot, or returns an error like those of the kernel. `may_take_room` is
  // false if earlier proposals wait for room.
  absl::StatusOr<Proposed> Assign(const std::string& command, Timestamp at_least,
                                  bool may_take_room);
  // Joins the queue if `place` is empty. Returns when the proposal is first and may have room.
  runtime::Task<absl::Status> AwaitRoom(std::optional<ProposalQueue::Place>* place, size_t bytes,
                                        MonotonicTime end);
  // Converts the result of Replica::Pin() or Guard() to an error of errors.h.
  absl::Status ToPromiseError(const absl::Status& promised) const;
  runtime::Task<absl::StatusOr<Proposed>> WaitForOutcome(Proposed proposed, Until until);
  // Records the current time in field `what` of all timed proposals through `slot`.
  void NoteTime(Slot slot, MonotonicTime ProposalTimes::* what);
  // Reports the outcome to the waiters of all slots through `slot`, the last slot of `chosen`.
  void SettleOutcomes(Until until, Slot slot, const std::vector<Chosen>& chosen);
  // Ends the waits for slots up to `slot`.
  void AbandonOutcomes(Slot slot, absl::string_view why);
  runtime::Task<absl::Status> ChangeMembers(std::optional<Slot> since, Step step);
  absl::Status CheckMembersSince(std::optional<Slot> since) const;
  bool NearlyHaveLog(const Configuration& next) const;
  // At the leader: whether this log has all that `member` lacks, by that member's last reply.
  bool NeedsNoSnapshot(const Member& member) const;
  // Waits until `successor` has replied and has all chosen entries, or until a timeout.
  runtime::Task<absl::Status> AwaitSuccessor(ReplicaId successor);
  bool ChildrenHaveBegun() const;

  // The oldest timestamp that may still be read.
  Timestamp Horizon() const { return std::min(machine_->horizon(), PaxosSafeTime()); }

  // --- The parts of Drive() ---
  void HandOut(Ready ready);
  std::string BequestFor(const Release& release);
  // Adds what only the driver knows to a message, and sends it.
  void Send(Message message);
  void GiveToApply();
  // Whether to skip the batching delay, because a caller is waiting or the backlog is large.
  bool ApplyAtOnce();
  runtime::Task<void> RunCatchUp(Fetch fetch);
  void WatchLead();
  void NoteMembers();
  void NoteNode(ReplicaId replica, runtime::NodeId node);

  GroupHome& home_;
  const storage::GroupId id_;
  const std::shared_ptr<const Founding> founding_;
  const std::unique_ptr<StateMachine> machine_;
  Replica replica_;
  runtime::TaskScope scope_;
  Applier applier_;
  GarbageCollector garbage_collector_;
  LogMeter log_meter_;
  Slot truncated_before_;
  // The last slot that all members are known to have, and its value at the last AgeLog().
  Slot held_by_all_;
  Slot held_earlier_;
  Slot applied_earlier_;  // The value of applied() at the last ExpireLog().
  Slot aged_through_;     // The log need not keep this slot for a member that lags.
  GroupPlace place_;

  ProposalQueue queue_;
  std::deque<SaveUnderWay> saves_;
  // Chosen entries that cannot be applied until they are durable in the local log.
  std::deque<Chosen> chosen_;
  std::map<Until, std::multimap<Slot, SlotWaiter*>> slot_waiters_;
  std::multimap<Slot, ProposalTimes*> timed_;
  // The nodes of the most recent replicas, including former and not yet known members. A replica
  // never changes its node.
  std::map<ReplicaId, runtime::NodeId> nodes_;
  Slot nodes_noted_;  // The slot of the last configuration added to nodes_.
  std::map<ReplicaId, MonotonicTime> absent_;  // When each was first reported missing.

  // The leader's ballot, the slot that it must apply before serving, and whether it serves.
  std::optional<Ballot> lead_;
  Slot lead_after_;
  bool serving_ = false;
  std::optional<Release> inherited_;  // The hand-over that named this replica, until it serves.
  // New proposals wait until this time, so that the pipeline drains for a membership change.
  MonotonicTime hold_until_ = MonotonicTime::Min();

  // PX-LAG: a follower does not lag before this time.
  MonotonicTime keeps_up_until_ = MonotonicTime::Min();
  // The ballot of the last Accepted, if that said that this replica may lag.
  std::optional<Ballot> lags_in_;

  uint64_t begun_snapshot_;
  bool catching_up_ = false;
  bool erased_ = false;
  bool ended_ = false;
  Signal changed_;
};

}  // namespace paxos

#endif  // PAXOS_GROUP_H_
