// ShardState: a shard's replicated transaction state, and the effect of each command on that state
// and on the rows. Every replica gets the same result, however the commands are batched.
//
// Place:       part of ShardMachine, which passes it commands in log order. It reads old outcomes
//              from the store and adds its writes to a batch: rows at once, all else at the next
//              checkpoint. Most transactions prepare, end and are delivered between two
//              checkpoints, so only their outcome records are written.
// States:      the commands move a transaction through these states in one group:
//
//                      Prepare          Resolve, Decide       Trim, once delivered
//      nothing known ------------> prepared ---------> ended -----------------------> too old
//         |     |                                        ^                               ^
//         |     +----------------------------------------+                               |
//         |             Commit, Abort, Resolve (an abort)                                |
//         +------------------------------------------------------------------------------+
//                                          Trim
//
// Invariants:  (1) An outcome never changes (TX-ONCE), and a forgotten transaction gets no new one.
//              (2) Only a Decide or Resolve ends a prepared transaction (TX-2PC). (3) Rows are
//              written once, at the commit timestamp. (4) No commit is above `valid_through`
//              (TX-READ-GUARD) or outside the shard's keys. (5) The state after a slot depends
//              only on the commands up to it: changes since the checkpoint override the store.
// Fatal:       the process stops if a commit arrives for a transaction that this group never
//              prepared, has aborted, or committed at another timestamp. Data is already lost then.
//              A loss that the operator accepted in a repair is only reported.
// Crash:       Restore() loads the last checkpoint (shard_records.h). Later commands are replayed
//              and write the same rows again.
// Concurrency: one loop. No method suspends, but Trim and lookups of old outcomes read the disk.
// Paper:       Corbett et al. 2012, 4.2.1. Differences: outcomes are kept by transaction id, for
//              repeated requests, and forgotten by the age of the id.
#ifndef TXN_SHARD_SHARD_STATE_H_
#define TXN_SHARD_SHARD_STATE_H_

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "paxos/state_machine.h"
#include "storage/store/apply_batch.h"
#include "storage/store/store.h"
#include "storage/store/view.h"
#include "txn/kernel/outcomes.h"
#include "txn/kernel/prepared_table.h"
#include "txn/shard/commands.h"
#include "txn/shard/outcome_records.h"
#include "txn/shard/shard_records.h"
#include "txn/shard/staging_area.h"

namespace txn {

// A transaction was prepared.
struct BecamePrepared {
  PreparedTable::Entry transaction;
};

// A split moved part of a prepared transaction to the new shard. `rest` stays here (SH-SPLIT).
struct Parted {
  PreparedTable::Entry rest;
};

// The rows that a commit wrote, or null if there are none.
using WrittenRows = std::shared_ptr<const std::vector<Write>>;

// A transaction has ended.
struct Ended {
  TransactionId id;
  Outcome outcome;
  bool was_prepared = false;
  WrittenRows written = {};
  // Set if the transaction committed with staged parts. It stays prepared as this entry.
  PreparedTable::Entry installing = {};
  bool writes_lost = false;  // It committed, but a repair had given up its prepare.
};

// All staged parts of a committed transaction have become rows (TX-STAGE).
struct Installed {
  TransactionId id;
};

// All rows of these keys were deleted (TX-DROP). The end of that transaction follows.
struct RangeDeleted {
  KeySet keys;
  Timestamp at;
};

using ShardChange = std::variant<BecamePrepared, Parted, Ended, Installed, RangeDeleted>;

class ShardState {
 public:
  // `founding` is the group's initial descriptor, used until the store has one. A replica that
  // joins later passes generation 0, and takes the keys from the store's applied state.
  ShardState(storage::GroupId group, ShardDescriptor founding, size_t recent_outcomes_max);
  ShardState(const ShardState&) = delete;
  ShardState& operator=(const ShardState&) = delete;

  // Loads the state. `store` must stay valid for all calls until the next Restore().
  absl::Status Restore(storage::Store* store);

  // --- A batch ---

  // Applies a command with entry timestamp `t`, and adds its writes to `batch`. An error comes from
  // the store, and must be followed by Restore().
  absl::StatusOr<CommandResult> Apply(ShardCommand command, Timestamp t,
                                      storage::ApplyBatch* batch);
  // Call after the batch's last command.
  void EndBatch();
  // Returns the shard that the last command split off, if any. The caller fills in its slot.
  std::optional<paxos::Birth> TakeBirth() { return std::exchange(birth_, std::nullopt); }
  // Returns the shard that the last command merged into this one, if any.
  std::optional<paxos::Takeover> TakeTakeover() { return std::exchange(takeover_, std::nullopt); }
  // Returns the size of the staged rows that were installed since the last call.
  size_t TakeInstalledBytes() { return std::exchange(installed_bytes_, 0); }
  // Whether the next batch needs a checkpoint because the descriptor, the closed flag or the staged
  // parts changed.
  bool NeedsCheckpoint() const;
  // Adds all changes since the last checkpoint, except rows, after the batch's last command.
  void Checkpoint(storage::ApplyBatch* batch);
  // Call when the batch is in the store. Returns its changes in command order.
  std::vector<ShardChange> Written();

  // --- Queries, which include the batch in progress ---

