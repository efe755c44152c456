#include "sql/engine/frame/transaction/readers/snapshot_reader.h"

#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/done.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/leases/loop_lease.h"
#include "sql/engine/frame/transaction/read_time.h"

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

SnapshotReader::SnapshotReader(TransactionCore* core) : Reader(core) {
  const ReadTime& time = core_.options.time;
  if (time.is_past()) past_ = time.Choose(core_.schema.catalogs().truetime());
}

SnapshotRows& SnapshotReader::Rows() {
  if (rows_.has_value()) return *rows_;
  txn::ReadBound bound{.single = core_.one_read};
  if (past_.has_value()) {
    // If no timestamp could be chosen, the gateway tries again and reports its failure.
    bound = past_->ok() ? txn::ReadBound::At(**past_)
                        : txn::ReadBound::Stale(*core_.options.time.staleness);
  } else if (lease_.catalog != nullptr &&
             lease_.through <= core_.schema.catalogs().truetime().Now().latest) {
    // The catalog is known up to this timestamp, which was not in the past when the statement
    // began.
    bound = txn::ReadBound::At(lease_.through);
  }
  snapshot_ = core_.schema.gateway().BeginReadOnly(bound);
  return rows_.emplace(snapshot_.get());
}

// --- The catalog ---

CatalogTask SnapshotReader::NextCatalog() {
  if (assumes_catalog_) co_return lease_.catalog;
  // A snapshot has one catalog from beginning to end.
  if (lease_.catalog != nullptr && (begun() || past_.has_value())) co_return lease_.catalog;
  VersionedCatalog& catalogs = core_.schema.catalogs();
  const bool chooses = chooses_time();
  if (chooses) {
    past_ = co_await NewestNearby(&core_.schema, *core_.options.time.staleness, expected_tables_,
                                  core_.options.neighbours);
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

CatalogTask SnapshotReader::CatalogWithRoles() {
  if (lease_.catalog->holds_roles() && !past_.has_value()) co_return lease_.catalog;
  co_return co_await core_.schema.catalogs().WithNewestRolesAndComments(lease_.catalog);
}

void SnapshotReader::AssumeCatalog(const std::shared_ptr<const Catalog>& catalog) {
  lease_ = {catalog, Timestamp::Max()};
  assumes_catalog_ = true;
}

Task<absl::Status> SnapshotReader::Admit(const PlannedStatement* plan) {
  return runtime::Done(CheckReach(*plan));
}

// --- The timestamp ---

bool SnapshotReader::wants_tables() const {
  return core_.options.one_query && !core_.several_statements && chooses_time();
}

absl::Status SnapshotReader::CheckSnapshot() const {
  if (snapshot_ == nullptr || past_.has_value()) return absl::OkStatus();
  const std::optional<Timestamp> timestamp = snapshot_->timestamp();
  if (!timestamp.has_value() || lease_.Covers(*timestamp)) return absl::OkStatus();
  return absl::AbortedError("the snapshot is newer than this node's schema lease");
}

Task<absl::Status> SnapshotReader::ReadAnyKey() {
  std::vector<txn::Key> any_key = {SystemPrefix(SystemRows::kCatalogVersion)};
  CO_RETURN_IF_ERROR((co_await Get(std::move(any_key), RowLock::kShared)).status());
  co_return CheckSnapshot();
}

Task<absl::Status> SnapshotReader::FixSnapshot() {
  if (begun()) co_return absl::OkStatus();
  const truetime::TrueTime& truetime = core_.schema.catalogs().truetime();
  const Timestamp now = truetime.Now().latest;
  const bool leased = lease_.term != nullptr || lease_.region != nullptr;
  if (!leased || !truetime.TimeSafe() || !lease_.Covers(now)) co_return co_await ReadAnyKey();
  // Rows() reads at the end of a lease that has passed.
  lease_ = {.catalog = lease_.catalog, .through = now, .region = lease_.region};
  Begin();
  co_return absl::OkStatus();
}

Task<absl::StatusOr<Timestamp>> SnapshotReader::ExportSnapshot() {
  CO_RETURN_IF_ERROR(co_await ReadAnyKey());
  co_return *snapshot_->timestamp();
}

Task<absl::StatusOr<Timestamp>> SnapshotReader::TimeOfRead(txn::Key /*key*/, RowLock /*lock*/) {
  if (snapshot_ != nullptr && snapshot_->timestamp()) co_return *snapshot_->timestamp();
  co_return co_await ExportSnapshot();
}

// --- Rows ---

ReadTask SnapshotReader::Read(RowRead read) {
  if (!read.wants_rows()) return ReadInSteps(std::move(read));
  absl::Status reach = CheckReach(read.keys);
  for (const txn::ScanQuery& query : read.scans) reach.Update(CheckReach(StartOf(query)));
  SnapshotRows& rows = Rows();
  return reach.ok() ? rows.Read(std::move(read)) : RefusedRead(std::move(reach));
}

absl::Status SnapshotReader::Write(RowWrite&& write) { return Rows().Write(std::move(write)); }

}  // namespace sql
