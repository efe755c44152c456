#include "sql/frame/transaction/sql_transaction.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/deadline.h"
#include "runtime/experiments.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "sql/catalog/loop_lease.h"
#include "sql/coordination/held_locks.h"
#include "sql/frame/shared/error_names.h"
#include "sql/frame/shared/statement_counts.h"
#include "sql/frame/transaction/kept_timeline.h"
#include "sql/frame/transaction/lock_timeout.h"
#include "sql/frame/transaction/outdated_snapshot.h"
#include "sql/migration/build_keys.h"
#include "sql/migration/commits.h"
#include "sql/types/error.h"
#include "txn/calls/shard_map.h"
#include "txn/gateway/session_errors.h"
#include "txn/gateway/write_buffer.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

// Whether this change of an object can make a read of an earlier time lose a right.
bool MayRefuseEarlierReads(const Object* then, const Object* now) {
  if (then == nullptr) return ObjectAs<Role>(now) != nullptr;
  if (then->temporary()) return false;
  if (now == nullptr) return then->kind != Object::Kind::kSchema;
  if (then->kind != Object::Kind::kStored) return true;
  return then->acls != now->acls || then->owner != now->owner ||
         then->As<Table>()->row_security.enabled || now->As<Table>()->row_security.enabled;
}

// Returns the time from which the newest catalog is in force, if a read with `old` might be refused
// for what has changed since (SC-RIGHTS). Without a schema lease the node cannot tell.
std::optional<Timestamp> TimeOfNewerRights(VersionedCatalog* catalogs, const Catalog& old) {
  if (const auto known = catalogs->LastKnown();
      known->version() <= old.version() || !known->enforces_rights()) {
    return std::nullopt;
  }
  const std::optional<CatalogLease> newest = catalogs->Leased();
  if (!newest.has_value() || newest->term == nullptr) return std::nullopt;
  for (const auto& [id, now] : newest->catalog->objects().ChangesSince(old.objects())) {
    if (MayRefuseEarlierReads(old.Find(id), now.get())) return newest->term->catalog().from;
  }
  return std::nullopt;
}

}  // namespace

SqlTransaction::SqlTransaction(SchemaService* schema, SqlTransactionOptions options)
    : schema_(*schema), options_(options), catalog_(&schema->catalogs()) {
  if (options_.lost_age != nullptr) age_ = *options_.lost_age;
  if (options_.time.is_past()) past_ = options_.time.Choose(schema_.catalogs().truetime());
  if (options_.imported)
    export_hold_ = schema_.gateway().BeginReadOnly(txn::ReadBound::At(*options_.imported));
}

SqlTransaction::~SqlTransaction() {
  if (transaction_ == nullptr) return;
  if (options_.shown_id != nullptr) options_.shown_id->reset();
  if (options_.tally != nullptr && (lost_ || transaction_->lost())) {
    ++options_.tally->aborts;
    options_.tally->counts.CountAbort();
  }
  if (options_.lost_age == nullptr) return;
  options_.lost_age->reset();
  if (lost_ || transaction_->lost()) *options_.lost_age = transaction_->age();
}

std::optional<txn::TransactionId> SqlTransaction::id() const {
  if (transaction_ == nullptr) return std::nullopt;
  return transaction_->id();
}

absl::Status SqlTransaction::NoteLoss(absl::Status status) {
  lost_ = lost_ || absl::IsAborted(status);
  return status;
}

