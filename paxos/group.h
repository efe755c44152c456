// Group: one replica of a Paxos group with its driver. The kernel (kernel/replica.h) decides; this
// class waits: it saves, sends, applies and catches up as the kernel says.
//
//   CO_ASSIGN_OR_RETURN(Proposed put, co_await group->Propose(EncodePut(key, value), at_least));
//   CO_ASSIGN_OR_RETURN(Ballot ballot, co_await group->ReadBarrier());
//   ... read the state machine ...
//   CO_RETURN_IF_ERROR(group->CheckLease(ballot));   // and then answer
//
// Place:       made and ended by its Host, on the host's loop. Who asks it something holds it by
//              shared_ptr; once it has ended, all calls give NoSuchGroup().
// Order:       save before send (PX-DURABLE): a message that says what is on the disk leaves when
//              it is there. A slot is applied only when it is in this replica's own log, durably:
//              so below applied() the log here holds what was chosen and nothing else, replays
//              need no other replica, and others can be taught from it.
// Waiting:     calls run under the caller's deadline and cancellation. Proposals during a planned
//              hand-over wait until it is over, and then end with NotLeader(the successor).
// Bounded:     by the kernel's window (ReplicaOptions): past it Propose() gives Overloaded().
// Trouble:     while the disk takes nothing, proposals are refused with DiskTrouble(), what has
//              been proposed waits, and it all goes on when there is room. Errors: errors.h.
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
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "paxos/applier.h"
#include "paxos/garbage_collector.h"
#include "paxos/group_home.h"
#include "paxos/kernel/replica.h"
#include "paxos/log_meter.h"
#include "paxos/signal.h"
#include "paxos/state_machine.h"
#include "runtime/task.h"
#include "runtime/task_scope.h"
#include "storage/ids.h"

namespace paxos {

// A group as views show it.
struct GroupStatus {
  storage::GroupId group;
  ReplicaId self;
  Role role = Role::kFollower;
  bool installed = true;
  Ballot promised;
  ReplicaId leader;                        // 0: none known.
  Timestamp lease_end = Timestamp::Min();  // By the leader's own count; Min() elsewhere.
  Slot chosen_through;
  Slot applied;
  Timestamp applied_timestamp = Timestamp::Min();
  Timestamp safe_time = Timestamp::Min();
  size_t open_slots = 0;
  size_t open_bytes = 0;
  uint64_t log_bytes = 0;  // Roughly, since the log was last cut.
  Configuration configuration;
};

// How far a proposal is waited for.
enum class Until : uint8_t {
  kChosen,   // It and all before it are chosen: nothing undoes it, and what it does follows.
  kApplied,  // The state machine here has it as well.
};

// When what became of a proposal, by this node's monotonic clock; Min(): that was not seen here.
struct ProposalTimes {
  MonotonicTime assigned = MonotonicTime::Min();  // It got its slot and its timestamp.
  MonotonicTime saved = MonotonicTime::Min();     // It was in this node's log.
  MonotonicTime chosen = MonotonicTime::Min();    // With all before it.
};

class Group final : private Applier::Listener {
 public:
  // What it begins with.
  struct Start {
    storage::GroupId group;
    Recovered recovered;
    // If recovered.installed.
    AppliedState applied;
    std::shared_ptr<const Founding> founding;  // See GroupMeta.
    // The snapshot whose installation was cut off by a crash; 0 if there is none.
    uint64_t snapshot = 0;
    uint64_t seed = 0;
  };

  // For its Host. `home` outlives it.
  Group(GroupHome* home, Start start, std::unique_ptr<StateMachine> machine);
  ~Group();  // End() has ended, or the node has crashed.

  storage::GroupId id() const { return id_; }

  // --- Asked of the leader ---

