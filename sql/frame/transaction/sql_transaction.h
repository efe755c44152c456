// SqlTransaction: the state that one transaction's statements share: locks and writes or a
// snapshot, the catalog, schema changes and deferred constraints.
//
// Begins:      at the first read or write of a row. Reading the catalog does not begin it.
// Catalog:     the definitions that it uses must be in force at its commit timestamp
//              (SC-VERSIONED). Otherwise the transaction fails with ABORTED and can be retried.
// Read only:   rows come from snapshots, without locks. Writes fail with 25006.
// Isolation:   at SERIALIZABLE, all reads lock. At the weaker levels, plain reads see a snapshot
//              under the transaction's own writes: one for each query at READ COMMITTED, and one
//              for all at REPEATABLE READ (TX-LEVELS).
// Ends:        with Commit(), or with a rollback in the destructor.
// Concurrency: one loop, one call at a time.
#ifndef SQL_FRAME_TRANSACTION_SQL_TRANSACTION_H_
#define SQL_FRAME_TRANSACTION_SQL_TRANSACTION_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "runtime/task.h"
#include "runtime/time.h"
#include "sql/exec/row_access.h"
#include "sql/exec/write/pending_checks.h"
#include "sql/frame/shared/table_changes.h"
#include "sql/frame/transaction/altered_tables.h"
#include "sql/frame/transaction/channels.h"
#include "sql/frame/transaction/large_object_calls.h"
#include "sql/frame/transaction/lock_marks.h"
#include "sql/frame/transaction/pending_stamps.h"
#include "sql/frame/transaction/read_time.h"
#include "sql/migration/migration.h"
#include "sql/types/error.h"
#include "txn/gateway/gateway.h"
#include "txn/gateway/timeline.h"

namespace sql {

class HeldLocks;
class Route;
struct SessionRecord;
struct StatementTally;

struct SqlTransactionOptions {
  bool read_only = false;
  ReadTime time = {};  // Applies only to a read-only transaction.
  const std::vector<runtime::NodeId>* neighbours = nullptr;  // Must be set if `time` is bounded.
  Isolation isolation = Isolation::kSerializable;
  bool one_query = false;  // If read-only, the transaction needs just one snapshot at any level.
  // A read-only transaction may write temporary tables. In place of SERIALIZABLE it then runs at
  // REPEATABLE READ, which reads the same snapshot, and no other session sees those tables.
  bool writes_temporary = false;
  // From SET TRANSACTION SNAPSHOT. A read-only transaction has it in `time` too.
  std::optional<runtime::Timestamp> imported = {};
  // Carries the age across retries (TX-LOCKS). The transaction inherits an age stored here, and
  // stores its own if it is aborted. If null, it starts as the youngest transaction.
  std::optional<txn::Age>* lost_age = nullptr;
  // If not null, receives the timeline of a read-write transaction's commit.
  std::vector<txn::TimelineStep>* timeline = nullptr;
  // If not null, learns of the commit or the abort of a read-write transaction.
  StatementTally* tally = nullptr;
  // If not null, holds the transaction's id while it has one, for the session views.
  std::optional<txn::TransactionId>* shown_id = nullptr;
  // If not null, the session that the error of a deadlock names for this transaction.
  const SessionRecord* session = nullptr;
  // If not null, writes commit only while these advisory locks are held.
  const HeldLocks* advisory_locks = nullptr;
  // If not null, the time that the statement's aborted attempts have waited for locks. It counts
  // against lock_timeout, which would otherwise start anew with each attempt.
  runtime::Duration* lock_waited = nullptr;
  // If not null, sees the keys that plans use. The transaction is the statement's own.
  Route* route = nullptr;
  std::optional<txn::Delegation> delegation = {};  // Set if the statement was forwarded.
};

// Returns the error 25006 (read-only transaction) for a command such as "INSERT".
inline absl::Status ReadOnlyViolation(absl::string_view command) {
  return SqlError(sqlstate::kReadOnlyTransaction,
                  absl::StrCat("cannot execute ", command, " in a read-only transaction"));
}

// The cursors that routines have opened in one attempt. sql/commands implements it.
class AttemptCursors {
 public:
  virtual ~AttemptCursors() = default;
  virtual uint64_t Save() const = 0;
  // Closes the cursors that were opened after Save() returned `mark`.
  virtual void RollBackTo(uint64_t mark) = 0;
};

class SqlTransaction final : public RowAccess {
 public:
  // All pointers, including those in `options`, must outlive this object.
  SqlTransaction(SchemaService* schema, SqlTransactionOptions options);
  ~SqlTransaction() override;

