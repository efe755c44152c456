#include "sql/engine/frame/transaction/transaction_block.h"

#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/world/experiments.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"
#include "txn/gateway/writes/write_buffer.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

void TransactionBlock::MakeTransaction() {
  options_.shown_id = &record_.transaction;
  options_.of_block = true;
  stays_in_snapshot_ = false;
  transaction_ = &attempts_.at(current_).emplace(&database_.schema(), options_);
  transaction_->RefuseWrites(writes_refused_);
  for (Savepoint& savepoint : savepoints_) *savepoint.writes = transaction_->Save();
}

void TransactionBlock::DropTransaction() {
  transaction_ = nullptr;
  attempts_.at(current_).reset();
}

bool TransactionBlock::may_catch_up() const {
  if (stays_in_snapshot_ || transaction_ == nullptr) return false;
  const std::optional<txn::GivenWay> given = transaction_->given_way();
  return given && !given->was_idle;
}

void TransactionBlock::SetAside(const BlockStep& running) {
  aside_.portals = log_.Rewind();
  if (running.rewind) aside_.portals.push_back(running.rewind());
  for (const Savepoint& savepoint : savepoints_) aside_.savepoints.push_back(*savepoint.writes);
  loss_ = transaction_->given_way()->cause;
  if (options_.lost_age != nullptr) *options_.lost_age = transaction_->underlying().age();
  record_.transaction.reset();
  current_ = 1 - current_;
  MakeTransaction();
}

void TransactionBlock::DropAside() {
  aside_ = {};
  std::optional<SqlTransaction>& old = attempts_.at(1 - current_);
  old->KeepLocks().IgnoreError();  // It then counts as aborted.
  old.reset();
  record_.transaction = transaction_->id();
}

void TransactionBlock::ReturnToAside() {
  log_.Rewind();
  DropTransaction();
  current_ = 1 - current_;
  transaction_ = &*attempts_.at(current_);
  for (; !aside_.portals.empty(); aside_.portals.pop_back()) aside_.portals.back()();
  for (size_t i = 0; i < savepoints_.size(); ++i) *savepoints_[i].writes = aside_.savepoints[i];
  aside_ = {};
  record_.transaction = transaction_->id();
  stays_in_snapshot_ = true;
  Recovered();
}

void TransactionBlock::Restart(absl::Status cause) {
  loss_ = std::move(cause);
  log_.Rewind();
  if (!snapshot_locks_) record_.table_locks.clear();
  std::unique_ptr<txn::Transaction> holder;
  if (explicit_ && !explicit_locks_.empty() && !explicit_locks_.lost()) {
    holder = transaction_->LeaveLocks();
    database_.world().experiments().Probe(holder == nullptr ? "sql.replay.explicit_lock_lost"
                                                            : "sql.replay.explicit_lock_kept");
  }
  if (holder == nullptr) explicit_locks_.NoteLoss();
  MakeTransaction();
  transaction_->InheritLocks(std::move(holder));
}

void TransactionBlock::NoteExplicitLocks(const NotedLocks& locks) {
  if (locks.modes.empty() || database_.world().experiments().Without("TX-REPLAY/locks")) return;
  explicit_locks_.Add(locks, transaction_->lock_marks().catalog(), last_savepoint_);
  if (explicit_) transaction_->underlying().PromiseLocks();
}

Task<absl::StatusOr<ExplicitLocks::Verdict>> TransactionBlock::RegainExplicitLocks() {
  if (explicit_) co_return co_await explicit_locks_.Regain(transaction());
  // The client has not relied on the old locks, but after a BEGIN it may rely on the new ones.
  explicit_locks_.RollBackTo(0);
  NoteExplicitLocks(transaction_->lock_marks().all());
  co_return ExplicitLocks::Verdict::kHeld;
}

void TransactionBlock::MakeExplicit() {
  explicit_ = true;
  if (!explicit_locks_.empty() && transaction_ != nullptr && transaction_->id())
    transaction_->underlying().PromiseLocks();
}