RowAccess& SqlTransaction::Rows() {
  if (rows_ != nullptr) return *rows_;
  if (is_snapshot()) {
    txn::ReadBound bound{.single = one_read_};
    if (past_.has_value()) {
      // If no timestamp could be chosen, the gateway tries again and reports its failure.
      bound = past_->ok() ? txn::ReadBound::At(**past_)
                          : txn::ReadBound::Stale(*options_.time.staleness);
    } else if (lease_.catalog != nullptr &&
               lease_.through <= schema_.catalogs().truetime().Now().latest) {
      // The catalog is known up to this timestamp, which was not in the past when the statement
      // began.
      bound = txn::ReadBound::At(lease_.through);
    }
    snapshot_ = schema_.gateway().BeginReadOnly(bound);
    rows_ = std::make_unique<SnapshotRows>(snapshot_.get());
  } else {
    transaction_ = options_.delegation ? schema_.gateway().BeginFor(*options_.delegation, age_)
                                       : schema_.gateway().Begin(age_);
    age_ = transaction_->age();
    transaction_->WaitPatiently([session = options_.session, node = transaction_->id().gateway] {
      return session == nullptr ? std::string() : DescribeSession(*session, node);
    });
    if (options_.timeline != nullptr ||
        (options_.tally != nullptr && options_.tally->wants_timeline))
      transaction_->KeepTimeline();
    if (options_.shown_id != nullptr) *options_.shown_id = transaction_->id();
    if (speculates_) Speculate();
    // A later attempt locks, so that it cannot fail again for the same reason.
    if (isolation() == Isolation::kSerializable && age_->first == transaction_->id())
      transaction_->TrustPromises();
    if (saves_beginning_) transaction_->Save();
    rows_ = std::make_unique<TransactionRows>(transaction_.get());
    ReadForUpdate(for_update_);
  }
  return *rows_;
}

// --- The schema ---

Task<absl::StatusOr<std::shared_ptr<const sql::Catalog>>> SqlTransaction::Catalog() {
  new_snapshot_ = !block_snapshot_.has_value();
  if (block_snapshot_.has_value()) co_return catalog_.current();
  if (!is_snapshot()) {
    if (!begun() && migration_ == nullptr) catalog_.ForgetUses();
    CO_RETURN_IF_ERROR(NoteLoss(co_await RefreshCatalog()));
    co_return catalog_.current();
  }
  if (assumes_catalog_) co_return lease_.catalog;
  // A snapshot has one catalog from beginning to end.
  if (lease_.catalog != nullptr && (begun() || past_.has_value())) co_return lease_.catalog;
  VersionedCatalog& catalogs = schema_.catalogs();
  const bool chooses = chooses_time();
  if (chooses) {
    past_ = co_await NewestNearby(&schema_, *options_.time.staleness, expected_tables_,
                                  options_.neighbours);
  }
  if (past_.has_value()) {
    CO_RETURN_IF_ERROR(past_->status());
    CO_ASSIGN_OR_RETURN(lease_, co_await catalogs.AtOrKept(**past_));
    const auto later = chooses ? TimeOfNewerRights(&catalogs, *lease_.catalog) : std::nullopt;
    if (later.has_value() && *later > **past_) {
      CO_ASSIGN_OR_RETURN(lease_, co_await catalogs.AtOrKept(*later));
      past_ = *later;
    }
  } else if (std::optional<CatalogLease> kept = catalogs.Kept()) {
    lease_ = *std::move(kept);
  } else if (std::optional<CatalogLease> leased = catalogs.Leased()) {
    lease_ = *std::move(leased);
  } else {
    CO_ASSIGN_OR_RETURN(lease_, co_await catalogs.ReadNewest());
  }
  co_return lease_.catalog;
}

Task<absl::Status> SqlTransaction::RefreshCatalog() {
  std::optional<CatalogLease> kept = schema_.catalogs().Kept();
  const absl::Status refreshed =
      kept ? catalog_.Advance(kept->catalog) : co_await catalog_.Refresh();
  // The snapshot of a block keeps its own catalog.
  if (!block_snapshot_.has_value()) lease_ = std::move(kept).value_or(CatalogLease());
  co_return refreshed;
}

Task<absl::StatusOr<std::shared_ptr<const sql::Catalog>>> SqlTransaction::CatalogWithRoles() {
  if (!is_snapshot()) {
    CO_RETURN_IF_ERROR(NoteLoss(co_await catalog_.LoadLegacyRows()));
    co_return catalog_.current();
  }
  if (lease_.catalog->holds_roles() && !past_.has_value()) co_return lease_.catalog;
  co_return co_await schema_.catalogs().WithNewestRolesAndComments(lease_.catalog);
}

void SqlTransaction::Use(TableId object) {
  if (catalog_.committed() != nullptr && object.value() >= kFirstTableId) catalog_.Use(object);
}