  const ShardDescriptor& descriptor() const { return descriptor_; }
  // The keys whose rows this replica stores. A merged shard keeps its rows until the left shard's
  // replica on this node takes them (SH-MERGE).
  const KeySet& rows() const { return rows_; }
  // A merged shard may close once it has no keys and all its outcomes are forgotten (SH-MERGE).
  bool MayClose() const;
  bool closed() const { return closed_; }
  const std::map<TransactionId, PreparedTable::Entry>& prepared() const { return prepared_; }
  const Outcomes& outcomes() const { return outcomes_; }
  OutcomeRecords& outcome_records() { return outcome_records_; }
  const StagingArea& staging() const { return staging_; }
  // Whether a large transaction writes `key` or a later one. Those keys cannot leave the shard.
  bool HasStagedFrom(const Key& key) const;
  // The locks that the parent's split handed over. Empty once a command is applied.
  const std::string& split_locks() const { return split_locks_; }
  // Returns nullopt if the transaction is undecided or forgotten.
  absl::StatusOr<std::optional<Outcome>> OutcomeOf(const TransactionId& id);

 private:
  absl::StatusOr<CommandResult> Apply(Commit* commit, Timestamp t);
  absl::StatusOr<CommandResult> Apply(DeleteRange* deletion, Timestamp t);
  absl::StatusOr<CommandResult> Apply(Prepare* prepare, Timestamp t);
  absl::StatusOr<CommandResult> Apply(Decide* decide, Timestamp t);
  absl::StatusOr<CommandResult> Apply(Abort* abort, Timestamp t);
  absl::StatusOr<CommandResult> Apply(Resolve* resolve, Timestamp t);
  absl::StatusOr<CommandResult> Apply(OutcomeBatch* outcomes, Timestamp t);
  absl::StatusOr<CommandResult> Apply(Forget* forget, Timestamp t);
  absl::StatusOr<CommandResult> Apply(Trim* trim, Timestamp t);
  absl::StatusOr<CommandResult> Apply(Split* split, Timestamp t);
  absl::StatusOr<CommandResult> Apply(Divide* divide, Timestamp t);
  absl::StatusOr<CommandResult> Apply(Offer* offer, Timestamp t);
  absl::StatusOr<CommandResult> Apply(Merge* merge, Timestamp t);
  absl::StatusOr<CommandResult> Apply(Close* close, Timestamp t);
  absl::StatusOr<CommandResult> Apply(Stage* stage, Timestamp t);
  absl::StatusOr<CommandResult> Apply(Unstage* unstage, Timestamp t);

  // Returns the result for a transaction that is already prepared, ended or too old. Returns
  // nullopt for a new transaction.
  absl::StatusOr<std::optional<CommandResult>> Known(const TransactionId& id);
  absl::StatusOr<bool> HaveCommitted(const std::vector<TransactionId>& ids);
  bool InRange(const std::vector<Write>& writes) const;
  // Leaves the shard without keys when its merge offer commits.
  void GiveKeysAway();
  // Whether locks that were granted in that generation still hold.
  bool IsOf(uint64_t generation) const {
    return generation == 0 || generation == descriptor_.generation;
  }
  CommandResult WrongRange() const;
  void WriteRows(const std::vector<Write>& writes, Timestamp s);
  // Records an outcome that must still reach the groups in `waiting`.
  CommandResult End(const TransactionId& id, Outcome outcome, std::vector<GroupId> waiting,
                    WrittenRows written = nullptr);
  CommandResult EndPrepared(const PreparedTable::Entry& prepared, Outcome outcome, Timestamp t,
                            bool early = false);
  // Records a coordinator's outcome for a transaction that this group does not know.
  CommandResult EndUnprepared(const TransactionId& id, Outcome outcome);
  bool MayBeLost(const TransactionId& id) const { return id.begun <= repaired_through_; }
  ShardMeta Meta() const;
  absl::StatusOr<std::optional<Outcome>> Find(const TransactionId& id);
  absl::StatusOr<storage::View*> view();

  const storage::GroupId group_;
  const ShardDescriptor founding_;
  storage::Store* store_ = nullptr;
  storage::StoreEpoch epoch_;  // The store's epoch at the last Restore().

  ShardDescriptor descriptor_;
  KeySet rows_;
  bool closed_ = false;
  std::map<TransactionId, PreparedTable::Entry> prepared_;
  // Whether a merge offer is prepared, which blocks all writes (SH-MERGE).
  bool offers_keys_ = false;
  Outcomes outcomes_;
  OutcomeRecords outcome_records_{group_};
  StagingArea staging_;
  std::string split_locks_;
  std::optional<Timestamp> repaired_through_;

  // The records as of the last checkpoint. The meta is absent until it is first stored.
  std::optional<ShardMeta> stored_meta_;
  std::map<TransactionId, PreparedTable::Entry> stored_prepared_;
  bool stored_split_locks_ = false;

  // The state of the batch in progress.
  storage::ApplyBatch* batch_ = nullptr;
  std::optional<storage::View> view_;  // Created on first use.
  std::vector<ShardChange> changes_;
  std::optional<paxos::Birth> birth_;
  std::optional<paxos::Takeover> takeover_;
  bool has_checkpoint_ = false;
  size_t installed_bytes_ = 0;
};

}  // namespace txn

#endif  // TXN_SHARD_SHARD_STATE_H_