  bool read_only() const { return options_.read_only || writes_refused_; }
  // Whether the transaction is a single snapshot that can take no lock.
  bool is_snapshot() const {
    return options_.read_only && (isolation() == Isolation::kSerializable || options_.one_query ||
                                  options_.time.is_past());
  }
  // Whether it reads snapshots and can take locks too, as at the weaker levels.
  bool takes_snapshots() const { return isolation() != Isolation::kSerializable && !is_snapshot(); }
  // Makes a transaction that takes locks read-only, or read-write again.
  void RefuseWrites(bool refuse) { writes_refused_ = refuse; }
  // Whether a new attempt would lose something: locks, writes or the snapshot of all queries.
  bool begun() const { return rows_ != nullptr || block_snapshot_.has_value(); }
  bool queried() const { return queried_; }
  // The time that the user has chosen for the reads, by a setting or by SET TRANSACTION SNAPSHOT.
  ReadTime read_time() const {
    return options_.time.is_past() ? options_.time : ReadTime{.at = options_.imported};
  }
  // For a statement that touches no row, but whose effect a new attempt would lose.
  void Begin() { Rows(); }
  // For the system rows that commit with the statements. Requires a read-write transaction.
  txn::Transaction& underlying() {
    Begin();
    return *transaction_;
  }
  // Returns nullopt for a snapshot, and before the transaction has begun.
  std::optional<txn::TransactionId> id() const;
  // The result of txid_current(), or 0 before its first call.
  int64_t number() const { return number_; }
  void set_number(int64_t number) { number_ = number; }

  Route* route() const { return options_.route; }

  // --- Queries ---

  // Whether a lone query with bounded staleness has yet to get its timestamp. ExpectTables() then
  // says which tables must be readable at it.
  bool wants_tables() const { return options_.one_query && !several_ && chooses_time(); }
  void ExpectTables(std::vector<TableId> tables) { expected_tables_ = std::move(tables); }
  // Takes the snapshot of the next query, if the level has one, and returns the catalog for it.
  runtime::Task<absl::StatusOr<std::shared_ptr<const sql::Catalog>>> BeginQuery();
  // Call with the query's plan before it runs. Fails with 40001 if a definition that it uses is too
  // new for the snapshot, or too old for a write.
  runtime::Task<absl::Status> Admit(const PlannedStatement* plan);
  // The timestamp that the last BeginQuery() chose. Meaningless unless takes_snapshots().
  runtime::Timestamp query_snapshot() const { return query_snapshot_; }
  // Makes plain reads see this result of query_snapshot(). Returns the previous one.
  runtime::Timestamp UseSnapshot(runtime::Timestamp snapshot) {
    return std::exchange(read_at_, snapshot);
  }
  // The snapshot at which another attempt must repeat the last query. Nullopt means a new one.
  std::optional<runtime::Timestamp> statement_snapshot() const;
  // Makes the next query use this result of an earlier attempt's statement_snapshot().
  void RepeatStatementAt(std::optional<runtime::Timestamp> snapshot) { repeat_at_ = snapshot; }

  // --- The schema ---