Migration& SqlTransaction::migration() {
  if (migration_ != nullptr) return *migration_;
  // An online build takes its first lock late, but must be older than the writers of that time.
  if (!age_.has_value()) age_ = schema_.gateway().Begin()->age();
  migration_ = std::make_unique<Migration>(&schema_, &catalog_, this, *age_);
  return *migration_;
}

Task<absl::Status> SqlTransaction::CheckReadsOf(const PlannedStatement* plan) {
  if (!begun() || (takes_snapshots() && !plan->writes)) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(CheckSnapshot());
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<const sql::Catalog> current, co_await Catalog());
  // The transaction may have begun after the plan was made.
  for (const TableId id : plan->relations) {
    const Table& planned = *plan->catalog->FindTable(id);
    const Table* const table = current->FindTable(id);
    if (table != nullptr && table->revision == planned.revision) continue;
    co_return NoteLoss(absl::AbortedError(
        absl::StrCat("table ", planned.name, " was altered or dropped while a cursor was open")));
  }
  co_return absl::OkStatus();
}

void SqlTransaction::Speculate() {
  speculates_ = !several_ && isolation() != Isolation::kRepeatableRead;
  if (!speculates_ || transaction_ == nullptr) return;
  transaction_->FollowWriters();
  // A later attempt locks first, so that it cannot fail again for the same reason.
  if (transaction_->age().first == transaction_->id()) transaction_->ReadAhead();
}

Task<absl::Status> SqlTransaction::ConfirmReads() {
  if (!std::exchange(speculates_, false) || transaction_ == nullptr) co_return absl::OkStatus();
  co_return NoteLoss(
      co_await WithLockTimeout(lock_timeout_, options_.lock_waited, transaction_->ConfirmReads()));
}

// A locking read sees the newest rows, also those that a schema change has written or removed.
Task<absl::Status> SqlTransaction::Reconsider(absl::Status error) {
  // After Speculate(), the error may come from a row that is out of date or never committed.
  const bool stopped = absl::IsCancelled(error) || absl::IsDeadlineExceeded(error) ||
                       HasState(error, sqlstate::kLockNotAvailable) ||
                       HasState(error, sqlstate::kQueryCancelled);
  if (!absl::IsAborted(error) && !stopped) {
    if (absl::Status failed = co_await ConfirmReads(); !failed.ok()) error = std::move(failed);
  }
  const std::string state = ReportOf(error).sqlstate;
  const bool about_rows =
      state.starts_with("22") || state.starts_with("23") || state.starts_with("XX");
  if (transaction_ != nullptr && about_rows) {
    absl::Status refreshed = co_await RefreshCatalog();
    if (absl::IsAborted(refreshed)) error = std::move(refreshed);
  }
  co_return NoteLoss(std::move(error));
}

void SqlTransaction::NoteReach(const txn::Key& key) {
  if (lease_.region != nullptr) out_of_reach_.Update(lease_.CheckKeeps(TableOfKey(key)));
}

void SqlTransaction::NoteRead(const txn::Key& key) {
  NoteReach(key);
  if (is_snapshot()) return;
  const TableId table = TableOfKey(key);
  if (catalog_.committed() != nullptr && table.value() >= kFirstTableId)
    catalog_.Use(table).read = true;
  if (migration_ != nullptr && migration_->builds().IsUnfinished(table) &&
      !key.starts_with(IndexPrefix(table, IndexId(0)))) {
    reads_unfinished_build_ = true;
  }
}

absl::Status SqlTransaction::NoteWrite(const txn::Key& key) {
  const TableId table = TableOfKey(key);
  if (catalog_.committed() == nullptr || table.value() < kFirstTableId) return absl::OkStatus();
  RETURN_IF_ERROR(lease_.CheckKeeps(table));
  TransactionCatalog::Usage& usage = catalog_.Use(table);
  usage.written = true;
  if (usage.build_claim == 0) return absl::OkStatus();
  // SC-BUILD: another transaction's build must learn of each changed row.
  const IndexId primary = catalog_.committed()->FindTable(table)->primary().id;
  if (!key.starts_with(IndexPrefix(table, primary))) return absl::OkStatus();
  schema_.Supervise(usage.build_claim);
  Begin();
  return transaction_->Put(ChangeLogKey(usage.build_claim, key, transaction_->id()), "");
}

