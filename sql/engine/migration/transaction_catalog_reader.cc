// The catalog of a transaction that may give way (TX-GIVE-WAY). The definitions that it uses must
// be in force at its snapshot, so the two move on together or not at all.

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/migration/transaction_catalog.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

absl::Status NewerThanSnapshot() {
  return absl::AbortedError("it has used a newer catalog than its snapshot has");
}

}  // namespace

Task<absl::Status> TransactionCatalog::RefreshForReader(txn::Transaction* reader,
                                                        std::shared_ptr<const Catalog> newest) {
  if (newest == nullptr && !reader->given_way()) {
    CO_ASSIGN_OR_RETURN(CatalogLease lease, co_await catalogs_.Newest());
    newest = std::move(lease.catalog);
  }
  if (!reader->given_way() && newest->version() > committed_->version()) {
    // This calls CheckAt(). A further change may commit meanwhile, and lie below the new snapshot.
    moves_with_snapshot_ = true;
    const absl::Status held = co_await reader->HoldLocksThrough(catalogs_.truetime().Now().latest);
    moves_with_snapshot_ = false;
    CO_RETURN_IF_ERROR(held);
    CO_ASSIGN_OR_RETURN(CatalogLease then, co_await catalogs_.AtOrKept(reader->newest_read()));
    newest = std::move(then.catalog);
  }
  if (reader->given_way()) co_return co_await MoveToSnapshotOf(reader);
  co_return Advance(std::move(newest));
}

Task<absl::Status> TransactionCatalog::CheckAt(Timestamp t) {
  if (committed_ == nullptr) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const CatalogLease then, co_await catalogs_.AtOrKept(t));
  if (then.catalog->version() == committed_->version()) co_return absl::OkStatus();
  if (then.catalog->version() < committed_->version()) co_return NewerThanSnapshot();
  CO_RETURN_IF_ERROR(CheckUsesAgainst(*then.catalog));
  // A running routine can call any other routine of the old catalog without a new statement.
  const auto is_routine = [this](TableId id) {
    const Object* const object = committed_->Find(id);
    return object != nullptr && object->kind == Object::Kind::kRoutine;
  };
  if (moves_with_snapshot_ || std::ranges::none_of(uses_, is_routine, &Usage::id))
    co_return absl::OkStatus();
  for (const auto& [id, object] : then.catalog->objects().ChangesSince(committed_->objects())) {
    if (is_routine(id) && (object == nullptr || object->revision != committed_->Find(id)->revision))
      co_return Changed(id);
  }
  co_return absl::OkStatus();
}

Task<absl::Status> TransactionCatalog::MoveToSnapshotOf(const txn::Transaction* reader) {
  if (is_of_snapshot_) co_return absl::OkStatus();
  const txn::GivenWay given = *reader->given_way();
  CO_ASSIGN_OR_RETURN(CatalogLease then, co_await catalogs_.AtOrKept(given.snapshot));
  if (then.catalog->version() < committed_->version()) co_return NewerThanSnapshot();
  CO_RETURN_IF_ERROR(Advance(std::move(then.catalog)));
  // A region that is cut off vouches only for the objects that it keeps.
  is_of_snapshot_ = then.region == nullptr;
  co_return absl::OkStatus();
}

Task<absl::StatusOr<Timestamp>> TransactionCatalog::KeepDefinitionsOfReader(
    txn::Transaction* reader, std::optional<CommitLease> lease) {
  if (lease) {
    in_flight_ = std::move(lease->in_flight);
    const bool unchanged = lease->catalog->version() <= committed_->version() ||
                           CheckUsesAgainst(*lease->catalog).ok();
    if (unchanged && reader->newest_read() <= lease->deadline) co_return lease->deadline;
    AfterCommit(absl::AbortedError("the commit needs no lease"));
  }
  reader->GiveWay(absl::AbortedError("a definition may have changed"));
  CO_RETURN_IF_ERROR(co_await MoveToSnapshotOf(reader));
  co_return Timestamp::Max();
}

}  // namespace sql