  // Returns the catalog with which to plan the next statement.
  runtime::Task<absl::StatusOr<std::shared_ptr<const Catalog>>> Catalog();
  // Gives a new snapshot a catalog that may be outdated. It must then read no table (diagnosis.h).
  void AssumeCatalog(std::shared_ptr<const sql::Catalog> catalog) {
    lease_ = {std::move(catalog), runtime::Timestamp::Max()};
    assumes_catalog_ = true;
  }
  // Returns the last result of Catalog() or BeginQuery(), with the roles and comments if it lacks
  // them. A read of the past gets those of the present, so that it shows no former password.
  runtime::Task<absl::StatusOr<std::shared_ptr<const sql::Catalog>>> CatalogWithRoles();
  // Whether that catalog may lack changes that had committed when the statement began.
  bool has_old_catalog() const {
    return is_snapshot() ? past_.has_value() || begun() : takes_snapshots() && !new_snapshot_;
  }
  // Returns that catalog without the transaction's own changes.
  const sql::Catalog& committed_catalog() const {
    return is_snapshot() ? *lease_.catalog : *catalog_.committed();
  }
  // Declares that a statement relies on this definition. Reading or writing a table implies that.
  void Use(TableId object);
  // Requires a read-write transaction, and an earlier call of Catalog().
  Migration& migration();
  // Call these before and after the work on rows of a step that Migration::Apply() has applied.
  runtime::Task<absl::Status> BeforeRowWork(const SchemaStep* step);
  runtime::Task<absl::Status> AfterRowWork(const SchemaStep* step);
  const AlteredTables& altered() const { return altered_; }
  // Call after each read of a plan that outlives its statement. Fails with ABORTED if one of its
  // tables has changed, because the rows may be gone.
  runtime::Task<absl::Status> CheckReadsOf(const PlannedStatement* plan);
  // Returns ABORTED if `error` may stem from an outdated definition, and otherwise `error`.
  runtime::Task<absl::Status> Reconsider(absl::Status error);

  // Fails with 57P03 if the last catalog may be outdated, because the node is cut off (SC-REGION).
  absl::Status CheckConnected() const { return lease_.CheckConnected(); }

  // --- Reads ---

  // Declares that the transaction makes only one read. Has no effect after ExpectSeveral().
  void ExpectOneRead() { one_read_ = !several_; }
  bool expects_one_read() const { return one_read_; }
  void ExpectSeveral() {
    several_ = true;
    one_read_ = false;
  }
  // Lets the transaction's only statement read keys before it locks them (TX-READ-AHEAD), and build
  // on commits that are still being replicated (TX-FOLLOW). Has no effect after ExpectSeveral().
  // The caller must then call ConfirmReads() before anything leaves the transaction other than by
  // Commit() or Reconsider().
  void Speculate();
  runtime::Task<absl::Status> ConfirmReads();
  // Makes later locking reads fail with 55P03 after `timeout`. nullopt means no limit.
  void SetLockTimeout(std::optional<runtime::Duration> timeout) { lock_timeout_ = timeout; }
  // While this is on, reads at SERIALIZABLE take update locks in place of shared ones.
  void ReadForUpdate(bool on);
  // Fails with ABORTED if the snapshot's timestamp is past the end of the schema lease. Call it
  // after the first read.
  absl::Status CheckSnapshot() const;
  // Chooses the timestamp of a snapshot now instead of at its first read.
  runtime::Task<absl::Status> FixSnapshot();
  // Returns a timestamp at which others see what this transaction sees, without its own writes.
  // History is held from there until the transaction ends.
  runtime::Task<absl::StatusOr<runtime::Timestamp>> ExportSnapshot();
  // After ReadAt() of a point, reads see only the writes before it. A null point ends that.
  txn::ReadPoint TakeReadPoint();
  void ReadAt(const txn::ReadPoint& point) {
    // A transaction that the next read begins has no writes to hide.
    if (transaction_ != nullptr) transaction_->ReadAt(point);
  }
  // Returns null for a snapshot, and before the transaction has begun.
  const txn::WriteBuffer* writes() const {
    return transaction_ ? &transaction_->writes() : nullptr;
  }
  // Returns a reader of a snapshot under the own writes, or null if writes() is null.
  std::unique_ptr<txn::ReadOnly> ReadWithoutLocks(const txn::ReadBound& bound) {
    return transaction_ ? transaction_->Snapshot(bound) : nullptr;
  }
  // The numbers of rows that the statements have changed.
  TableChanges& changes() { return changes_; }
  PendingStamps& stamps() { return stamps_; }
  LockMarks& lock_marks() { return lock_marks_; }
  // These two serve RowAccess::NextMarkNumber() and RowAccess::HasDeleted().
  uint64_t TakeMarkNumber() { return ++mark_number_; }
  bool has_deletions() const { return has_deletions_; }

