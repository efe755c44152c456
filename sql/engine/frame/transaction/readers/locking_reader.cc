#include "sql/engine/frame/transaction/readers/locking_reader.h"

#include <algorithm>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/done.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/frame/transaction/lock_timeout.h"
#include "sql/engine/migration/build_keys.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

RowAccess& LockingReader::Rows() {
  if (exported_ != nullptr) return *exported_;
  if (!rows_.has_value()) rows_.emplace(&core_.transaction.Begin()).ReadForUpdate(for_update_);
  return *rows_;
}

txn::Transaction& LockingReader::underlying() {
  Begin();
  return *core_.transaction.get();
}

void LockingReader::ReadForUpdate(bool on) {
  for_update_ = on;
  if (rows_.has_value()) rows_->ReadForUpdate(on);
}

// The reads still lock. The block falls back on this snapshot if a definition changes before them.
Task<absl::Status> LockingReader::FixSnapshot() {
  if (!core_.transaction.awaits_snapshot()) return runtime::Done();
  txn::Transaction& transaction = underlying();
  return transaction.HoldLocksThrough(transaction.id().begun);
}

Task<absl::StatusOr<Timestamp>> LockingReader::ExportSnapshot() {
  if (exported_ != nullptr) co_return exported_->timestamp();
  CO_RETURN_IF_ERROR(co_await core_.transaction.PassGate(txn::Effect::kOtherRead));
  CO_ASSIGN_OR_RETURN(CatalogLease now, co_await core_.schema.catalogs().ReadNewest());
  // What the transaction has read so far must be true in the snapshot too.
  CO_RETURN_IF_ERROR(co_await underlying().HoldLocksThrough(now.through));
  if (const std::optional<txn::GivenWay> given = core_.transaction.given_way()) {
    CO_RETURN_IF_ERROR(co_await RefreshCatalog());
    now = {core_.catalog.committed(), given->snapshot};
  }
  exported_ = std::make_unique<Joined<ExportedSnapshot>>(&core_.parts, &core_, &Rows(),
                                                         std::move(now.catalog), now.through);
  co_return exported_->timestamp();
}

Task<absl::StatusOr<Timestamp>> LockingReader::TimeOfRead(txn::Key key, RowLock lock) {
  // The scan may have locked only some columns, or none yet.
  if (lock == RowLock::kPlain && exported_ == nullptr) lock = RowLock::kShared;
  std::vector<txn::Key> keys = {std::move(key)};
  CO_RETURN_IF_ERROR((co_await Get(std::move(keys), lock)).status());
  if (exported_ != nullptr) co_return exported_->timestamp();
  const Timestamp now = core_.schema.catalogs().truetime().Now().latest;
  CO_RETURN_IF_ERROR(co_await underlying().HoldLocksThrough(now));
  const Timestamp newest = underlying().newest_read();
  co_return core_.transaction.given_way() ? newest : std::max(now, newest);
}

// --- The catalog ---

void LockingReader::ForgetIdleUses() {
  if (!begun() && core_.migration == nullptr) core_.catalog.ForgetUses();
}

CatalogTask LockingReader::NextCatalog() {
  ForgetIdleUses();
  CO_RETURN_IF_ERROR(core_.transaction.NoteLoss(co_await RefreshCatalog()));
  co_return core_.catalog.current();
}

bool LockingReader::has_old_catalog() const {
  return core_.transaction.given_way() ||
         (exported_ != nullptr && core_.transaction.may_give_way());
}

Task<absl::Status> LockingReader::RefreshCatalog() {
  VersionedCatalog& catalogs = core_.schema.catalogs();
  lease_ = catalogs.Kept().value_or(CatalogLease());
  std::shared_ptr<const Catalog> newest = lease_.catalog;
  if (newest == nullptr) {
    if (std::optional<CatalogLease> leased = catalogs.NewestAtOnce())
      newest = std::move(leased->catalog);
  }
  if (exported_ != nullptr && core_.transaction.may_give_way())
    return exported_->FollowCatalog(std::move(newest));
  const bool is_reader =
      core_.transaction.may_give_way() || (begun() && core_.transaction.awaits_snapshot());
  if (is_reader && core_.catalog.committed() != nullptr &&
      (newest != core_.catalog.committed() || has_old_catalog())) {
    return core_.catalog.RefreshForReader(core_.transaction.get(), std::move(newest));
  }
  return newest != nullptr ? runtime::Done(core_.catalog.Advance(std::move(newest)))
                           : core_.catalog.Refresh();
}

CatalogTask LockingReader::CatalogWithRoles() {
  CO_RETURN_IF_ERROR(core_.transaction.NoteLoss(co_await core_.catalog.LoadLegacyRows()));
  co_return core_.catalog.current();
}

void LockingReader::UseDefinitionsOf(const PlannedStatement& plan) {
  for (const TableId relation : plan.relations) {
    if (!std::ranges::binary_search(plan.related, relation)) {
      core_.Use(relation);
    } else if (relation.value() >= kFirstTableId) {
      core_.catalog.Watch(relation);
    }
  }
  for (const ObjectId routine : plan.routines) core_.Use(routine);
}

