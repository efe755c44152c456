#include "sql/engine/frame/transaction/readers/query_snapshot_reader.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/exec/moved_rows.h"
#include "sql/engine/frame/transaction/readers/outdated_snapshot.h"
#include "txn/gateway/session_errors.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

// --- Queries ---

CatalogTask QuerySnapshotReader::NextCatalog() {
  new_snapshot_ = !block_snapshot_.has_value();
  if (block_snapshot_.has_value()) co_return core_.catalog.current();
  co_return co_await LockingReader::NextCatalog();
}

// The snapshot of a block keeps its own lease.
Task<absl::Status> QuerySnapshotReader::RefreshCatalog() {
  if (!block_snapshot_.has_value()) co_return co_await LockingReader::RefreshCatalog();
  CatalogLease own = lease_;
  absl::Status refreshed = co_await LockingReader::RefreshCatalog();
  lease_ = std::move(own);
  co_return refreshed;
}

CatalogTask QuerySnapshotReader::BeginQuery() {
  const std::optional<Timestamp> imported = core_.options.imported;
  query_only_reads_ = false;
  new_snapshot_ = !block_snapshot_.has_value() && !repeat_at_.has_value() && !imported;
  if (block_snapshot_.has_value()) co_return core_.catalog.current();
  ForgetIdleUses();
  CO_RETURN_IF_ERROR(co_await LockAlteredTables());
  const std::optional<Timestamp> repeated = std::exchange(repeat_at_, std::nullopt);
  CO_RETURN_IF_ERROR(co_await TakeSnapshot(imported ? imported : repeated));
  if (isolation() == Isolation::kRepeatableRead) {
    block_snapshot_ = query_snapshot_;
    CO_RETURN_IF_ERROR(co_await CompareAlteredTables());
  } else if (repeated && snapshot_catalog_->version() != committed_catalog().version()) {
    // An earlier statement of this attempt already uses newer definitions.
    CO_RETURN_IF_ERROR(co_await TakeSnapshot(std::nullopt));
  }
  co_return core_.catalog.current();
}

Task<absl::Status> QuerySnapshotReader::TakeSnapshot(std::optional<Timestamp> repeated) {
  VersionedCatalog& catalogs = core_.schema.catalogs();
  const Timestamp snapshot = repeated.value_or(catalogs.truetime().Now().latest);
  if (absl::Status safe = catalogs.truetime().CheckSafe(); !safe.ok()) {
    co_return txn::ReadError(safe);
  }
  catalogs.Leased();  // Asks for the lease, with which At() needs no message.
  CO_ASSIGN_OR_RETURN(lease_, co_await catalogs.AtOrKept(snapshot));
  snapshot_catalog_ = lease_.catalog;
  query_snapshot_ = snapshot;
  if (query_hold_ == nullptr)
    query_hold_ = core_.schema.gateway().BeginReadOnly(txn::ReadBound::At(snapshot));
  co_return core_.transaction.NoteLoss(core_.catalog.Advance(snapshot_catalog_));
}

// SC-VERSIONED: a snapshot is read with the definitions of its time, and rows are written with
// those of the commit. At REPEATABLE READ these can differ.
Task<absl::Status> QuerySnapshotReader::Admit(const PlannedStatement* plan) {
  query_only_reads_ = !plan->writes && !core_.several_statements;
  CO_RETURN_IF_ERROR(CheckReach(*plan));
  if (plan->writes) UseDefinitionsOf(*plan);
  if (!block_snapshot_.has_value()) co_return absl::OkStatus();
  std::shared_ptr<const Catalog> newest = core_.catalog.committed();
  if (plan->writes) {
    CO_ASSIGN_OR_RETURN(CatalogLease lease, co_await core_.schema.catalogs().NewestOrKept());
    newest = std::move(lease.catalog);
  }
  co_return CheckDefinitions(*plan, *snapshot_catalog_, *newest, core_.catalog);
}

std::optional<Timestamp> QuerySnapshotReader::statement_snapshot() const {
  if (block_snapshot_.has_value()) return block_snapshot_;
  if (query_only_reads_) return query_snapshot_;
  return std::nullopt;
}

Task<absl::StatusOr<Timestamp>> QuerySnapshotReader::ExportSnapshot() { co_return query_snapshot_; }

Task<absl::StatusOr<Timestamp>> QuerySnapshotReader::TimeOfRead(txn::Key key, RowLock lock) {
  // At REPEATABLE READ, a statement fails if it locks a newer version than that of the snapshot.
  if ((lock == RowLock::kPlain || block_snapshot_.has_value()) &&
      SourceOf({&key, 1}) != AlteredTables::Source::kNewest)
    co_return read_at_;
  co_return co_await LockingReader::TimeOfRead(std::move(key), lock);
}

// --- Tables that the transaction has altered (TX-ALTERED) ---

// An online build commits its entries. Among the rows, they would count as changes by others.
Task<absl::Status> QuerySnapshotReader::BeforeRowWork(const SchemaStep* step) {
  if (!block_snapshot_.has_value() || !altered_.WritesAmongRows(*step)) co_return absl::OkStatus();
  co_return co_await AfterRowWork(step);
}