void TransactionBlock::Apply(BlockAction action) {
  if (loss_.ok() && transaction_ != nullptr) action.apply(transaction_);
  log_.Add(std::move(action));
}

SqlTransaction& TransactionBlock::lock_holder() {
  if (!transaction_->is_snapshot()) return *transaction_;
  if (!snapshot_locks_) snapshot_locks_.emplace(&database_.schema(), SqlTransactionOptions());
  return *snapshot_locks_;
}

void TransactionBlock::Open(bool is_explicit, SqlTransactionOptions options) {
  if (open_) return;
  open_ = true;
  explicit_ = is_explicit;
  options_ = std::move(options);
  settings_before_ = settings_.Save();
  MakeTransaction();
}

absl::Status TransactionBlock::SetMode(SqlTransactionOptions options) {
  if (transaction_ == nullptr)
    return InternalError("the mode of a transaction is set outside a block");
  if (options_.imported && !options.time.is_past()) options.time = options_.time;
  if (read_only() == options.read_only && options_.time == options.time) return absl::OkStatus();
  // ROLLBACK TO restores the mode, so after a savepoint the kind of transaction has to stay. Locks
  // of a snapshot would block its own writes.
  const bool has_snapshots =
      options_.imported || (transaction_->takes_snapshots() && transaction_->queried());
  if (!begun() && !has_snapshots &&
      ((savepoints_.empty() && !snapshot_locks_) || (options_.read_only && options.read_only))) {
    options_ = options;
    writes_refused_ = false;
    MakeTransaction();
    return absl::OkStatus();
  }
  if (!options.read_only) {
    return SqlError(sqlstate::kActiveTransaction,
                    savepoints_.empty()
                        ? "transaction read-write mode must be set before any query"
                        : "cannot set transaction read-write mode inside a read-only transaction");
  }
  if (options_.time != options.time) {
    return SqlError(sqlstate::kActiveTransaction, "transaction mode must be set before any query");
  }
  writes_refused_ = true;
  transaction_->RefuseWrites(true);
  return absl::OkStatus();
}

absl::Status TransactionBlock::ImportSnapshot(Timestamp snapshot) {
  if (transaction_ == nullptr) return InternalError("a snapshot is imported outside a block");
  if (begun() || transaction_->queried() || !savepoints_.empty() || options_.imported) {
    return SqlError(sqlstate::kActiveTransaction,
                    "SET TRANSACTION SNAPSHOT must be called before any query");
  }
  options_.imported = snapshot;
  if (options_.read_only) options_.time = {.at = snapshot};
  MakeTransaction();
  return absl::OkStatus();
}

absl::Status TransactionBlock::SetIsolation(Isolation isolation) {
  if (transaction_ == nullptr)
    return InternalError("the level of a transaction is set outside a block");
  if (isolation == options_.isolation) return absl::OkStatus();
  if (begun() || transaction_->queried() || snapshot_locks_ || options_.imported) {
    return SqlError(sqlstate::kActiveTransaction,
                    "SET TRANSACTION ISOLATION LEVEL must be called before any query");
  }
  if (!savepoints_.empty()) {
    return SqlError(sqlstate::kActiveTransaction,
                    "SET TRANSACTION ISOLATION LEVEL must not be called in a subtransaction");
  }
  options_.isolation = isolation;
  MakeTransaction();
  return absl::OkStatus();
}

void TransactionBlock::End() {
  learner_.EndBlock(&log_);
  log_.Clear();
  loss_ = absl::OkStatus();
  explicit_locks_.RollBackTo(0);
  DropTransaction();
  savepoints_.clear();
  settings_before_.reset();
  snapshot_locks_.reset();
  record_.table_locks.clear();
  open_ = explicit_ = failed_ = writes_refused_ = false;
}

