// ShardMachine: the Paxos state machine of a shard. It applies chosen commands after commit wait,
// and determines which reads are safe.
//
// Place:       the host's factory creates one per Group. The participant above it proposes
//              commands, reads from it and listens to its events.
// Two steps:   Apply() has ShardState compute a command's effects. Applied() publishes ("shows")
//              them once the rows are readable: it updates the prepared table, the last commit and
//              the results, and calls the listener. So safe time never runs ahead of the rows.
// Commit wait: a commit at s reaches the store only when TT.After(s) holds on this replica
//              (TX-COMMIT-WAIT). A batch ends before the first command that is not due, so no
//              commit waits for a later one's timestamp.
// Recovery:    after a restart or a reopening of the store, Restored() loads the state and the log
//              is replayed from there. The listener may see events twice.
// Concurrency: one loop.
#ifndef TXN_SHARD_SHARD_MACHINE_H_
#define TXN_SHARD_SHARD_MACHINE_H_

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "paxos/state_machine.h"
#include "runtime/tasks/task.h"
#include "storage/store/store.h"
#include "txn/kernel/load_meter.h"
#include "txn/kernel/prepared_table.h"
#include "txn/kernel/row_cache.h"
#include "txn/shard/commands.h"
#include "txn/shard/history_bound.h"
#include "txn/shard/key_journal.h"
#include "txn/shard/shard_read.h"
#include "txn/shard/shard_state.h"

namespace runtime {
class World;
}
namespace truetime {
class TrueTime;
}

namespace txn {

using runtime::Duration;

struct ShardOptions {
  // How far the horizon stays at least behind the shard's last log entry.
  Duration least_retention() const {
    return history != nullptr ? HistoryBound::kRetentionMin : version_retention;
  }

  // How long a version of a row can be read after it was replaced.
  Duration version_retention = std::chrono::hours(1);
  // If set, it decides which versions are kept, in place of `version_retention`.
  std::shared_ptr<const HistoryBound> history = nullptr;
  // How long the outcome of a transaction is kept, counted from when it began. A transaction that
  // takes longer cannot commit.
  Duration outcome_retention = std::chrono::hours(1);
  // Limit on the outcomes cached in memory.
  size_t recent_outcomes_max = 1000;
  // Limit on the command results kept for proposers. The last batch's results are always kept.
  size_t results_max = 1000;
  // The memory for the row caches of all shards of a node.
  size_t row_cache_bytes = 2 << 20;
  // While that memory has room, a small read of the store also caches this many following rows.
  size_t neighbours_max = 0;
  // For the simulator: compares each hit in the row cache with the store (TX-CACHE).
  bool checks_cache = false;
};

// Receives a shard's events on its loop, once their effects are readable. A callback may query the
// machine, but must not end its group.
class ShardListener {
 public:
  virtual ~ShardListener() = default;

  virtual void Prepared(const PreparedTransaction& prepared) = 0;
  // A transaction's outcome was applied, so its locks can be released.
  virtual void HasEnded(const Ended& ended) = 0;
  // The rows of a transaction that ended with `installing` are complete (TX-STAGE).
  virtual void HasInstalled(const TransactionId&) {}
  // Called after all earlier entries are applied. The lock table is rebuilt from prepared().
  virtual void LeadershipGained(paxos::Ballot ballot) = 0;
  virtual void LeadershipLost(paxos::Ballot ballot) = 0;
  // TX-READ-GUARD: as in paxos::StateMachine.
  virtual Timestamp GuardNeeded() const { return Timestamp::Max(); }
  virtual bool PrepareHandOver() { return true; }
  // TX-BEQUEST: as in paxos::StateMachine. The first leader after a split inherits too.
  virtual std::string Bequeath() { return {}; }
  virtual void Inherit(const std::string& /*bequest*/) {}
  virtual void RangeChanged(const ShardDescriptor& descriptor) = 0;
};

class ShardMachine final : public paxos::StateMachine {
 public:
  // `world` and `truetime` must outlive the machine. `founding` is the group's initial descriptor,
  // the same at all founding members. A replica that joins later may pass {}. Without a `pool`, the
  // row cache has one of its own.
  ShardMachine(runtime::World* world, truetime::TrueTime* truetime, storage::GroupId group,
               ShardDescriptor founding, ShardOptions options,
               std::shared_ptr<RowCachePool> pool = nullptr);