Task<absl::Status> QuerySnapshotReader::AfterRowWork(const SchemaStep* step) {
  if (isolation() != Isolation::kRepeatableRead) co_return absl::OkStatus();
  altered_.Note(*step);
  if (!block_snapshot_.has_value()) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await LockAlteredTables());
  co_return co_await CompareAlteredTables();
}

Task<absl::Status> QuerySnapshotReader::LockAlteredTables() {
  const std::vector<TableId> tables = altered_.Unlocked();
  if (tables.empty()) co_return absl::OkStatus();
  std::vector<txn::KeyRange> ranges;
  ranges.reserve(tables.size());
  absl::Status allowed;
  for (const TableId table : tables) {
    ranges.push_back(altered_.RowsOf(table));
    allowed.Update(NoteReads(absl::MakeConstSpan(&ranges.back().start, 1)));
  }
  // Finishing a build takes long, and the shards may change meanwhile.
  CO_RETURN_IF_ERROR(co_await FinishBuilds());
  // A scan locks all that it has in its first shard, whatever the limit on rows. If it has met a
  // split, the other half needs a scan of its own.
  for (std::vector<txn::KeyRange> cut; cut != CutAtShards(ranges);) {
    cut = CutAtShards(ranges);
    txn::ReadQuery locks{.at_once = true};
    for (const txn::KeyRange& range : cut) locks.scans.push_back({.range = range, .rows_max = 1});
    CO_RETURN_IF_ERROR((co_await RunRead(allowed, underlying().Read(std::move(locks)))).status());
  }
  altered_.NoteLocked(tables);
  co_return absl::OkStatus();
}

Task<absl::Status> QuerySnapshotReader::CompareAlteredTables() {
  for (const TableId table : altered_.Uncompared()) {
    std::vector<txn::KeyRange> rows = {altered_.RowsOf(table)};
    CO_ASSIGN_OR_RETURN(const bool written,
                        co_await HaveRowsChanged(&core_.schema, std::move(rows), *block_snapshot_));
    altered_.NoteCompared(table, written);
  }
  co_return absl::OkStatus();
}

AlteredTables::Source QuerySnapshotReader::SourceOf(absl::Span<const txn::Key> keys) const {
  return altered_.SourceOf(keys, block_snapshot_.has_value() ? snapshot_catalog_.get() : nullptr);
}

// --- Reads ---

std::optional<absl::Status> QuerySnapshotReader::MayReadSnapshot(absl::Span<const txn::Key> keys,
                                                                 RowLock lock) {
  if (lock != RowLock::kPlain || keys.empty()) return std::nullopt;
  const AlteredTables::Source source = SourceOf(keys);
  if (source == AlteredTables::Source::kNewest) return std::nullopt;
  table_lock_waits_.NoteSnapshotRead(keys);
  if (source != AlteredTables::Source::kNone) return CheckReach(keys);
  return SnapshotOutdated(
      "update", "This transaction has rebuilt a table from rows that its snapshot lacks.");
}

ReadTask QuerySnapshotReader::InSnapshot(absl::Status allowed, RowRead read) {
  CO_RETURN_IF_ERROR(allowed);
  const txn::ReadBound bound = txn::ReadBound::At(block_snapshot_.value_or(read_at_));
  // A wrong guess would repeat the statement with another snapshot, where it should wait for a row.
  CO_RETURN_IF_ERROR(co_await core_.transaction.PassGate(txn::Effect::kOtherRead));
  txn::Transaction* const transaction = core_.transaction.get();
  // If a lock was lost, a later snapshot may have a version that contradicts an own write.
  if (transaction != nullptr && isolation() == Isolation::kReadCommitted) {
    CO_RETURN_IF_ERROR(co_await transaction->HoldLocksThrough(read_at_));
  }
  const std::unique_ptr<txn::ReadOnly> snapshot = transaction != nullptr
                                                      ? transaction->Snapshot(bound)
                                                      : core_.schema.gateway().BeginReadOnly(bound);
  if (read.kind == RowRead::Kind::kKeys) {
    CO_ASSIGN_OR_RETURN(txn::Values values, co_await snapshot->Get(std::move(read.keys)));
    co_return txn::ReadResult{.values = std::move(values)};
  }
  SnapshotRows rows(snapshot.get());
  co_return co_await rows.Read(std::move(read));
}

ReadTask QuerySnapshotReader::GetNewest(std::vector<txn::Key> keys, RowLock lock) {
  const size_t count = keys.size();
  TableLockWaits::Request request = table_lock_waits_.BeforeLocking(&keys, lock);
  RowRead read{.keys = std::move(keys), .lock = lock};
  CO_ASSIGN_OR_RETURN(txn::ReadResult result, co_await LockingReader::Read(std::move(read)));
  CO_RETURN_IF_ERROR(co_await table_lock_waits_.AfterLocking(std::move(request)));
  result.values.resize(count);
  co_return result;
}

