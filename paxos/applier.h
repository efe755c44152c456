// Applier: runs chosen entries through the state machine in slot order, and writes the results to
// the store.
//
// Place:       a part of Group, which passes it the kernel's chosen entries.
// Invariants:  (1) The rows of every slot reported as applied are in the store. (2) A checkpoint
//              (the group's AppliedState) is written in the same batch as all state up to its slot.
//              After a crash, the group restarts from it. (3) The listener sees each slot once.
// Errors:      a failed batch is retried when the store recovers. A reopened store may have lost
//              recent writes; the applier then restores the state machine from the store and
//              replays the log. If the log lacks those entries, it reports that a snapshot is
//              needed.
// Concurrency: one loop. Its task runs only while there is work.
#ifndef PAXOS_APPLIER_H_
#define PAXOS_APPLIER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "paxos/group_home.h"
#include "paxos/kernel/entry.h"
#include "paxos/records.h"
#include "paxos/signal.h"
#include "paxos/state_machine.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "storage/store/apply_batch.h"

namespace paxos {

// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the fields are grouped by meaning.
class Applier {
 public:
  class Listener {
   public:
    // The entries in `chosen`, ending at `slot`, were applied.
    virtual void AppliedThrough(Slot slot, const std::vector<Chosen>& chosen) = 0;
    // `versions` row versions were written to the store, the newest at `timestamp`.
    virtual void WroteVersions(size_t versions, Timestamp timestamp) = 0;
    // The state machine was restored, or made progress in replaying the log.
    virtual void CameNearer() = 0;
    // The state is lost, or older than the start of the log. The applier stops until Installed().
    virtual void StateLost() = 0;
    // Whether nobody needs this replica to be up to date (PX-LAG).
    virtual bool MayLag() const = 0;
    // The first slot that the log still keeps.
    virtual Slot truncated_before() const = 0;
    // Pause and resume the garbage collection of row versions.
    virtual runtime::Task<absl::Status> StopCollecting() = 0;
    virtual void CollectAgain() = 0;

   protected:
    ~Listener() = default;
  };

  struct Start {
    AppliedState state;
    bool installed = true;
    // The initial state, used if the store has no data of the group. See GroupMeta.
    std::shared_ptr<const Founding> founding;
    ReplicaId self = {};
    bool witness = false;
  };

  // The pointer arguments must outlive the applier. Its task runs in `scope`.
  Applier(GroupHome* home, storage::GroupId group, Start start, StateMachine* machine,
          Listener* listener, runtime::TaskScope* scope);

  // Restores the state machine and starts applying.
  void Begin();
  // Queues chosen entries, which must directly follow those added before.
  void Add(std::vector<Chosen> chosen);
  // Applies the next entries without the usual batching delay, because a caller is waiting.
  void Hurry();
  // Applies the queued entries at once, and those that the leader has held back when they arrive
  // (PX-LAG). Hurry() would last until the queue is empty, which a steady load can prevent.
  void EndLag();
  // Reports that the store was reopened or replaced.
  void StoreChanged();

  // Stops applying so that a snapshot can be installed, and waits for work in progress.
  runtime::Task<absl::Status> Stop();
  // Resumes from the state of a newly installed snapshot.
  void Installed(AppliedState state);

  // Stops applying so that another group can take over the rows (SH-MERGE). All applied changes are
  // then in the store. Returns false if work is in progress or `slot` is not applied yet.
  bool Pause(Slot slot);
  // Ends a Pause(), during which the group's stored state was changed.
  void Resume();

  // Returns when the batch in progress has ended, and begins no other until Release(), which must
  // follow even after an error. The state machine stays readable.
  runtime::Task<absl::Status> HoldBack();
  void Release();