// --- Reads ---

void SqlTransaction::ReadForUpdate(bool on) {
  for_update_ = on && isolation() == Isolation::kSerializable;
  if (transaction_ != nullptr) static_cast<TransactionRows&>(*rows_).ReadForUpdate(for_update_);
}

template <typename T, typename Call>
Task<absl::StatusOr<T>> SqlTransaction::InSnapshot(Call call) {
  CO_RETURN_IF_ERROR(std::exchange(out_of_reach_, {}));
  const txn::ReadBound bound = txn::ReadBound::At(read_at_);
  // A wrong guess would repeat the statement with another snapshot, where it should wait for a row.
  if (speculates_) CO_RETURN_IF_ERROR(co_await ConfirmReads());
  // If a lock was lost, a later snapshot may have a version that contradicts an own write.
  if (transaction_ != nullptr && isolation() == Isolation::kReadCommitted) {
    CO_RETURN_IF_ERROR(co_await transaction_->HoldLocksThrough(read_at_));
  }
  const std::unique_ptr<txn::ReadOnly> snapshot = transaction_ != nullptr
                                                      ? transaction_->Snapshot(bound)
                                                      : schema_.gateway().BeginReadOnly(bound);
  SnapshotRows rows(snapshot.get());
  co_return co_await call(&rows);
}

absl::Status SqlTransaction::CheckSnapshot() const {
  if (snapshot_ == nullptr || past_.has_value()) return absl::OkStatus();
  const std::optional<Timestamp> timestamp = snapshot_->timestamp();
  if (!timestamp.has_value() || lease_.Covers(*timestamp)) return absl::OkStatus();
  return absl::AbortedError("the snapshot is newer than this node's schema lease");
}

Task<absl::Status> SqlTransaction::FixSnapshot() {
  if (!is_snapshot() || begun()) co_return absl::OkStatus();
  const truetime::TrueTime& truetime = schema_.catalogs().truetime();
  const Timestamp now = truetime.Now().latest;
  const bool leased = lease_.term != nullptr || lease_.region != nullptr;
  if (leased && truetime.TimeSafe() && lease_.Covers(now)) {
    // Rows() reads at the end of a lease that has passed.
    lease_ = {.catalog = lease_.catalog, .through = now, .region = lease_.region};
    Begin();
    co_return absl::OkStatus();
  }
  std::vector<txn::Key> any_key = {SystemPrefix(SystemRows::kCatalogVersion)};
  CO_RETURN_IF_ERROR((co_await Get(std::move(any_key), RowLock::kShared)).status());
  co_return CheckSnapshot();
}

Task<absl::StatusOr<Timestamp>> SqlTransaction::ExportSnapshot() {
  if (is_snapshot()) {
    std::vector<txn::Key> any_key = {SystemPrefix(SystemRows::kCatalogVersion)};
    CO_RETURN_IF_ERROR((co_await Get(std::move(any_key), RowLock::kShared)).status());
    CO_RETURN_IF_ERROR(CheckSnapshot());
    co_return *snapshot_->timestamp();
  }
  if (takes_snapshots()) co_return query_snapshot_;
  // Its locks keep the rows that it has read as they are now.
  CO_ASSIGN_OR_RETURN(const CatalogLease now, co_await schema_.catalogs().ReadNewest());
  if (export_hold_ == nullptr) {
    export_hold_ = schema_.gateway().BeginReadOnly(txn::ReadBound::At(now.through));
  }
  co_return now.through;
}

txn::ReadPoint SqlTransaction::TakeReadPoint() {
  saves_beginning_ = true;
  return transaction_ != nullptr ? transaction_->TakeReadPoint() : txn::FirstReadPoint();
}

// --- Large objects and notifications ---

Task<absl::StatusOr<Datum>> SqlTransaction::CallOnLargeObject(LargeObjectCalls::Method method,
                                                              LargeObjectCalls::Call call) {
  std::unique_ptr<SqlTransaction> present;
  if (read_time().needs_privilege())
    present = std::make_unique<SqlTransaction>(&schema_, SqlTransactionOptions{.read_only = true});
  call.present = present.get();
  co_return co_await large_objects_.Run(method, &call);
}