ReadTask QuerySnapshotReader::GetSameRows(std::vector<txn::Key> keys, RowLock lock) {
  // After a wrong guess, the next attempt would take whichever row has the key by then.
  if (core_.transaction.speculates()) underlying().Speculate({.follows_writers = true});
  CO_ASSIGN_OR_RETURN(txn::ReadResult result, co_await GetNewest(keys, lock));
  if (underlying().newest_read() <= read_at_) co_return result;
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!result.values[i].has_value()) continue;
    CO_ASSIGN_OR_RETURN(const bool same, co_await HasSameRow(keys[i]));
    if (same) continue;
    // TX-ROW-LOCKS: the statement reads nothing else, so it need not run again to take the row.
    CO_ASSIGN_OR_RETURN(const bool waited,
                        co_await table_lock_waits_.MayHaveHadHolder(std::move(keys[i])));
    if (!waited) result.values[i].reset();
  }
  co_return result;
}

Task<absl::StatusOr<bool>> QuerySnapshotReader::HasSameRow(txn::Key key) {
  // The row may be that of a commit which is only proposed, and whose marks are not stored yet.
  CO_RETURN_IF_ERROR(co_await core_.transaction.PassGate(txn::Effect::kOtherRead));
  storage::VersionQuery since{
      .ranges = {RowWithMarks(key)}, .after = read_at_, .with_previous = true};
  CO_ASSIGN_OR_RETURN(const storage::VersionPage page, co_await ScanVersions(std::move(since)));
  const auto is_update = [](const storage::KeyVersion& version) {
    return version.value.has_value() && version.previous.has_value();
  };
  if (!page.rest && std::ranges::all_of(page.versions, is_update)) co_return true;
  std::vector<txn::Key> keys = {key};
  CO_ASSIGN_OR_RETURN(const txn::Values old, co_await Get(std::move(keys), RowLock::kPlain));
  if (!old.front().has_value()) co_return false;
  std::vector<RowTrail> trails = {{.key = key}};
  const Table* const table = core_.catalog.current()->FindTable(TableOfKey(key));
  CO_RETURN_IF_ERROR((co_await FollowTrails(VersionsIn(this), table, &trails)).status());
  co_return !trails.front().deleted && trails.front().key == key;
}

ReadTask QuerySnapshotReader::Read(RowRead read) {
  if (read.kind == RowRead::Kind::kUnchanged)
    return LockIfUnchanged(std::move(read.keys), read.lock);
  std::optional<absl::Status> allowed;
  if (read.kind == RowRead::Kind::kKeys) {
    if (WantsSameRow(read.lock)) return GetSameRows(std::move(read.keys), read.lock);
    allowed = MayReadSnapshot(read.keys, read.lock);
    if (!allowed.has_value()) return GetNewest(std::move(read.keys), read.lock);
  } else if (read.kind == RowRead::Kind::kScans) {
    allowed = MayReadSnapshot(StartsOf(read.scans), read.lock);
  }
  if (!allowed.has_value()) return LockingReader::Read(std::move(read));
  return InSnapshot(*std::move(allowed), std::move(read));
}

ReadTask QuerySnapshotReader::LockIfUnchanged(std::vector<txn::Key> keys, RowLock lock) {
  if (!block_snapshot_.has_value() || keys.empty()) co_return txn::ReadResult();
  // The rows of such a table were read with locks, so they are the newest.
  if (SourceOf(keys) == AlteredTables::Source::kNewest) {
    CO_RETURN_IF_ERROR((co_await Get(std::move(keys), lock)).status());
    co_return txn::ReadResult();
  }
  absl::Status allowed = NoteReads(keys);
  txn::ReadQuery query{
      .keys = std::move(keys), .lock = ModeOf(lock), .changed_since = block_snapshot_};
  CO_ASSIGN_OR_RETURN(txn::ReadResult result,
                      co_await RunRead(std::move(allowed), underlying().Read(std::move(query))));
  if (!result.changed.has_value()) co_return txn::ReadResult();
  // As in PostgreSQL, only a writer is told that the row is gone.
  if (ModeOf(lock) < txn::LockMode::kExclusive) co_return SnapshotOutdated("update");
  std::vector<txn::Key> key = {*std::move(result.changed)};
  CO_ASSIGN_OR_RETURN(const txn::Values newest, co_await Get(std::move(key), lock));
  co_return SnapshotOutdated(newest.front().has_value() ? "update" : "delete");
}

Task<absl::StatusOr<storage::VersionPage>> QuerySnapshotReader::ScanVersions(
    storage::VersionQuery query) {
  query.after = std::max(query.after, block_snapshot_.value_or(read_at_));
  const Timestamp now = std::max(query.after, core_.schema.catalogs().truetime().Now().latest);
  const std::unique_ptr<txn::ReadOnly> newest =
      core_.schema.gateway().BeginReadOnly(txn::ReadBound::At(now));
  co_return co_await newest->ScanVersions(std::move(query));
}

absl::Status QuerySnapshotReader::Write(RowWrite&& write) {
  if (!write.deletes) table_lock_waits_.NoteWrite(write.key);
  write.columns = txn::kAllColumns;
  return LockingReader::Write(std::move(write));
}

}  // namespace sql