  // Ends when the command is chosen, or applied here. Its timestamp is at least `at_least` and above
  // all that were assigned or promised before. A command whose leader lost the lead is still
  // waited for: it ends with OK if it came to be chosen after all, with NotLeader() if another
  // value was. OutcomeUnknown() only if the caller's time ran out, the group ended here, or a
  // snapshot jumped over the slot. `under`: only while it leads under this ballot, NotLeader()
  // otherwise; what the command rests on was granted in it. `times`, if somebody wants to know, outlives
  // the task.
  runtime::Task<absl::StatusOr<Proposed>> Propose(std::string command, Timestamp at_least,
                                                  Until until = Until::kApplied,
                                                  std::optional<Ballot> under = std::nullopt,
                                                  ProposalTimes* times = nullptr);

  // OK, or RESOURCE_EXHAUSTED if every majority includes a full disk (PX-DISK-FULL). It is asked
  // before new rows are proposed. Commands that finish earlier work are proposed regardless.
  absl::Status CheckSpace() const;

  // Waits until all that was chosen before the call is applied here; then gives the ballot under
  // which this replica leads. What is read from the state machine from then on holds every write
  // that was acknowledged before the call, if CheckLease() still says OK when the answer leaves.
  runtime::Task<absl::StatusOr<Ballot>> ReadBarrier();

  // OK if this replica leads now under `ballot`. A pause is not seen from inside: ask after the
  // last wait, just before the answer leaves (PX-STALL).
  absl::Status CheckLease(Ballot ballot) const;

  // The ballot under which it leads and serves: everything chosen before is applied.
  std::optional<Ballot> leading() const;

  // Promises that nothing at or below `timestamp` will be assigned any more.
  absl::Status Pin(Timestamp timestamp);

  // Promises that no other leadership assigns anything at or below `timestamp`, which is before
  // lease_end(). What this one assigns is its caller's affair.
  absl::Status Guard(Timestamp timestamp);
  // The end of the lease, by the leader's own count; Min() elsewhere.
  Timestamp lease_end() const { return replica_.lease_end(); }
  // The highest timestamp that was assigned or promised, at the leader.
  Timestamp last_timestamp() const { return replica_.last_timestamp(); }

  // The members change one at a time (PX-RECONFIG); each of these ends when the change is chosen
  // and in force here, or with BadChange(), NotLeader() or OutcomeUnknown(). They wait for their
  // turn: bound them with a deadline. `since`: only while the members are those that were chosen in that
  // slot, BadChange() otherwise (SH-FENCE).
  // Adds a replica on `node`, which has none, as a learner. Its node makes the replica by itself.
  runtime::Task<absl::StatusOr<ReplicaId>> AddLearner(runtime::NodeId node,
                                                      std::optional<Slot> since = std::nullopt);
  // Makes a learner a voter, once it has caught up.
  runtime::Task<absl::Status> Promote(ReplicaId learner, std::optional<Slot> since = std::nullopt);
  // A leader that removes itself hands over first: it ends with NotLeader(the successor).
  runtime::Task<absl::Status> Remove(ReplicaId replica, std::optional<Slot> since = std::nullopt);

  // The other members hear at once what is chosen, and say what they have of it.
  void AnnounceChosen();

  // Hands the lead to `successor` (PX-ABDICATE). Ends when that one leads as far as is known here. UNAVAILABLE if
  // it does not answer, or lacks a part of the log.
  runtime::Task<absl::Status> Abdicate(ReplicaId successor);
  // The lead is given to this member whenever it is healthy. 0: whoever has it keeps it.
  void SetPreferredLeader(ReplicaId replica);
  // Somebody says that these are the members since that slot. What is news of this replica's end is looked into.
  void OnReportedMembers(const Configuration& said, Slot since);
  // Who leads it first, if it can. Called once, after Begin().
  void SetFirstCandidate(ReplicaId first);

  // --- Asked of any replica ---

  // Everything at or below it that will ever be written is applied here (t_safe of the group's
  // log: Corbett et al. 2012, section 4.1.3).
  Timestamp PaxosSafeTime() const;
  // Waits until `slot` is applied here.
  runtime::Task<absl::Status> WaitUntilApplied(Slot slot);
  // The node of the leader, as far as is known here.
  std::optional<runtime::NodeId> leader_node() const;
  GroupStatus status() const;
  // OK, or DATA_LOSS if this replica has lost its state and has no peer (PX-LAST-COPY).
  absl::Status CheckOnlyCopy() const;
  // At the leader: nodes that have said that they do not have the replica that votes there, and are right so far.
  std::vector<runtime::NodeId> absent() const;