  // Whether it is waiting for the long batching delay of a replica that may lag.
  bool lags() const { return lags_; }
  bool installed() const { return installed_; }
  // The state machine's position as of the last write to the store.
  const AppliedState& state() const { return state_; }
  // Whether the state machine is readable: it is restored and has finished any replay.
  bool current() const { return installed_ && restored_ && state_.slot >= told_; }
  Slot applied() const { return state_.slot; }
  // The last checkpoint's slot. Later slots are replayed from the log after a crash.
  Slot checkpoint() const { return checkpoint_; }
  // Applies what is chosen and writes a checkpoint, without the usual delays.
  void CheckpointSoon();
  // The groups most recently split off this one. A lagging node may still have to create them.
  const std::vector<Child>& children() const { return children_; }

 private:
  void Wake();
  bool HasWork() const;
  runtime::Task<void> Run();
  runtime::Task<absl::Status> Gather();
  runtime::Task<absl::Status> Step();
  // Reads the stored checkpoint and restores the state machine from it.
  runtime::Task<absl::Status> Restore();
  absl::StatusOr<std::optional<AppliedState>> ReadState();
  void Lost();
  runtime::Task<absl::Status> Replay();
  runtime::Task<absl::Status> ApplyQueued();
  runtime::Task<absl::Status> ApplyBatch(const std::vector<Chosen>* chosen);
  // Writes `batch`, which advances the group to `state`. Adds a checkpoint if one is due.
  runtime::Task<absl::Status> Write(storage::ApplyBatch batch, AppliedState state);
  bool NeedsCheckpoint(const AppliedState& state) const;
  // Schedules a checkpoint.
  void AwaitCheckpoint();
  runtime::Task<void> DemandCheckpoint();
  // Like Write(), for a batch that splits off new groups.
  runtime::Task<absl::Status> WriteWithBirths(storage::ApplyBatch batch, AppliedState state,
                                              std::vector<Birth> births,
                                              std::vector<Configuration> members);
  // Like Write(), for a batch that takes over another group's rows.
  runtime::Task<absl::Status> WriteWithTakeover(storage::ApplyBatch batch, AppliedState state,
                                                Takeover takeover);
  absl::Status AddRowsOf(const Group& other, storage::ApplyBatch* batch);
  // Waits until the other group's local replica has applied `takeover.slot`, and pauses it.
  runtime::Task<absl::StatusOr<Held>> Hold(Takeover takeover);
  // Adds a new group's initial state to `batch`. Returns false if the store already has the group.
  absl::StatusOr<bool> AddBirth(const Birth& birth, const Child& child, Timestamp horizon,
                                storage::ApplyBatch* batch);
  void Remember(Child child, storage::ApplyBatch* batch);
  absl::Status ReadChildren();
  // Whether `next` can join a batch. A merge, or a command that must wait, is applied alone.
  bool IsDue(const Chosen& next) const;
  std::vector<Chosen> TakeQueued();

  GroupHome& home_;
  const storage::GroupId group_;
  const std::shared_ptr<const Founding> founding_;
  const ReplicaId self_;
  const bool witness_;
  StateMachine& machine_;
  Listener& listener_;
  runtime::TaskScope& scope_;

  AppliedState state_;
  Slot checkpoint_;
  size_t bytes_since_checkpoint_ = 0;  // The size of the commands applied since then.
  bool checkpoint_due_ = false;
  bool awaits_checkpoint_ = false;  // DemandCheckpoint() is under way.
  std::vector<Child> children_;     // Groups created by splits, sorted by slot.
  bool installed_;
  Slot told_;                 // The last slot reported to the listener.
  Slot added_;                // The last slot passed to Add().
  std::deque<Chosen> queue_;  // Chosen entries not yet reported to the listener.
  bool restored_ = false;
  storage::StoreEpoch epoch_;  // The store's epoch when the state machine was restored.
  uint64_t store_changes_ = 0;
  bool hurried_ = false;
  bool lags_ = false;
  // After EndLag(), there is no batching delay before this time.
  MonotonicTime catches_up_until_ = MonotonicTime::Min();
  // Slots through this one have already waited for one batching delay, and get no second one.
  Slot gathered_through_;
  Signal hurry_;
  bool running_ = false;
  bool stopped_ = false;
  bool paused_ = false;
  bool held_back_ = false;
  runtime::Event ended_;  // Set while not running_.
};

}  // namespace paxos

#endif  // PAXOS_APPLIER_H_