  // --- Cursors, large objects and notifications ---

  // Null until a routine opens a cursor.
  std::unique_ptr<AttemptCursors>& cursors() { return cursors_; }
  runtime::Task<absl::StatusOr<Datum>> CallOnLargeObject(LargeObjectCalls::Method method,
                                                         LargeObjectCalls::Call call);
  ChannelCommands& channel_commands() { return channel_commands_; }

  // --- The end ---

  // Checks the deferred constraints, completes the schema changes and commits. Only the last part
  // ignores cancellation. Returns the timestamp, or nullopt if there was nothing to commit. Fails
  // with 40003 only if the outcome cannot be determined.
  runtime::Task<absl::StatusOr<std::optional<runtime::Timestamp>>> Commit(
      const FormatOptions* format);

  struct Savepoint {
    txn::Transaction::Savepoint writes = 0;
    TransactionCatalog::Edits definitions = {};
    Migration::State migration = {};
    AlteredTables::Work row_work = {};
    PendingChecks::Mark checks = {};
    size_t channel_commands = 0;
    uint64_t large_objects = 0;
    uint64_t cursors = 0;
    size_t stamps = 0;
  };
  Savepoint Save();
  void RollBackTo(const Savepoint& savepoint);

  // --- The RowAccess interface ---

  runtime::Task<absl::StatusOr<txn::Values>> Get(std::vector<txn::Key> keys, RowLock lock) override;
  runtime::Task<absl::StatusOr<txn::ScanPage>> Scan(txn::ScanQuery query, RowLock lock) override;
  runtime::Task<absl::StatusOr<std::vector<txn::ScanPage>>> ScanEach(
      std::vector<txn::ScanQuery> queries, RowLock lock, txn::RowProgramPtr program) override;
  runtime::Task<absl::StatusOr<std::vector<bool>>> LockExistence(
      std::vector<txn::Key> keys) override;
  runtime::Task<absl::StatusOr<std::vector<bool>>> TryLock(std::vector<txn::Key> keys,
                                                           RowLock lock) override;
  std::vector<txn::KeyRange> CutAtShards(std::vector<txn::KeyRange> ranges) const override;
  Isolation isolation() const override {
    const Isolation level = Served(options_.isolation);
    return options_.writes_temporary && level == Isolation::kSerializable
               ? Isolation::kRepeatableRead
               : level;
  }
  runtime::Task<absl::Status> LockUnchanged(std::vector<txn::Key> keys, RowLock lock) override;
  runtime::Task<absl::StatusOr<storage::VersionPage>> ScanVersions(
      storage::VersionQuery query) override;
  void Foresee(std::vector<txn::Lock>&& locks) override;
  PendingChecks* pending_checks() override { return &pending_checks_; }
  absl::Status Put(txn::Key key, std::string value) override;
  absl::Status Delete(txn::Key key) override;

 private:
  RowAccess& Rows();
  bool chooses_time() const { return options_.time.bounded && !lease_.catalog && !begun(); }
  // Whether a read of the keys with this lock goes to the query's snapshot. If no source has the
  // right rows, it does, and fails there.
  bool ReadsSnapshot(absl::Span<const txn::Key> keys, RowLock lock);
  bool ReadsSnapshot(const std::vector<txn::ScanQuery>& queries, RowLock lock);
  AlteredTables::Source SourceOf(absl::Span<const txn::Key> keys) const;
  // These do the two steps that altered_tables.h describes, for the tables that still need them.
  runtime::Task<absl::Status> LockAlteredTables();
  runtime::Task<absl::Status> CompareAlteredTables();
  // Takes shared locks on whole ranges, and reads hardly any rows.
  runtime::Task<absl::Status> LockRanges(std::vector<txn::KeyRange> ranges);
  // Runs `call`, which makes one read of the RowAccess that it gets, on that snapshot.
  template <typename T, typename Call>
  runtime::Task<absl::StatusOr<T>> InSnapshot(Call call);
  runtime::Task<absl::Status> TakeSnapshot(std::optional<runtime::Timestamp> repeated);
  void NoteRead(const txn::Key& key);
  // Makes the next read fail if the node is cut off, and its region does not keep the key's table.
  void NoteReach(const txn::Key& key);
  runtime::Task<absl::Status> RefreshCatalog();
  absl::Status NoteWrite(const txn::Key& key);
  // Runs a read after the builds that NoteRead() found unfinished, and under `lock_timeout_`.
  template <typename T>
  runtime::Task<absl::StatusOr<T>> Read(runtime::Task<absl::StatusOr<T>> read);
  template <typename T>
  runtime::Task<absl::StatusOr<T>> ReadWithCare(runtime::Task<absl::StatusOr<T>> read);