  const Replica& replica() const { return replica_; }
  StateMachine& state_machine() { return *machine_; }
  bool ended() const { return ended_; }

  // --- For the host ---

  // Begins to take part.
  void Begin();
  // A message came from a replica on the node `sender`.
  void Receive(runtime::NodeId sender, const Message& message, const Moment& moment);
  // Stands for election if it still wants to.
  void Stand(const Moment& moment) {
    if (ended_) return;
    replica_.Stand(moment);
    Changed();
  }
  // Leases that are renewed for many groups at once: see Replica.
  std::optional<Renewal> RenewTogether(const JointRequest& request, const Moment& moment) {
    return ended_ ? std::nullopt : replica_.RenewTogether(request, moment);
  }
  bool Extend(const Renewal& renewal, const JointRequest& request, const Moment& moment) {
    return !ended_ && replica_.Extend(renewal, request, moment);
  }
  void Extended(ReplicaId voter, Ballot ballot, Timestamp expiry, const Moment& moment) {
    if (!ended_) replica_.Extended(voter, ballot, expiry, moment);
  }
  // The node says that it does not have this replica.
  void NoteAbsent(ReplicaId replica, runtime::NodeId node);
  // Time has passed, or something has happened to the kernel: all effects of it. Called once in a
  // turn in which the group asked for it (GroupHome::WorkFor), and at wake().
  void Drive(const Moment& moment);
  MonotonicTime wake() const { return replica_.wake(); }
  // `save` and all before it are durable.
  void Saved(SaveId save, const Moment& moment);
  // The store was opened again, or replaced by another one.
  void StoreChanged() { applier_.StoreChanged(); }
  // See Applier.
  bool PauseApplying(Slot slot) { return !ended_ && applier_.Pause(slot); }
  void ResumeApplying() { applier_.Resume(); }
  const AppliedState& applied_state() const { return applier_.state(); }
  void WroteVersions(size_t versions, Timestamp timestamp) override {
    garbage_collector_.Wrote(versions, timestamp);
  }
  // Between the two it throws no versions away.
  runtime::Task<absl::Status> StopCollecting() override { return garbage_collector_.Stop(); }
  void CollectAgain() override;
  // Throws away the versions that nobody can read any more (StateMachine::horizon()), or those of
  // them that can be thrown away now.
  runtime::Task<absl::Status> CollectGarbage();
  // Whether there can be any, and enough to look for it.
  bool MayHaveGarbage() const;
  // Ends all that waits. The group is then only a shell.
  runtime::Task<void> End();

  // See LogMeter; `given` is the oldest snapshot that is being given to others. What is applied now
  // is to be made durable before the log is cut there.
  std::optional<Slot> CutPoint(std::optional<Slot> given) const;
  void WasCut(Slot before);
  // Nothing below it is in the log.
  Slot truncated_before() const override { return truncated_before_; }
  const std::shared_ptr<const Founding>& founding() const { return founding_; }
  GroupPlace& place() { return place_; }

  // --- For who catches up, here and elsewhere ---

  GroupHome& home() { return home_; }
  // Whether the log here is right up to applied(): there it holds what was chosen, unless cut.
  bool installed() const { return !ended_ && applier_.installed(); }
  Slot applied() const { return applier_.applied(); }
  // Up to where the store has all of it: see Applier.
  Slot checkpoint() const { return applier_.checkpoint(); }
  // Whether its state machine has all that was ever applied here.
  bool current() const { return !ended_ && applier_.current(); }
  // The keys whose rows here are its own; none without a state.
  std::optional<storage::KeyRange> range() const;
  // Whether the kernel has room for more to learn.
  bool HasRoom() const;
  void Learn(std::vector<AcceptedEntry> chosen);
  // The nodes of the other members: first that of `first`, then voters, then learners.
  std::vector<runtime::NodeId> Teachers(ReplicaId first) const;
  // Stands still for a snapshot, and stays so until it is installed.
  runtime::Task<absl::Status> BeginInstall(uint64_t snapshot);
  void Installed(const AppliedState& state);
  // The one whose installation was begun and has not ended; 0 if there is none.
  uint64_t begun_snapshot() const { return begun_snapshot_; }
  // Waits until something has changed, or until then.
  Signal::Awaiter WaitForChange(MonotonicTime until) {
    applier_.Hurry();
    return changed_.Wait(until);
  }

