#include "sql/engine/frame/transaction/transaction_ids.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/time.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/catalog/rights/cluster_privileges.h"
#include "sql/engine/catalog/rights/guarded_settings.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/migration/commits.h"
#include "sql/engine/rows/row_codec.h"
#include "sql/engine/rows/writer_tag.h"
#include "sql/engine/types/error.h"
#include "txn/gateway/writes/write_reader.h"

namespace sql {

using runtime::Task;

namespace {

// A row id has this many bits for its node, after its microseconds (row_ids.h).
constexpr int kNodeBitsOfId = 12;

// The low 32 bits of an id are its xid. Those of a row id would repeat each second, so the high
// bits are mixed into the node's. To leave the xid's sign bit clear, only even microseconds count.
uint64_t DrawUntrackedId(const SessionFacts& session) {
  constexpr uint64_t kNodeMask = (1 << kNodeBitsOfId) - 1;
  for (;;) {
    const auto id = static_cast<uint64_t>(session.NewRowId());
    const uint64_t high = id >> 32, microseconds = (id & UINT32_MAX) >> kNodeBitsOfId;
    if (microseconds % 2 == 0)
      return high << 32 | (microseconds / 2) << kNodeBitsOfId | ((id + high) & kNodeMask);
  }
}

std::string TrackingOf(const DatabaseDefinition& database) {
  const auto found =
      std::ranges::find(database.settings, std::string(kTrackingSetting), &StoredSetting::name);
  return found != database.settings.end() ? found->value : "auto";
}

bool TracksIds(const DatabaseDefinition& database) { return TrackingOf(database) == "on"; }

// Tells an application from a monitoring tool: it may use a column that stores ids or snapshots.
bool MayStartTracking(const Catalog& catalog) {
  const Rights rights(catalog);
  if (!HasClusterPrivilege(rights, catalog, ClusterPrivilege::kTrackIds)) return false;
  return std::ranges::any_of(catalog.database_objects(), [&](const Table* table) {
    if (table->kind != Table::Kind::kStored || table->temporary()) return false;
    return std::ranges::any_of(table->columns, [&](const Column& column) {
      const TypeId type = column.type.id;
      return (type == TypeId::kXid8 || type == TypeId::kPgSnapshot ||
              type == TypeId::kTxidSnapshot) &&
             rights.HasOnColumn(*table, &column, privilege::kSelect | privilege::kInsert);
    });
  });
}

Task<absl::Status> TurnTrackingOn(ObjectId id, TransactionCatalog* catalog,
                                  txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(co_await catalog->Refresh());
  const DatabaseDefinition* const stored = catalog->current()->FindDatabase(id);
  if (stored == nullptr || TrackingOf(*stored) != "auto") co_return absl::OkStatus();
  const auto database = std::make_shared<DatabaseDefinition>(*stored);
  std::erase_if(database->settings,
                [](const StoredSetting& one) { return one.name == kTrackingSetting; });
  database->settings.push_back({.role = "", .name = kTrackingSetting, .value = "on"});
  catalog->Use(id);
  catalog->Change({{id, database}});
  co_return (co_await catalog->PrepareCommit(transaction)).status();
}

// Changes the setting from `auto` to `on`, in a transaction of its own.
Task<absl::Status> TrackOnDemand(TransactionCore* core, ObjectId database) {
  VersionedCatalog& catalogs = core->schema.catalogs();
  CO_RETURN_IF_ERROR(co_await catalogs.world().level().Require(kIdsAsValues));
  const auto turn_on = [database](TransactionCatalog* catalog, txn::Transaction* transaction) {
    return TurnTrackingOn(database, catalog, transaction);
  };
  co_return co_await RunChangeExactlyOnce(&core->schema.gateway(), &catalogs, turn_on);
}

absl::Status IdsAreNotTracked() {
  return SqlError(
      {.sqlstate = sqlstate::kNotInPrerequisiteState,
       .message = "the database does not track its transaction ids",
       .hint = absl::StrCat("Run ALTER DATABASE ... SET ", kTrackingSetting, " = on.")});
}

// Tags the first few rows that the transaction has written in `left`, and removes their keys from
// that range. Returns whether any writes remain there.
absl::StatusOr<bool> TagSomeRows(const IndexCodec& codec, uint32_t xid, txn::KeyRange* left,
                                 txn::Transaction* transaction) {
  constexpr size_t kBytesAtOnce = 64 << 10;
  std::vector<StoredRow> rows;
  size_t bytes = 0;
  {
    txn::WriteReader writes(&transaction->writes(), *left, /*backward=*/false);
    for (; writes.valid() && bytes < kBytesAtOnce; writes.Next()) {
      left->start = storage::KeyAfter(writes.key());
      bytes += writes.key().size();
      if (writes.deleted() || !codec.Has(writes.key())) continue;
      rows.push_back({writes.key(), writes.ReadValue().value_or("")});
      bytes += rows.back().value.size();
    }
    RETURN_IF_ERROR(writes.status());
  }
  for (StoredRow& row : rows) {
    RETURN_IF_ERROR(AppendWriterTag(xid, &row.value));
    RETURN_IF_ERROR(transaction->Put(std::move(row.key), std::move(row.value)));
  }
  return bytes >= kBytesAtOnce;
}

}  // namespace

std::optional<IdLedger> TransactionIds::LedgerOf(const SessionFacts& session) const {
  const Catalog& catalog = reader_.committed_catalog();
  const DatabaseDefinition* const database =
      catalog.FindDatabase(session.catalog().scope().database);
  if (database == nullptr || catalog.is_standby() || !TracksIds(*database)) return std::nullopt;
  return IdLedger(&core_.schema.gateway(), *database);
}

absl::StatusOr<uint64_t> TransactionIds::AboveUntrackedIds() const {
  constexpr int64_t kMargin = 10'000'000;  // In microseconds. A node's ids may run ahead of time.
  const truetime::TrueTime& truetime = core_.schema.catalogs().truetime();
  const runtime::Timestamp latest = truetime.Now().latest;
  RETURN_IF_ERROR(truetime.CheckSafe());
  return static_cast<uint64_t>(ToTimestamptz(latest) + kMargin) << kNodeBitsOfId;
}

// A replay keeps the row ids or draws them anew, and the id follows them (TX-REPLAY).
Task<absl::StatusOr<uint64_t>> TransactionIds::Assign(const SessionFacts* session) {
  if (own_ != 0) co_return own_;
  reader_.Begin();
  txn::Transaction* const holder = core_.transaction.get();
  const std::optional<IdLedger> ledger = LedgerOf(*session);
  if (ledger) {
    CO_RETURN_IF_ERROR(core_.transaction.KeepLocks());  // The commit writes the ledger.
    const auto token = static_cast<uint64_t>(session->NewRowId());
    CO_ASSIGN_OR_RETURN(const uint64_t above, AboveUntrackedIds());
    CO_ASSIGN_OR_RETURN(own_, co_await ledger->Draw(holder, token, above));
    if (holder != nullptr) open_in_.emplace(*ledger);
    co_return own_;
  }
  if (holder != nullptr) core_.catalog.Watch(session->catalog().scope().database);
  // The ids of earlier releases are plain row ids, and the two kinds could collide.
  own_ = core_.schema.catalogs().world().level().Allows(kIdsAsValues)
             ? DrawUntrackedId(*session)
             : static_cast<uint64_t>(session->NewRowId());
  co_return own_;
}

Task<absl::Status> TransactionIds::StartLedger(ObjectId database) {
  VersionedCatalog& catalogs = core_.schema.catalogs();
  CO_RETURN_IF_ERROR(co_await catalogs.world().level().Require(kIdsAsValues));
  CO_ASSIGN_OR_RETURN(const CatalogLease newest, co_await catalogs.ReadNewest());
  const DatabaseDefinition* const tracking = newest.catalog->FindDatabase(database);
  if (tracking == nullptr || !TracksIds(*tracking)) co_return IdsAreNotTracked();
  const IdLedger ledger(&core_.schema.gateway(), *tracking);
  CO_ASSIGN_OR_RETURN(const uint64_t above, AboveUntrackedIds());
  co_return (co_await ledger.Draw(/*holder=*/nullptr, /*token=*/0, above)).status();
}

Task<absl::StatusOr<IdSnapshot>> TransactionIds::SnapshotAt(const SessionFacts* session,
                                                            runtime::Timestamp time) {
  if (last_snapshot_ && last_snapshot_->first == time) co_return last_snapshot_->second;
  if (reader_.committed_catalog().is_standby())
    co_return NotSupported("a snapshot of transaction ids on a standby");
  const std::optional<IdLedger> ledger = LedgerOf(*session);
  IdLedger::State state;
  if (ledger) {
    CO_ASSIGN_OR_RETURN(state, co_await ledger->Read(txn::ReadBound::At(time)));
  }
  if (!ledger || !ledger->IsComplete(state)) {
    if (core_.options.time.is_past() || core_.options.imported)
      co_return NotSupported("a snapshot of transaction ids from before they were tracked");
    const ObjectId id = session->catalog().scope().database;
    const DatabaseDefinition* const database = session->catalog().FindDatabase(id);
    if (database != nullptr && TrackingOf(*database) == "auto" &&
        MayStartTracking(session->catalog()))
      CO_RETURN_IF_ERROR(co_await TrackOnDemand(&core_, id));
    CO_RETURN_IF_ERROR(co_await StartLedger(id));
    co_return core_.transaction.NoteLoss(
        absl::AbortedError("the database has begun to track its transaction ids"));
  }
  // The ledger does not list the id of a read-only transaction.
  if (own_ != 0 && own_ < state.next) state.open.try_emplace(own_);
  // An aborted transaction has no rows, so it may count as ended at any time.
  if (state.open.size() > state.open.count(own_)) {
    CO_ASSIGN_OR_RETURN(const IdLedger::State newest, co_await ledger->Sweep());
    for (const uint64_t id : newest.aborted) state.open.erase(id);
  }
  co_return last_snapshot_.emplace(time, state.AsSnapshot()).second;
}

Task<absl::StatusOr<Datum>> TransactionIds::StatusOf(const SessionFacts* session, uint64_t id) {
  if (id == 0) co_return Datum();
  if (id <= 2) co_return Datum("committed");  // PostgreSQL reserves these two for frozen rows.
  if (id == own_) co_return Datum("in progress");
  const std::optional<IdLedger> ledger = LedgerOf(*session);
  if (!ledger) co_return IdsAreNotTracked();
  CO_ASSIGN_OR_RETURN(const IdLedger::State state, co_await ledger->Sweep());
  if (state.open.contains(id)) co_return Datum("in progress");
  if (state.aborted.contains(id)) co_return Datum("aborted");
  if (id < state.next) co_return id < state.known_from ? Datum() : Datum("committed");
  if (!ledger->IsComplete(state)) co_return Datum();
  co_return SqlError(sqlstate::kInvalidParameter,
                     absl::StrCat("transaction ID ", id, " is in the future"));
}

bool TransactionIds::HasCommitWork(CommitStage stage) const {
  return (stage == CommitStage::kWrites && !tagged_.empty()) ||
         (stage == CommitStage::kLastWrites && open_in_.has_value());
}

Task<absl::Status> TransactionIds::DoCommitWork(CommitStage stage, CommitContext* commit) {
  if (stage == CommitStage::kLastWrites)
    co_return co_await open_in_->Close(commit->transaction, own_);
  for (const TableId id : tagged_) {  // No statement runs meanwhile.
    const Table* const table = commit->catalog->FindTable(id);
    if (table == nullptr) continue;
    const IndexCodec codec(*commit->catalog, *table, table->primary());
    txn::KeyRange left = codec.All();
    for (bool more = true; more;) {
      CO_ASSIGN_OR_RETURN(
          more, TagSomeRows(codec, static_cast<uint32_t>(own_), &left, commit->transaction));
      if (more) CO_RETURN_IF_ERROR(co_await runtime::Yield());
    }
  }
  co_return absl::OkStatus();
}

}  // namespace sql