Task<absl::StatusOr<std::optional<Timestamp>>> TransactionBlock::Commit(
    const FormatOptions* format) {
  if (!open_ || failed_) co_return InternalError("there is no transaction to commit");
  SqlTransaction& holder = snapshot_locks_ ? *snapshot_locks_ : *transaction_;
  const bool writes = holder.writes() != nullptr && !holder.writes()->empty();
  if (explicit_ || writes) holder.lock_marks().Require();
  // For a snapshot, this confirms that its table locks were held to the end.
  absl::StatusOr<std::optional<Timestamp>> committed = co_await holder.Commit(format);
  if (committed.ok() && snapshot_locks_ && !transaction_->channel_commands().empty()) {
    committed = co_await transaction_->Commit(format);
  }
  co_return committed;
}

void TransactionBlock::EndCommitted() {
  settings_.Commit();
  End();
}

void TransactionBlock::RollBack() {
  if (!open_) return;
  settings_.RollBackTo(*settings_before_);
  End();
}

void TransactionBlock::Fail() {
  if (!open_) return;
  failed_ = true;
  // Without savepoints the block cannot recover, so release its locks now.
  if (!savepoints_.empty()) return;
  log_.Drop("it has failed");
  DropTransaction();
  snapshot_locks_.reset();
  record_.table_locks.clear();
}

void TransactionBlock::Save(std::string name) {
  const auto writes = std::make_shared<SqlTransaction::Savepoint>();
  Apply({.apply = [writes](SqlTransaction* attempt) { *writes = attempt->Save(); }});
  savepoints_.push_back({std::move(name), writes, settings_.Save(), writes_refused_,
                         NewSavepointNumber(), log_.steps().size()});
}

absl::StatusOr<size_t> TransactionBlock::Find(absl::string_view name) const {
  for (size_t i = savepoints_.size(); i > 0; --i) {
    if (savepoints_[i - 1].name == name) return i - 1;
  }
  if (failed_ && transaction_ == nullptr) {
    return SqlError({.sqlstate = sqlstate::kFailedTransaction,
                     .message = "the transaction was rolled back, with its savepoints",
                     .hint = "End it with ROLLBACK, and try it again from its beginning."});
  }
  return SqlError(sqlstate::kInvalidSavepoint,
                  absl::StrCat("savepoint \"", name, "\" does not exist"));
}

absl::Status TransactionBlock::Release(absl::string_view name) {
  ASSIGN_OR_RETURN(const size_t index, Find(name));
  writes_refused_ = savepoints_[index].writes_refused;
  transaction_->RefuseWrites(writes_refused_);
  savepoints_.erase(savepoints_.begin() + static_cast<int64_t>(index), savepoints_.end());
  return absl::OkStatus();
}

absl::StatusOr<uint64_t> TransactionBlock::RollBackTo(absl::string_view name) {
  ASSIGN_OR_RETURN(const size_t index, Find(name));
  savepoints_.erase(savepoints_.begin() + static_cast<int64_t>(index) + 1, savepoints_.end());
  // At SERIALIZABLE, what a block has read must hold even after a rollback.
  if (transaction_->takes_snapshots()) {
    using Fate = LoggedStep::Fate;
    log_.NoteRollBack(std::exchange(savepoints_.back().logged, log_.steps().size()),
                      failed_ && !loss_.ok() ? Fate::kLost : Fate::kRolledBack);
  }
  explicit_locks_.RollBackTo(savepoints_.back().number);
  const std::shared_ptr<SqlTransaction::Savepoint> writes = savepoints_.back().writes;
  Apply({.apply = [writes](SqlTransaction* attempt) { attempt->RollBackTo(*writes); }});
  settings_.RollBackTo(savepoints_.back().settings);
  writes_refused_ = savepoints_.back().writes_refused;
  transaction_->RefuseWrites(writes_refused_);
  failed_ = false;
  return savepoints_.back().number;
}

}  // namespace sql
