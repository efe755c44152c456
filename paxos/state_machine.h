// StateMachine: the state that a group replicates. Higher layers implement it, once per replica.
//
// Place:       owned by the Group, called by it alone, on its loop.
// Order:       Restored() is called first, and again after a snapshot or after the store is
//              reopened, possibly with an earlier state. Between those calls, batches are applied
//              one at a time in slot order, each slot once. LeadershipGained() and LeadershipLost()
//              alternate.
// Own state:   state keys that begin with 0xff are reserved for the group (records.h), and those
//              that begin with storage::kDeletedRangePrefix for the store.
// Checkpoints: after a crash, the entries since the last checkpoint are applied again. A machine
//              that reads no rows in Apply() may defer its other writes to the checkpoint, because
//              replay rewrites the same rows.
// Witnesses:   a witness runs the machine too, but the rows of its batches are dropped. A machine
//              that splits or merges must not let that depend on rows.
// Determinism: the same commands at the same slots make the same changes on every replica.
#ifndef PAXOS_STATE_MACHINE_H_
#define PAXOS_STATE_MACHINE_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "paxos/kernel/ballot.h"
#include "paxos/kernel/entry.h"
#include "runtime/tasks/task.h"
#include "storage/ids.h"
#include "storage/key_set.h"
#include "storage/store/apply_batch.h"

namespace storage {
class Store;
}

namespace paxos {

class Group;

// A chosen command.
struct Command {
  Slot slot;
  Timestamp timestamp;
  std::shared_ptr<const std::string> bytes;  // Never null.
};

// A new group that a split creates from part of this group's keys (SH-SPLIT). The rows stay in
// place. Its members are those of this group at the split, except for learners.
struct Birth {
  storage::GroupId group;  // A fresh id.
  Slot slot;               // The slot of the split command.
  Timestamp timestamp;
  // Bounds the timestamps that the parent's leaders promised. The new group assigns above it.
  Timestamp floor;
  storage::KeySet keys;  // The keys() of the new group's state machine.
  storage::ApplyBatch state;
};

// A group whose keys and rows are merged into this group (SH-MERGE). Its replicas are on the same
// nodes in the same roles, and it changes no rows from `slot` on.
struct Takeover {
  storage::GroupId group;
  Slot slot;
};

class StateMachine {
 public:
  virtual ~StateMachine() = default;

  // The group's keys as of the last Restored() or Apply(). A snapshot covers all their ranges. The
  // keys of the groups on one node do not overlap.
  virtual storage::KeySet keys() const = 0;

  // The oldest timestamp that may still be read. Garbage collection keeps only each row's newest
  // version at or below it; Min() keeps all. It must not exceed the timestamp of any future write.
  // The group ensures that for writes at their entry's timestamp.
  virtual Timestamp horizon() const { return Timestamp::Min(); }
  // No future write is at or below this timestamp, so rows up to it may be folded into files. The
  // group ensures that as for horizon().
  virtual Timestamp settled() const { return horizon(); }

  // Reloads in-memory state from `store`, which is at slot `applied` (0 is the initial state).
  // `store` is valid until the next Restored() or StateLost(). Any error except cancellation counts
  // as a store failure, and the call is retried.
  virtual runtime::Task<absl::Status> Restored(storage::Store* store, Slot applied,
                                               Timestamp timestamp) = 0;

  // Whether Apply() can execute this command without waiting. Other commands are applied alone, so
  // that they do not delay the rest of a batch.
  virtual bool Due(const Command&) const { return true; }

  // Whether only a read at this replica could wait for the command. If not, a follower that gets it
  // stops lagging (PX-LAG).
  virtual bool OnlyReadsAwait(const std::string& /*command*/) const { return true; }

  // Adds the commands' changes to `batch`, which outlives the task. May wait (TX-COMMIT-WAIT), and
  // is cancelled when the group ends. Any other error counts as a store failure, and Restored()
  // follows.
  virtual runtime::Task<absl::Status> Apply(std::vector<Command> commands,
                                            storage::ApplyBatch* batch) = 0;

  // Whether the last Apply() needs a checkpoint in the same batch. Otherwise one follows later.
  virtual bool NeedsCheckpoint() const { return true; }
  // Appends to `batch` the writes deferred since the last checkpoint.
  virtual void Checkpoint(storage::ApplyBatch* /*batch*/) {}

  // Returns the groups that the last Apply() split off. Called once after each Apply().
  virtual std::vector<Birth> TakeBirths() { return {}; }

  // Returns the groups that the last Apply() merged into this one. A merge command is never Due(),
  // so it is applied alone.
  virtual std::vector<Takeover> TakeTakeovers() { return {}; }

  // Whether this replica still stores rows that now belong to another group, which may claim them.
  virtual bool HasRowsOfOthers() const { return false; }
  // Whether membership changes are allowed now.
  virtual bool MembersMayChange() const { return true; }

  // Whether an applied command has ended the group, so that its replicas should be removed.
  virtual bool IsOver() const { return false; }

  // Reports that the last batch is readable in the store, and all slots through `slot` are applied.
  virtual void Applied(Slot slot, Timestamp timestamp) = 0;

  // Reports that the state is lost, damaged or about to be replaced by a snapshot. It must not be
  // read until Restored().
  virtual void StateLost() = 0;

  // The replica now leads under `ballot`, and has applied all earlier chosen entries.
  virtual void LeadershipGained(Ballot ballot) = 0;
  // The replica no longer leads under `ballot`. Its lease may have ended before this call.
  virtual void LeadershipLost(Ballot ballot) = 0;

  // Returns the highest timestamp that still needs Group::Guard(). A hand-over waits for no more.
  virtual Timestamp GuardNeeded() const { return Timestamp::Max(); }
  // Announces a hand-over while the group still serves, so that guards can run out. It is called
  // until it returns true, or for `hand_over_max`.
  virtual bool PrepareHandOver() { return true; }
  // Returns the leader's unlogged state for its successor, a few megabytes at most. Called at the
  // end of a hand-over, when the replica has stopped serving, before LeadershipLost(). If a group's
  // first leader hands over before LeadershipGained(), it returns what the split left for it.
  virtual std::string Bequeath() { return {}; }
  // Delivers that state right after LeadershipGained(), unless another leader may have served in
  // between.
  virtual void Inherit(const std::string& /*bequest*/) {}
};

// Makes the state machine of a group that is created, joined or recovered here.
using StateMachineFactory = std::function<std::unique_ptr<StateMachine>(storage::GroupId)>;

}  // namespace paxos

#endif  // PAXOS_STATE_MACHINE_H_