  runtime::Task<absl::Status> PrepareCommit(const FormatOptions* format);
  // Limits the commit timestamp to `schema_lease` and to the lease of the advisory locks.
  absl::Status LimitCommit(runtime::Timestamp schema_lease);
  // Commits a transaction that was reopened (TX-REOPEN).
  runtime::Task<absl::StatusOr<runtime::Timestamp>> CommitAgain();
  // Commits the LISTEN and NOTIFY of a read-only transaction.
  runtime::Task<absl::StatusOr<std::optional<runtime::Timestamp>>> CommitChannelCommands();
  // Returns `status`. If it is ABORTED, the next attempt inherits this one's age.
  absl::Status NoteLoss(absl::Status status);

  SchemaService& schema_;
  const SqlTransactionOptions options_;
  bool one_read_ = false;
  bool several_ = false;
  bool speculates_ = false;
  bool lost_ = false;
  bool writes_refused_ = false;
  bool reads_unfinished_build_ = false;
  absl::Status out_of_reach_;  // See NoteReach() and ReadsSnapshot().
  std::optional<runtime::Duration> lock_timeout_;
  int64_t number_ = 0;

  // The state of a read-only transaction.
  // The timestamp of a read of the past, or the reason why this node could not choose it.
  std::optional<absl::StatusOr<runtime::Timestamp>> past_;
  std::optional<std::vector<TableId>> expected_tables_;
  CatalogLease lease_;  // In any other transaction, it is set only while the node is cut off.
  bool assumes_catalog_ = false;
  std::unique_ptr<txn::ReadOnly> snapshot_;

  // The state of a transaction that takes snapshots.
  bool queried_ = false;
  bool new_snapshot_ = true;  // The last query has taken its snapshot itself.
  bool query_only_reads_ = false;
  runtime::Timestamp query_snapshot_ = runtime::Timestamp::Min();
  runtime::Timestamp read_at_ = runtime::Timestamp::Min();
  std::optional<runtime::Timestamp> block_snapshot_;      // Set only at REPEATABLE READ.
  std::shared_ptr<const sql::Catalog> snapshot_catalog_;  // In force at `query_snapshot_`.
  std::optional<runtime::Timestamp> repeat_at_;
  // These read nothing. They hold history from the first query's snapshot, which a cursor may still
  // use, and from the first exported or imported one.
  std::unique_ptr<txn::ReadOnly> query_hold_;
  std::unique_ptr<txn::ReadOnly> export_hold_;

  // The state of a read-write transaction.
  bool for_update_ = false;
  TransactionCatalog catalog_;
  AlteredTables altered_{&catalog_};
  std::optional<txn::Age> age_;
  std::unique_ptr<txn::Transaction> transaction_;
  // A savepoint or a read point is older than `transaction_`. Without one, writes need no undo
  // records, and a load can send them early (TX-STAGE-AHEAD).
  bool saves_beginning_ = false;
  std::unique_ptr<Migration> migration_;
  PendingChecks pending_checks_;
  TableChanges changes_;
  PendingStamps stamps_;
  LockMarks lock_marks_;
  uint64_t mark_number_ = 0;
  bool has_deletions_ = false;

  ChannelCommands channel_commands_;
  LargeObjectCalls large_objects_{this};
  std::unique_ptr<RowAccess> rows_;  // Wraps `transaction_` or `snapshot_`.
  std::unique_ptr<AttemptCursors> cursors_;
};

}  // namespace sql

#endif  // SQL_FRAME_TRANSACTION_SQL_TRANSACTION_H_
