// TransactionBlock: a session's state between BEGIN and COMMIT: the transaction, its savepoints,
// its changes to settings, its log for a replay, and whether it has failed.
//
// A block is explicit (BEGIN) or implicit (statements sent together). After an error, everything
// except COMMIT, ROLLBACK and ROLLBACK TO fails with 25P02.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_TRANSACTION_BLOCK_H_
#define SQL_ENGINE_FRAME_TRANSACTION_TRANSACTION_BLOCK_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/settings/settings.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transaction/block_log.h"
#include "sql/engine/frame/transaction/explicit_locks.h"
#include "sql/engine/frame/transaction/lock_learner.h"
#include "sql/engine/frame/transaction/sql_transaction.h"

namespace sql {

class TransactionBlock {
 public:
  // All arguments must outlive this object.
  TransactionBlock(LoopShared* database, Settings* settings, SessionRecord* record)
      : database_(*database), settings_(*settings), record_(*record) {}

  bool open() const { return open_; }
  bool is_explicit() const { return explicit_; }
  bool failed() const { return failed_; }
  // Whether an attempt has begun (SqlTransaction::begun()), even one that is now lost.
  bool begun() const { return !loss_.ok() || (transaction_ != nullptr && transaction_->begun()); }
  bool read_only() const { return options_.read_only || writes_refused_; }
  // Whether it holds a lone query whose rows come in parts. Its client has not asked for READ ONLY.
  bool is_one_query() const { return open_ && options_.one_query; }
  Isolation isolation() const { return options_.isolation; }
  // Returns null if no block is open, or if it has failed without savepoints.
  SqlTransaction* transaction() { return transaction_; }
  const SqlTransaction* transaction() const { return transaction_; }

  // Does nothing in an open block. SetMode() can change `options` until the transaction begins.
  void Open(bool is_explicit, SqlTransactionOptions options);
  // Handles BEGIN inside an implicit block.
  void MakeExplicit();
  // Implements SET TRANSACTION. `options` are those of a new transaction in the wanted mode. Fails
  // with 25001 if it is too late for READ WRITE or for another read timestamp.
  absl::Status SetMode(SqlTransactionOptions options);
  // Implements SET TRANSACTION SNAPSHOT. Fails with 25001 after a query or a savepoint.
  absl::Status ImportSnapshot(runtime::Timestamp snapshot);
  // Fails with 25001 if the level differs and the block has run a query or has a savepoint.
  absl::Status SetIsolation(Isolation isolation);

  // Returns the commit timestamp if there was anything to commit. The block stays open for a
  // replay, until EndCommitted() or RollBack().
  runtime::Task<absl::StatusOr<std::optional<runtime::Timestamp>>> Commit(
      const FormatOptions* format);
  void EndCommitted();
  void RollBack();
  // Marks the block as failed. Without savepoints, its transaction is rolled back at once.
  void Fail();

  // Starts a new, empty attempt after the ABORTED `cause`, which loss() returns until Recovered()
  // declares that the log has been replayed. It inherits explicit locks that are still held.
  void Restart(absl::Status cause);
  const absl::Status& loss() const { return loss_; }
  void Recovered() { loss_ = absl::OkStatus(); }
  // Like Restart(), for an attempt that has given way. It stays until one of the next two calls,
  // with the runs of the logged portals and of `running` (TX-GIVE-WAY).
  void SetAside(const BlockStep& running);
  void DropAside();
  void ReturnToAside();
  // Whether the attempt has given way for a conflict, and has not been set aside yet.
  bool may_catch_up() const;
  BlockLog& log() { return log_; }
  LockLearner& learner() { return learner_; }

  // Notes the explicit locks of a step that has succeeded. Between its requests, the client of an
  // explicit block may rely on them, until it rolls the step back (TX-REPLAY).
  void NoteExplicitLocks(const NotedLocks& locks);
  // Call this at the end of a replay. The block may go on only with kHeld.
  runtime::Task<absl::StatusOr<ExplicitLocks::Verdict>> RegainExplicitLocks();

  void Save(std::string name);
  // Fails with 3B001 if there is no such savepoint.
  absl::Status Release(absl::string_view name);
  // Returns the number of the savepoint.
  absl::StatusOr<uint64_t> RollBackTo(absl::string_view name);
  bool has_savepoints() const { return !savepoints_.empty(); }
  // Savepoints are numbered from 1 over the whole session.
  uint64_t last_savepoint() const { return last_savepoint_; }
  uint64_t NewSavepointNumber() { return ++last_savepoint_; }

  // The transaction in which LOCK TABLE takes locks. A snapshot gets a second one for that.
  SqlTransaction& lock_holder();

 private:
  struct Savepoint {
    std::string name;
    std::shared_ptr<SqlTransaction::Savepoint> writes;  // A replay sets it anew.
    Settings::Mark settings;
    bool writes_refused;
    uint64_t number;
    size_t logged;  // The length of the log when it was set, or last rolled back to.
  };
  struct Aside {
    std::vector<SqlTransaction::Savepoint> savepoints = {};
    std::vector<BlockStep::PutBack> portals = {};
  };

  absl::StatusOr<size_t> Find(absl::string_view name) const;
  void MakeTransaction();
  void DropTransaction();
  void Apply(BlockAction action);
  void End();

  LoopShared& database_;
  Settings& settings_;
  SessionRecord& record_;

  bool open_ = false;
  bool explicit_ = false;
  bool failed_ = false;
  SqlTransactionOptions options_;
  bool writes_refused_ = false;  // The block became read-only too late to use a snapshot.
  // A new attempt takes the same address, because open cursors point to it. The other place is for
  // an attempt that is set aside.
  std::array<std::optional<SqlTransaction>, 2> attempts_;
  size_t current_ = 0;
  SqlTransaction* transaction_ = nullptr;  // The current one, if there is any.
  Aside aside_;
  bool stays_in_snapshot_ = false;
  std::optional<SqlTransaction> snapshot_locks_;
  uint64_t last_savepoint_ = 0;
  std::optional<Settings::Mark> settings_before_;
  std::vector<Savepoint> savepoints_;  // Oldest first.
  absl::Status loss_;
  ExplicitLocks explicit_locks_{&database_};
  BlockLog log_;
  LockLearner learner_{&database_.shared(), &settings_, &record_};
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_TRANSACTION_BLOCK_H_
