// SqlTransaction: what the statements of one attempt of a transaction share. It consists of
//   - a Reader, which finds rows and definitions as the isolation level demands (readers/reader.h);
//   - parts, which all follow savepoints and the commit (transaction_parts.h): the catalog, the
//     writes, schema changes, deferred constraints, notifications, cursors and others.
//
// Begins:      at the first read or write of a row. Reading the catalog does not begin it.
// Catalog:     the definitions that it uses must be in force at its commit timestamp
//              (SC-VERSIONED). Otherwise the transaction fails with ABORTED and can be retried.
// Ends:        with Commit(), or with a rollback in the destructor.
// Concurrency: one loop, one call at a time.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_SQL_TRANSACTION_H_
#define SQL_ENGINE_FRAME_TRANSACTION_SQL_TRANSACTION_H_

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/row_access.h"
#include "sql/engine/exec/write/pending_checks.h"
#include "sql/engine/frame/shared/table_changes.h"
#include "sql/engine/frame/transaction/channels.h"
#include "sql/engine/frame/transaction/large_object_calls.h"
#include "sql/engine/frame/transaction/lock_marks.h"
#include "sql/engine/frame/transaction/pending_stamps.h"
#include "sql/engine/frame/transaction/readers/reader.h"
#include "sql/engine/frame/transaction/transaction_core.h"
#include "sql/engine/frame/transaction/transaction_ids.h"
#include "sql/engine/types/error.h"

namespace sql {

// Returns the error 25006 (read-only transaction) for a command such as "INSERT".
inline absl::Status ReadOnlyViolation(absl::string_view command) {
  return SqlError(sqlstate::kReadOnlyTransaction,
                  absl::StrCat("cannot execute ", command, " in a read-only transaction"));
}

class SqlTransaction final : public RowAccess {
 public:
  // All pointers, including those in `options`, must outlive this object.
  SqlTransaction(SchemaService* schema, const SqlTransactionOptions& options);
  ~SqlTransaction() override;

  Reader& reader() { return *reader_; }
  const Reader& reader() const { return *reader_; }

  bool is_snapshot() const { return core_.options.is_snapshot(); }
  // Whether it reads snapshots and can take locks too, as at the weaker levels.
  bool takes_snapshots() const { return isolation() != Isolation::kSerializable && !is_snapshot(); }
  // The level at which its statements are planned.
  Isolation isolation_of_plans() const {
    return is_snapshot() && PlainReadsLock(isolation()) ? Isolation::kSerializableSnapshot
                                                        : isolation();
  }
  bool read_only() const { return core_.options.read_only || writes_refused_; }
  // Makes a transaction that takes locks read-only, or read-write again.
  void RefuseWrites(bool refuse) { writes_refused_ = refuse; }
  // The time that the user has chosen for the reads, by a setting or by SET TRANSACTION SNAPSHOT.
  ReadTime read_time() const;
  Route* route() const { return core_.options.route; }

  bool begun() const { return reader_->begun(); }
  // For a statement that touches no row, but whose effect a new attempt would lose.
  void Begin() { reader_->Begin(); }
  // For the system rows that commit with the statements. Requires a read-write transaction.
  txn::Transaction& underlying();
  // These return nothing for a snapshot, and before the transaction has begun.
  std::optional<txn::TransactionId> id() const;
  const txn::WriteBuffer* writes() const;
  // The result of txid_current(), or 0 before its first call.
  uint64_t number() const { return ids_ != nullptr ? ids_->own() : 0; }

  // These pass the locks from one attempt to the next, as in LazyTransaction. A schema change
  // belongs to the id of its transaction, so an attempt that has made one leaves no locks.
  std::unique_ptr<txn::Transaction> LeaveLocks() {
    return core_.migration == nullptr ? core_.transaction.LeaveLocks() : nullptr;
  }
  void InheritLocks(std::unique_ptr<txn::Transaction> holder) {
    core_.transaction.InheritLocks(std::move(holder));
  }

  // --- Statements ---

  CatalogTask Catalog() { return reader_->NextCatalog(); }
  const sql::Catalog& committed_catalog() const { return reader_->committed_catalog(); }
  // Calls Reader::BeginQuery(), and makes queried() true.
  CatalogTask BeginQuery();
  bool queried() const { return queried_; }
  // Declares that a statement relies on this definition. Reading or writing a table implies that.
  void Use(TableId object) { core_.Use(object); }
  // The same for names that may stand for nothing. See TransactionCatalog::UseNames().
  void UseNames(ObjectId database, std::set<std::string> names) {
    core_.catalog.UseNames(database, std::move(names));
  }
  bool uses_names() const { return core_.catalog.uses_names(); }
  // Call after each read of a plan that outlives its statement. Fails with ABORTED if one of its
  // tables has changed, because the rows may be gone.
  runtime::Task<absl::Status> CheckReadsOf(const PlannedStatement* plan);
  // Returns ABORTED if `error` may stem from an outdated definition, another failure if that cannot
  // be checked, and otherwise `error`.
  runtime::Task<absl::Status> Reconsider(absl::Status error);