  // Null removes the listener.
  void SetListener(std::shared_ptr<ShardListener> listener) { listener_ = std::move(listener); }

  // --- Command results and outcomes ---

  // Returns nullopt if this replica did not apply the slot itself, or has discarded the result.
  std::optional<CommandResult> ResultOf(storage::Slot slot) const;
  // Returns the transaction's outcome (TX-ONCE), or nullopt if it is undecided or forgotten. May
  // read the disk. Returns UNAVAILABLE while the state is not loaded.
  absl::StatusOr<std::optional<Outcome>> OutcomeOf(const TransactionId& id);
  // Whether the transaction began before the Trim mark, so that its outcome may be forgotten.
  bool TooOld(const TransactionId& id) const { return state_.outcomes().TooOld(id); }
  // The groups that each outcome must still reach. The leader sends them Resolve requests.
  const Outcomes::Waiting& waiting() const { return state_.outcomes().waiting(); }
  const StagingArea& staging() const { return state_.staging(); }
  bool HasStagedFrom(const Key& key) const { return state_.HasStagedFrom(key); }
  // Returns the Trim to propose now to discard old outcomes, if one is due.
  std::optional<Trim> TrimDue() const;
  // Whether the leader should propose a Close for this merged shard.
  bool CloseDue() const {
    return store_ != nullptr && !closed_ && descriptor_.keys.empty() && state_.MayClose();
  }

  // --- Reads ---

  const ShardDescriptor& descriptor() const { return descriptor_; }
  const PreparedTable& prepared() const { return prepared_; }
  // Returns the timestamp up to which the range can no longer change (TX-SAFE-TIME). `paxos_safe`
  // is Group::PaxosSafeTime(), obtained with no suspension since.
  Timestamp SafeTime(const KeyRange& range, Timestamp paxos_safe) const;
  // Returns a past timestamp that sees all commits in the range (LastTS of TX-READ-ONLY). Call it
  // at the leader, after ReadBarrier(). Returns nullopt while a prepared transaction writes in the
  // range; the caller then uses Now().latest.
  std::optional<Timestamp> LastCommit(const KeyRange& range) const;
  // An upper bound on the timestamps of this replica's rows.
  Timestamp newest_commit() const { return last_commit_; }
  // Opens a snapshot read at `at`. Fails with NotSafeYet(), NotInShard(), NoState(), or
  // OUT_OF_RANGE if the versions are no longer kept.
  absl::StatusOr<ShardRead> NewRead(std::vector<KeyRange> ranges, Timestamp at,
                                    Timestamp paxos_safe) const;
  // Whether the ranges are in the shard, and no applied version of it is above `after`.
  bool IsUnchanged(const std::vector<KeyRange>& ranges, Timestamp after) const;
  // Opens a read of the newest rows at the leader. The caller must have locked the ranges in this
  // ballot, which excludes other writers. The group must be current(), so that earlier writes are
  // visible. Fails with NotInShard() or NoState().
  absl::StatusOr<ShardRead> NewLockedRead(std::vector<KeyRange> ranges) const;

  // --- The row cache (TX-CACHE); shard_machine_cache.cc ---

  // Like the reads of RowCache. The timestamp must be safe for the keys, or be Max() as for
  // NewLockedRead(). A read that the shard would refuse is a miss.
  bool GetCached(const Key& key, Timestamp at, std::optional<storage::Cell>* row);
  std::optional<storage::ScanResult> ScanCached(const storage::ScanRequest& request);
  // Returns the timestamp for the RowCache::Fill of a read at `at` that opens its view now. Returns
  // nullopt if that read may not see the newest rows.
  std::optional<Timestamp> FillsSince(Timestamp at) const;
  // Returns the scan for the rows from `key` on that such a read should cache too, if any. The
  // caller sets its timestamp to that of the fill.
  std::optional<storage::ScanRequest> NeighboursFrom(const Key& key) const;
  RowCache& cache() { return cache_; }
  // The loop counts as busy with slow lookups until this time. Further ones then go to a helper.
  runtime::MonotonicTime busy_until() const { return busy_until_; }
  void set_busy_until(runtime::MonotonicTime until) { busy_until_ = until; }

  // The request statistics of this replica.
  LoadMeter& load() { return load_; }
  KeyJournal& journal() { return journal_; }
  OutcomeRecords& outcome_records() { return state_.outcome_records(); }

  // --- paxos::StateMachine ---