 private:
  class SlotWaiter;  // One who waits for a slot.
  class Timing;      // The same for its times.
  struct SaveUnderWay {
    SaveId id;
    std::optional<Slot> first;  // The lowest slot in it.
    Slot last = {};
  };
  using Step = std::function<absl::Status(Configuration*)>;

  // Applier::Listener.
  void AppliedThrough(Slot slot, const std::vector<Chosen>& chosen) override;
  void CameNearer() override;
  void StateLost() override;

  // The kernel was changed: its effects are due.
  void Changed() { home_.WorkFor(this); }
  MonotonicTime In(Duration length) const;

  // --- Calls (group_calls.cc) ---
  // OK, or why nothing can be proposed here now, whoever leads.
  absl::Status CheckWritable() const;
  absl::Status NotLeading() const;
  // Nobody leads as far as is known here, or this replica is about to.
  bool NobodyLeads() const;
  // What the kernel's refusal means; OK if it is to be tried again soon.
  absl::Status Judge(const absl::Status& refusal) const;
  // The same for a promise that was asked for.
  absl::Status ToPromiseError(const absl::Status& promised) const;
  runtime::Task<absl::StatusOr<Proposed>> WaitForOutcome(Proposed proposed, Until until);
  // For those whose slot is at or below `slot`.
  void NoteTime(Slot slot, MonotonicTime ProposalTimes::* what);
  // Those who wait for slots up to `slot`, the last of `chosen`.
  void SettleOutcomes(Until until, Slot slot, const std::vector<Chosen>& chosen);
  // Ends the waits for slots up to `slot`.
  void AbandonOutcomes(Slot slot, absl::string_view why);
  runtime::Task<absl::Status> ChangeMembers(std::optional<Slot> since, Step step);
  absl::Status CheckMembersSince(std::optional<Slot> since) const;
  bool NearlyHaveLog(const Configuration& next) const;
  // Ends when `successor` has answered, and has what is chosen now, or cannot be waited for.
  runtime::Task<absl::Status> AwaitSuccessor(ReplicaId successor);
  bool ChildrenHaveBegun() const;

  // Below it nobody reads any more.
  Timestamp Horizon() const { return std::min(machine_->horizon(), PaxosSafeTime()); }

  // --- The parts of Drive() ---
  void HandOut(Ready ready);
  void GiveToApply();
  // Somebody waits for what is given to apply, or it is much.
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
  GroupPlace place_;

  std::deque<SaveUnderWay> saves_;
  // Handed out by the kernel, and waiting for a save: see Order.
  std::deque<Chosen> chosen_;
  std::map<Until, std::multimap<Slot, SlotWaiter*>> slot_waiters_;
  std::multimap<Slot, ProposalTimes*> timed_;
  // Where replicas live, former members and those not known yet to be one included; a replica never
  // moves. The newest few.
  std::map<ReplicaId, runtime::NodeId> nodes_;
  Slot nodes_noted_;  // The configuration whose members are in it.
  std::set<ReplicaId> absent_;

  // Under which ballot it leads, up to where it must have applied to serve, and whether it does.
  std::optional<Ballot> lead_;
  Slot lead_after_;
  bool serving_ = false;
  // New proposals wait until then, so that the members can change.
  MonotonicTime hold_until_ = MonotonicTime::Min();

  uint64_t begun_snapshot_;
  bool catching_up_ = false;
  bool erased_ = false;
  bool ended_ = false;
  Signal changed_;
};

}  // namespace paxos

#endif  // PAXOS_GROUP_H_