  // Declares that the transaction makes only one read. Has no effect after ExpectSeveral().
  void ExpectOneRead() { core_.one_read = !core_.several_statements; }
  bool expects_one_read() const { return core_.one_read; }
  void ExpectSeveral();
  // Lets the transaction's only statement read keys before it locks them (TX-READ-AHEAD), and build
  // on commits that are still being replicated (TX-FOLLOW). Has no effect after ExpectSeveral().
  // `may_draw` says that it may draw ids or read the clock (TX-DRAW).
  void Speculate(bool may_draw);
  // Await this before each effect that an abort cannot take back, apart from those after Commit()
  // or Reconsider(). It checks the reads that are not certain yet (TX-GATE).
  runtime::Task<absl::Status> PassGate(txn::Effect effect) {
    return core_.transaction.PassGate(effect);
  }
  // Makes all further reads take their locks at once (TX-DEFER).
  void StopDeferring() { core_.transaction.StopDeferring(); }
  // Makes later locking reads fail with 55P03 after `timeout`. nullopt means no limit.
  void SetLockTimeout(std::optional<runtime::Duration> timeout) {
    core_.transaction.set_lock_timeout(timeout);
  }
  // After ReadAt() of a point, reads see only the writes before it. A null point ends that.
  txn::ReadPoint TakeReadPoint() { return core_.transaction.TakeReadPoint(); }
  void ReadAt(const txn::ReadPoint& point);

  // --- A block that has only read, as in txn::Transaction (TX-GIVE-WAY) ---

  bool may_give_way() const { return core_.transaction.may_give_way(); }
  std::optional<txn::GivenWay> given_way() const { return core_.transaction.given_way(); }
  bool GiveWay(const absl::Status& cause);
  void YieldAfter(std::optional<runtime::Duration> idle);
  // Call it before a statement that writes or takes explicit locks.
  absl::Status KeepLocks() { return core_.transaction.KeepLocks(); }
  // For work that needs the newest definitions. Returns ABORTED if the block has given way.
  absl::Status CheckInPresent() { return given_way() ? KeepLocks() : absl::OkStatus(); }
  // Makes further reads see all that has been committed so far, or else fail with ABORTED.
  runtime::Task<void> SeeThePresent();

  // --- Parts ---

  // Requires a read-write transaction, and an earlier call of Catalog().
  Migration& migration();
  bool may_change_schema() const { return core_.migration != nullptr; }
  TableChanges& changes() { return changes_; }
  PendingChecks* pending_checks() { return &pending_checks_; }
  PendingStamps& stamps() { return stamps_; }
  TransactionIds& ids();
  LockMarks& lock_marks() { return lock_marks_; }
  ChannelCommands& channel_commands() { return channel_commands_; }
  runtime::Task<absl::StatusOr<Datum>> CallOnLargeObject(LargeObjectCalls::Method method,
                                                         LargeObjectCalls::Call call);
  // The cursors that routines have opened in this attempt. Null until KeepCursors().
  TransactionPart* cursors() { return cursors_.get(); }
  void KeepCursors(std::unique_ptr<TransactionPart> cursors);

  using Savepoint = TransactionParts::Savepoint;
  Savepoint Save() { return core_.parts.Save(); }
  void RollBackTo(const Savepoint& savepoint) { core_.parts.RollBackTo(savepoint); }
  // Returns the timestamp, or nullopt if there was nothing to commit. See commit.h.
  runtime::Task<absl::StatusOr<std::optional<runtime::Timestamp>>> Commit(
      const FormatOptions* format);

  // --- The RowAccess interface, which the reader serves ---

  // A read of keys locks whole rows. A statement narrows its locks through reader().
  ReadTask Read(RowRead read) override;
  absl::Status Write(RowWrite&& write) override;

  // These two serve RowMarks.
  uint64_t TakeMarkNumber() { return ++mark_number_; }
  bool has_deletions() const { return has_deletions_; }
  // The tables into which it has inserted rows, even if it has rolled these back (passing_rows.h).
  struct Insertions {
    absl::InlinedVector<TableId, 4> tables;
    bool warned = false;  // The client knows that streams omit some of the rows.

    bool Has(TableId table) const { return std::ranges::find(tables, table) != tables.end(); }
  };
  Insertions& insertions() { return insertions_; }

 private:
  // Commits the LISTEN and NOTIFY of a transaction that has nothing else to commit.
  runtime::Task<absl::StatusOr<std::optional<runtime::Timestamp>>> CommitChannelCommands();

  TransactionCore core_;
  const std::unique_ptr<Reader> reader_;
  Joined<LockMarks> lock_marks_{&core_.parts, &core_};
  Joined<PendingChecks> pending_checks_{&core_.parts};
  Joined<PendingStamps> stamps_{&core_.parts};
  Joined<ChannelCommands> channel_commands_{&core_.parts};
  Joined<LargeObjectCalls> large_objects_{&core_.parts, this};
  TableChanges changes_;  // The numbers of rows that the statements have changed.

  Insertions insertions_;
  bool writes_refused_ = false;
  bool queried_ = false;
  bool has_deletions_ = false;
  std::unique_ptr<TransactionIds> ids_;  // Null until a statement uses it.
  uint64_t mark_number_ = 0;
  std::unique_ptr<TransactionPart> cursors_;  // Their queries refer to all of the above.
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_SQL_TRANSACTION_H_