Task<absl::StatusOr<std::optional<Timestamp>>> SqlTransaction::CommitChannelCommands() {
  if (channel_commands_.notifies()) {
    SqlTransaction writer(&schema_, {});
    writer.channel_commands_ = std::move(channel_commands_);
    writer.Begin();
    co_return co_await writer.Commit(/*format=*/nullptr);
  }
  CO_RETURN_IF_ERROR(co_await channel_commands_.BeforeCommit(nullptr));
  co_await channel_commands_.AfterCommit();
  co_return std::nullopt;
}

// --- The end ---

Task<absl::Status> SqlTransaction::PrepareCommit(const FormatOptions* format) {
  if (!pending_checks_.empty()) {
    const CheckContext context{.rows = this, .catalog = catalog_.current().get(), .format = format};
    CO_RETURN_IF_ERROR(co_await pending_checks_.Run(context, /*all=*/true));
  }
  if (migration_ != nullptr) CO_RETURN_IF_ERROR(co_await migration_->BeforeCommit());
  if (channel_commands_.are_many())
    CO_RETURN_IF_ERROR(co_await channel_commands_.BeforeCommit(transaction_.get()));
  if (lock_timeout_.has_value()) {
    transaction_->LimitLockWaits(
        *lock_timeout_,
        SqlError(sqlstate::kLockNotAvailable, "canceling statement due to lock timeout"));
    // A commit request would wait a little before that limit applies.
    CO_RETURN_IF_ERROR(co_await transaction_->Flush());
    CO_RETURN_IF_ERROR(
        co_await WithLockTimeout(lock_timeout_, options_.lock_waited, transaction_->LockWrites()));
  }
  if (!channel_commands_.empty() && !channel_commands_.are_many())
    CO_RETURN_IF_ERROR(co_await channel_commands_.BeforeCommit(transaction_.get()));
  if (catalog_.has_changes()) schema_.gateway().experiments().Probe("sql.wait.schema_version");
  CO_ASSIGN_OR_RETURN(const Timestamp lease, co_await catalog_.PrepareCommit(transaction_.get()));
  co_return LimitCommit(lease);
}

absl::Status SqlTransaction::LimitCommit(Timestamp schema_lease) {
  Timestamp held_until = Timestamp::Max();
  if (options_.advisory_locks != nullptr && !transaction_->writes().empty()) {
    ASSIGN_OR_RETURN(held_until, options_.advisory_locks->CommitLimit());
  }
  transaction_->CommitBy(std::min(schema_lease, held_until));
  return absl::OkStatus();
}

Task<absl::StatusOr<Timestamp>> SqlTransaction::CommitAgain() {
  if (options_.shown_id != nullptr) *options_.shown_id = transaction_->id();
  CO_ASSIGN_OR_RETURN(const Timestamp lease, co_await catalog_.PrepareCommit(transaction_.get()));
  CO_RETURN_IF_ERROR(LimitCommit(lease));
  co_return co_await transaction_->Commit();
}

Task<absl::StatusOr<std::optional<Timestamp>>> SqlTransaction::Commit(const FormatOptions* format) {
  if (transaction_ == nullptr) {
    if (channel_commands_.empty()) co_return std::nullopt;
    co_return co_await CommitChannelCommands();
  }
  absl::Status prepared = co_await PrepareCommit(format);
  if (!prepared.ok()) co_return co_await Reconsider(std::move(prepared));
  if (migration_ != nullptr) schema_.gateway().experiments().Probe("sql.wait.schema_commit");
  absl::StatusOr<Timestamp> committed = co_await transaction_->Commit();
  while (absl::IsAborted(committed.status())) {
    if (!co_await transaction_->Reopen()) break;
    committed = co_await CommitAgain();
  }
  if (absl::IsUnknown(committed.status())) {
    if (migration_ != nullptr) schema_.gateway().experiments().Probe("sql.schema_commit_unknown");
    committed = co_await runtime::Shielded(
        ConcludeCommit(&schema_.gateway(), transaction_.get(), committed.status()));
  }
  catalog_.AfterCommit(committed);
  if (migration_ != nullptr) migration_->AfterCommit(committed.status());
  CO_RETURN_IF_ERROR(NoteLoss(committed.status()));
  if (options_.tally != nullptr) options_.tally->counts.CountCommit();
  if (const txn::Timeline* const timeline = transaction_->timeline())
    KeepTimeline(*timeline, catalog_.current().get(), options_);
  if (!channel_commands_.empty()) co_await channel_commands_.AfterCommit();
  co_return *committed;
}

