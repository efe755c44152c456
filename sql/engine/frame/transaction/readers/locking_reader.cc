#include "sql/engine/frame/transaction/readers/locking_reader.h"

#include <algorithm>

#include "runtime/tasks/done.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/migration/build_keys.h"
#include "txn/gateway/writes/sorted_rows.h"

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

Task<absl::StatusOr<Timestamp>> LockingReader::ExportSnapshot() {
  if (exported_ != nullptr) co_return exported_->timestamp();
  CO_RETURN_IF_ERROR(co_await core_.transaction.ConfirmReads());
  CO_ASSIGN_OR_RETURN(CatalogLease now, co_await core_.schema.catalogs().ReadNewest());
  // What the transaction has read so far must be true in the snapshot too.
  CO_RETURN_IF_ERROR(co_await underlying().HoldLocksThrough(now.through));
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
  co_return std::max(now, underlying().newest_read());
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

Task<absl::Status> LockingReader::RefreshCatalog() {
  VersionedCatalog& catalogs = core_.schema.catalogs();
  lease_ = catalogs.Kept().value_or(CatalogLease());
  if (lease_.catalog != nullptr) return runtime::Done(core_.catalog.Advance(lease_.catalog));
  if (std::optional<CatalogLease> newest = catalogs.NewestAtOnce())
    return runtime::Done(core_.catalog.Advance(std::move(newest->catalog)));
  return core_.catalog.Refresh();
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

Task<absl::StatusOr<txn::Values>> LockingReader::Get(std::vector<txn::Key> keys, RowLock lock) {
  absl::Status allowed = NoteReads(keys);
  return Read(std::move(allowed), Rows().Get(std::move(keys), lock));
}

Task<absl::StatusOr<txn::Values>> LockingReader::GetColumns(std::vector<txn::Key> keys,
                                                            RowLock lock, ColumnUse use) {
  if (isolation() != Isolation::kSerializable) return Get(std::move(keys), lock);
  absl::Status allowed = NoteReads(keys);
  return Read(std::move(allowed), Rows().GetColumns(std::move(keys), lock, use));
}

Task<absl::StatusOr<txn::ScanPage>> LockingReader::Scan(txn::ScanQuery query, RowLock lock) {
  absl::Status allowed = NoteReads(StartOf(query));
  return Read(std::move(allowed), Rows().Scan(std::move(query), lock));
}

Task<absl::StatusOr<std::vector<txn::ScanPage>>> LockingReader::ScanEach(
    std::vector<txn::ScanQuery> queries, RowLock lock, txn::RowProgramPtr program) {
  absl::Status allowed;
  for (const txn::ScanQuery& query : queries) allowed.Update(NoteReads(StartOf(query)));
  return Read(std::move(allowed), Rows().ScanEach(std::move(queries), lock, std::move(program)));
}

Task<absl::StatusOr<std::vector<bool>>> LockingReader::LockExistence(std::vector<txn::Key> keys) {
  absl::Status allowed = NoteReads(keys);
  return Read(std::move(allowed), Rows().LockExistence(std::move(keys)));
}

Task<absl::StatusOr<std::vector<bool>>> LockingReader::TryLock(std::vector<txn::Key> keys,
                                                               RowLock lock) {
  absl::Status allowed = NoteReads(keys);
  return Read(std::move(allowed), Rows().TryLock(std::move(keys), lock));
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

absl::Status LockingReader::Put(txn::Key key, std::string value) {
  RETURN_IF_ERROR(NoteWrite(key));
  return Rows().Put(std::move(key), std::move(value));
}

absl::Status LockingReader::Update(txn::Key key, std::string value, txn::ColumnMask columns) {
  if (isolation() != Isolation::kSerializable) return Put(std::move(key), std::move(value));
  RETURN_IF_ERROR(NoteWrite(key));
  return Rows().Update(std::move(key), std::move(value), columns);
}

absl::Status LockingReader::PutAll(const txn::SortedRows& rows) {
  const txn::Key first(rows.first_key());
  const TableId table = TableOfKey(first);
  RETURN_IF_ERROR(NoteWrite(first));
  // Only a build needs a note of each key (SC-BUILD).
  if (core_.catalog.committed() != nullptr && table.value() >= kFirstTableId &&
      core_.catalog.Use(table).build_claim != 0) {
    return Reader::PutAll(rows);
  }
  return underlying().PutAll(rows);
}

absl::Status LockingReader::Delete(txn::Key key) {
  RETURN_IF_ERROR(NoteWrite(key));
  return Rows().Delete(std::move(key));
}

}  // namespace sql