Task<absl::Status> LockingReader::Admit(const PlannedStatement* plan) {
  if (absl::Status reach = CheckReach(*plan); !reach.ok()) return runtime::Done(std::move(reach));
  if (absl::Status kept = plan->writes ? core_.transaction.KeepLocks() : absl::OkStatus();
      !kept.ok())
    return runtime::Done(std::move(kept));
  UseDefinitionsOf(*plan);
  return exported_ != nullptr ? runtime::Done(exported_->Admit(*plan)) : runtime::Done();
}

// --- Reads ---

absl::Status LockingReader::NoteReads(absl::Span<const txn::Key> keys) {
  // A refused read is no use of its table, or the commit after a ROLLBACK TO would be refused too.
  RETURN_IF_ERROR(CheckReach(keys));
  Migration* const migration = core_.migration.get();
  // TX-DEFER: this node's replica may lack the rows that belong to a new definition.
  if (migration != nullptr || core_.catalog.has_advanced()) core_.transaction.StopDeferring();
  for (const txn::Key& key : keys) {
    const TableId table = TableOfKey(key);
    if (TransactionCatalog::Usage* const usage = core_.Use(table)) usage->read = true;
    if (migration != nullptr && migration->builds().IsUnfinished(table) &&
        !key.starts_with(IndexPrefix(table, IndexId(0)))) {
      reads_unfinished_build_ = true;
    }
  }
  return absl::OkStatus();
}

Task<absl::Status> LockingReader::FinishBuilds() {
  if (!std::exchange(reads_unfinished_build_, false)) co_return absl::OkStatus();
  co_return co_await core_.migration->builds().Finish();
}

ReadTask LockingReader::Read(RowRead read) {
  if (read.kind == RowRead::Kind::kUnchanged) return ReadInSteps(std::move(read));
  absl::Status allowed =
      read.kind != RowRead::Kind::kScans ? NoteReads(read.keys) : absl::OkStatus();
  for (const txn::ScanQuery& query : read.scans) allowed.Update(NoteReads(StartOf(query)));
  if (read.hints_at != nullptr && MayReadHints())
    return RunRead(std::move(allowed), ReadHints(std::move(read)));
  return RunRead(std::move(allowed), Rows().Read(std::move(read)));
}

bool LockingReader::MayReadHints() const {
  return exported_ == nullptr && core_.migration == nullptr && !core_.transaction.given_way();
}

ReadTask LockingReader::ReadHints(RowRead read) {
  std::optional<Timestamp>& at = *read.hints_at;
  if (!at) at = core_.schema.catalogs().truetime().Now().latest;
  const std::unique_ptr<txn::ReadOnly> snapshot = underlying().Snapshot(txn::ReadBound::At(*at));
  SnapshotRows rows(snapshot.get());
  co_return co_await rows.Read(std::move(read));
}

ReadTask LockingReader::RunRead(absl::Status allowed, ReadTask read) {
  if (!allowed.ok()) return RefusedRead(std::move(allowed));
  if (!core_.transaction.lock_timeout() && !reads_unfinished_build_) return read;
  return ReadWithCare(std::move(read));
}

ReadTask LockingReader::ReadWithCare(ReadTask read) {
  CO_RETURN_IF_ERROR(co_await FinishBuilds());
  // The timeout covers the whole read, since lock waits are the part that can take long.
  co_return co_await WithLockTimeout(core_.transaction.lock_timeout(), core_.options.lock_waited,
                                     std::move(read));
}

void LockingReader::Foresee(std::vector<txn::Lock>&& locks) {
  // An unfinished build has not written its index entries yet.
  if (core_.migration != nullptr) return;
  std::erase_if(locks, [this](const txn::Lock& lock) {
    return !CheckReach(absl::MakeConstSpan(&lock.range.start, 1)).ok();
  });
  underlying().Foresee(std::move(locks));
}

// --- Writes ---

absl::Status LockingReader::NoteWrite(const txn::Key& key) {
  const TableId table = TableOfKey(key);
  if (core_.catalog.committed() == nullptr || table.value() < kFirstTableId)
    return absl::OkStatus();
  RETURN_IF_ERROR(lease_.CheckKeeps(table));
  TransactionCatalog::Usage& usage = core_.catalog.Use(table);
  usage.written = true;
  if (usage.build_claim == 0) return absl::OkStatus();
  // SC-BUILD: another transaction's build must learn of each changed row.
  const IndexId primary = core_.catalog.committed()->FindTable(table)->primary().id;
  if (!key.starts_with(IndexPrefix(table, primary))) return absl::OkStatus();
  core_.schema.Supervise(usage.build_claim);
  txn::Transaction& transaction = underlying();
  return transaction.Put(ChangeLogKey(usage.build_claim, key, transaction.id()), "");
}

absl::Status LockingReader::Write(RowWrite&& write) {
  RETURN_IF_ERROR(NoteWrite(write.key));
  if (write.rows != nullptr) {
    // Only a build needs a note of each key (SC-BUILD).
    const TransactionCatalog::Usage* const usage = core_.Use(TableOfKey(write.key));
    if (usage != nullptr && usage->build_claim != 0) return PutEach(*write.rows);
  }
  return Rows().Write(std::move(write));
}

}  // namespace sql