SqlTransaction::Savepoint SqlTransaction::Save() {
  saves_beginning_ = true;
  Savepoint savepoint{.definitions = catalog_.Save(),
                      .row_work = altered_.Save(),
                      .checks = pending_checks_.Save(),
                      .channel_commands = channel_commands_.Save(),
                      .large_objects = large_objects_.Save(),
                      .cursors = cursors_ != nullptr ? cursors_->Save() : 0,
                      .stamps = stamps_.Save()};
  if (transaction_ != nullptr) savepoint.writes = transaction_->Save();
  if (migration_ != nullptr) savepoint.migration = migration_->Save();
  return savepoint;
}

void SqlTransaction::RollBackTo(const Savepoint& savepoint) {
  if (cursors_ != nullptr) cursors_->RollBackTo(savepoint.cursors);
  catalog_.RollBackTo(savepoint.definitions);
  pending_checks_.RollBackTo(savepoint.checks);
  channel_commands_.RollBackTo(savepoint.channel_commands);
  large_objects_.RollBackTo(savepoint.large_objects);
  stamps_.RollBackTo(savepoint.stamps);
  altered_.RollBackTo(savepoint.row_work);
  if (transaction_ != nullptr) transaction_->RollBackTo(savepoint.writes);
  if (migration_ != nullptr) migration_->RollBackTo(savepoint.migration);
}

// --- The RowAccess interface ---

template <typename T>
Task<absl::StatusOr<T>> SqlTransaction::Read(Task<absl::StatusOr<T>> read) {
  const bool plain = is_snapshot() || (!lock_timeout_.has_value() && !reads_unfinished_build_);
  if (plain && out_of_reach_.ok()) return read;
  return ReadWithCare(std::move(read));
}

template <typename T>
Task<absl::StatusOr<T>> SqlTransaction::ReadWithCare(Task<absl::StatusOr<T>> read) {
  CO_RETURN_IF_ERROR(std::exchange(out_of_reach_, {}));
  if (std::exchange(reads_unfinished_build_, false)) {
    CO_RETURN_IF_ERROR(co_await migration_->builds().Finish());
  }
  // The timeout covers the whole read, since lock waits are the part that can take long.
  co_return co_await WithLockTimeout(lock_timeout_, options_.lock_waited, std::move(read));
}

Task<absl::StatusOr<txn::Values>> SqlTransaction::Get(std::vector<txn::Key> keys, RowLock lock) {
  if (ReadsSnapshot(absl::MakeConstSpan(keys), lock)) {
    for (const txn::Key& key : keys) NoteReach(key);
    return InSnapshot<txn::Values>([keys = std::move(keys)](RowAccess* rows) mutable {
      return rows->Get(std::move(keys), RowLock::kPlain);
    });
  }
  for (const txn::Key& key : keys) NoteRead(key);
  return Read(Rows().Get(std::move(keys), lock));
}

Task<absl::StatusOr<txn::ScanPage>> SqlTransaction::Scan(txn::ScanQuery query, RowLock lock) {
  if (ReadsSnapshot(absl::MakeConstSpan(&query.range.start, 1), lock)) {
    NoteReach(query.range.start);
    return InSnapshot<txn::ScanPage>([query = std::move(query)](RowAccess* rows) mutable {
      return rows->Scan(std::move(query), RowLock::kPlain);
    });
  }
  NoteRead(query.range.start);
  return Read(Rows().Scan(std::move(query), lock));
}