  KeySet keys() const override;
  Timestamp horizon() const override;
  // A later part of a prepared transaction may overwrite a version that an earlier one installed.
  Timestamp settled() const override { return prepared_.SafeTime(); }
  runtime::Task<absl::Status> Restored(storage::Store* store, storage::Slot applied,
                                       Timestamp timestamp) override;
  bool Due(const paxos::Command& command) const override;
  bool OnlyReadsAwait(const std::string& command) const override { return IsRoutine(command); }
  runtime::Task<absl::Status> Apply(std::vector<paxos::Command> commands,
                                    storage::ApplyBatch* batch) override;
  bool NeedsCheckpoint() const override { return state_.NeedsCheckpoint(); }
  void Checkpoint(storage::ApplyBatch* batch) override;
  std::vector<paxos::Birth> TakeBirths() override { return std::exchange(births_, {}); }
  std::vector<paxos::Takeover> TakeTakeovers() override { return std::exchange(takeovers_, {}); }
  bool HasRowsOfOthers() const override;
  bool MembersMayChange() const override;
  bool IsOver() const override { return closed_; }
  void Applied(storage::Slot slot, Timestamp timestamp) override;
  void StateLost() override;
  void LeadershipGained(paxos::Ballot ballot) override;
  void LeadershipLost(paxos::Ballot ballot) override;
  bool PrepareHandOver() override { return listener_ == nullptr || listener_->PrepareHandOver(); }
  Timestamp GuardNeeded() const override {
    return listener_ != nullptr ? listener_->GuardNeeded() : Timestamp::Max();
  }
  std::string Bequeath() override;
  void Inherit(const std::string& bequest) override;

 private:
  absl::Status CheckInShard(const std::vector<KeyRange>& ranges) const;
  absl::Status Decide(const std::vector<paxos::Command>& commands, storage::ApplyBatch* batch);
  void Show(const BecamePrepared& change);
  void Show(const Parted& change);
  void Show(const Ended& change);
  void Show(const Installed& change);
  void Show(const RangeDeleted& change);
  void ShowRows(const Ended& change);
  void ShowDescriptor();
  bool MayReadCache(Timestamp at);
  // Stops the process if the store has other rows for the request.
  void CheckHit(storage::ScanRequest request, const std::vector<storage::Row>& rows) const;
  void WriteThrough(const std::vector<Write>& writes, Timestamp committed);

  runtime::World& world_;
  truetime::TrueTime& truetime_;
  const storage::GroupId group_;
  const ShardOptions options_;
  // These enable TX-COMMIT-WAIT and TX-SAFE-TIME. False only in experiments.
  const bool commit_waits_;
  const bool prepared_hold_back_;
  // False in experiments without TX-EPOCH, which leave commits without locks for a checker to find.
  const bool stops_on_damage_;
  std::shared_ptr<ShardListener> listener_;

  ShardState state_;
  storage::Store* store_ = nullptr;  // Null while the state is not loaded and reads are refused.

  // The published state, as of the last Applied() or Restored().
  ShardDescriptor descriptor_;
  bool closed_ = false;
  // False if a merge has taken the rows, even before this shard applies the outcome.
  bool has_rows_ = true;
  PreparedTable prepared_;
  storage::Slot applied_slot_;
  Timestamp applied_ = Timestamp::Min();
  Timestamp last_commit_ = Timestamp::Min();                     // An upper bound on all commits.
  std::deque<std::pair<storage::Slot, CommandResult>> results_;  // Sorted by slot.
  RowCache cache_;
  runtime::MonotonicTime busy_until_ = runtime::MonotonicTime::Min();
  size_t unread_commits_ = 0;  // The commits that a follower has applied since its last read.
  // The last slot and the newest version that may have reached the store, even in a failed batch.
  storage::Slot written_slot_;
  Timestamp newest_written_ = Timestamp::Min();
  KeyJournal journal_{group_};
  bool leading_ = false;
  LoadMeter load_;
  runtime::Counter& applied_rows_;
  absl::Status trouble_;  // The last decoding error, kept so that it is logged only once.
  // The results of the batch in progress.
  std::vector<std::pair<storage::Slot, CommandResult>> decided_;
  std::vector<paxos::Birth> births_;
  std::vector<paxos::Takeover> takeovers_;
};

}  // namespace txn

#endif  // TXN_SHARD_SHARD_MACHINE_H_