Task<absl::StatusOr<std::vector<txn::ScanPage>>> SqlTransaction::ScanEach(
    std::vector<txn::ScanQuery> queries, RowLock lock, txn::RowProgramPtr program) {
  if (ReadsSnapshot(queries, lock)) {
    for (const txn::ScanQuery& query : queries) NoteReach(query.range.start);
    return InSnapshot<std::vector<txn::ScanPage>>(
        [queries = std::move(queries), program](RowAccess* rows) mutable {
          return rows->ScanEach(std::move(queries), RowLock::kPlain, program);
        });
  }
  for (const txn::ScanQuery& query : queries) NoteRead(query.range.start);
  return Read(Rows().ScanEach(std::move(queries), lock, std::move(program)));
}

Task<absl::StatusOr<std::vector<bool>>> SqlTransaction::LockExistence(std::vector<txn::Key> keys) {
  for (const txn::Key& key : keys) NoteRead(key);
  return Read(Rows().LockExistence(std::move(keys)));
}

Task<absl::StatusOr<std::vector<bool>>> SqlTransaction::TryLock(std::vector<txn::Key> keys,
                                                                RowLock lock) {
  for (const txn::Key& key : keys) NoteRead(key);
  return Read(Rows().TryLock(std::move(keys), lock));
}

// ScanWith() locks all that a query has in its first shard, whatever the limit on rows.
Task<absl::Status> SqlTransaction::LockRanges(std::vector<txn::KeyRange> ranges) {
  for (const txn::KeyRange& range : ranges) NoteRead(range.start);
  // Finishing a build takes long, and the shards may change meanwhile.
  if (std::exchange(reads_unfinished_build_, false)) {
    CO_RETURN_IF_ERROR(co_await migration_->builds().Finish());
  }
  std::vector<txn::ScanQuery> queries;
  for (txn::KeyRange& range : CutAtShards(std::move(ranges)))
    queries.push_back({.range = std::move(range), .rows_max = 1});
  co_return (co_await Read(underlying().ScanWith(std::move(queries), txn::LockMode::kShared,
                                                 /*program=*/nullptr)))
      .status();
}

Task<absl::Status> SqlTransaction::LockUnchanged(std::vector<txn::Key> keys, RowLock lock) {
  if (!block_snapshot_.has_value() || keys.empty()) co_return absl::OkStatus();
  const Timestamp since = *block_snapshot_;
  // The rows of such a table were read with locks, so they are the newest.
  if (SourceOf(keys) == AlteredTables::Source::kNewest) {
    co_return (co_await Get(std::move(keys), lock)).status();
  }
  std::vector<txn::Lock> locks;
  locks.reserve(keys.size());
  for (txn::Key& key : keys) {
    NoteRead(key);
    locks.push_back({txn::PointRange(std::move(key)), ModeOf(lock)});
  }
  Begin();
  CO_ASSIGN_OR_RETURN(std::optional<txn::Key> changed,
                      co_await Read(transaction_->LockUnchanged(std::move(locks), since)));
  if (!changed.has_value()) co_return absl::OkStatus();
  // As in PostgreSQL, only a writer is told that the row is gone.
  if (ModeOf(lock) < txn::LockMode::kExclusive) co_return SnapshotOutdated("update");
  std::vector<txn::Key> key = {*std::move(changed)};
  CO_ASSIGN_OR_RETURN(const txn::Values newest, co_await Get(std::move(key), lock));
  co_return SnapshotOutdated(newest.front().has_value() ? "update" : "delete");
}

std::vector<txn::KeyRange> SqlTransaction::CutAtShards(std::vector<txn::KeyRange> ranges) const {
  return txn::CutAtShards(schema_.gateway().map(), std::move(ranges));
}

void SqlTransaction::Foresee(std::vector<txn::Lock>&& locks) {
  // An unfinished build has not written its index entries yet.
  if (is_snapshot() || migration_ != nullptr) return;
  Begin();
  transaction_->Foresee(std::move(locks));
}

absl::Status SqlTransaction::Put(txn::Key key, std::string value) {
  RETURN_IF_ERROR(NoteWrite(key));
  return Rows().Put(std::move(key), std::move(value));
}

absl::Status SqlTransaction::Delete(txn::Key key) {
  RETURN_IF_ERROR(NoteWrite(key));
  has_deletions_ = true;
  return Rows().Delete(std::move(key));
}

}  // namespace sql
