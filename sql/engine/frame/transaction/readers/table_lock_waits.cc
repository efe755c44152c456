#include "sql/engine/frame/transaction/readers/table_lock_waits.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/world/experiments.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/catalog/layout/local_reads.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/frame/transaction/lock_marks.h"
#include "sql/engine/frame/transaction/table_markers.h"
#include "sql/engine/migration/build_keys.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

// Returns the claims on the tables that the plan names. It leaves out those that no other
// transaction can lock.
std::vector<TableLockWaits::Claim> NamedClaims(const PlannedStatement& plan,
                                               const Catalog& committed) {
  std::vector<TableLockWaits::Claim> claims;
  const auto add = [&](TableId id, bool changes) {
    const Table* const table = committed.FindTable(id);
    if (table != nullptr && table->kind == Table::Kind::kStored && !table->temporary())
      claims.push_back({id, id, changes});
  };
  for (const TableId id : plan.targets) add(id, /*changes=*/true);
  if (!plan.has_locking_clause) return claims;
  // A locking clause needs the right to update just the tables whose rows it locks.
  for (const Need& need : plan.needs) {
    if (need.privilege != privilege::kUpdate || plan.Changes(need.object)) continue;
    add(need.object, /*changes=*/false);
    for (const TableId id : plan.relations) {
      const Table* const table = committed.FindTable(id);
      if (table != nullptr && DescendsFrom(committed, *table, need.object))
        add(id, /*changes=*/false);
    }
  }
  return claims;
}

// Returns `named` or that partition of it which keeps keys under the id `stored`, if there is one.
std::optional<TableId> PartStoredAt(const Catalog& catalog, const Table& named, TableId stored) {
  for (const Table* table = catalog.FindTable(stored); table != nullptr;
       table = table->partition ? catalog.FindTable(table->partition->parent) : nullptr) {
    if (table->id == named.id) return stored;
  }
  if (!named.interleave_in) return std::nullopt;
  if (RootOf(catalog, named).id == stored) return named.id;
  for (const Table* partition : catalog.PartitionsOf(named)) {
    if (const auto part = PartStoredAt(catalog, *partition, stored)) return part;
  }
  return std::nullopt;
}

}  // namespace

bool TableLockWaits::HasMarks(TableId table) const {
  return !HasLocalReads(*core_.catalog.committed(), table);
}

std::vector<TableLockWaits::Claim> TableLockWaits::ClaimsAt(TableId stored) const {
  const Catalog& catalog = *core_.catalog.committed();
  std::vector<Claim> claims;
  for (const Claim& claim : NamedClaims(*statement_->plan, catalog)) {
    if (const auto part = PartStoredAt(catalog, *catalog.FindTable(claim.named), stored))
      claims.push_back({*part, claim.named, claim.changes});
  }
  return claims;
}

txn::Lock TableLockWaits::MarkerOf(const Claim& claim) const {
  const std::string name =
      claim.changes ? RowExclusiveMarker(core_.transaction.get()->id()) : kRowShareMarker;
  return {txn::PointRange(MarkerRange(claim.table, name).start),
          claim.changes ? txn::LockMode::kExclusive : txn::LockMode::kShared};
}

Task<absl::Status> TableLockWaits::LockMarkers(std::vector<Claim> claims) {
  reader_.Begin();
  for (const bool changes : {true, false}) {
    std::vector<txn::Key> keys;
    for (const Claim& claim : claims) {
      if (claim.changes == changes) keys.push_back(MarkerOf(claim).range.start);
    }
    if (keys.empty()) continue;
    const RowLock lock = changes ? RowLock::kExclusive : RowLock::kShared;
    CO_RETURN_IF_ERROR((co_await reader_.Get(std::move(keys), lock)).status());
  }
  for (const Claim& claim : claims) guarded_.emplace(claim.named, claim.changes);
  co_return absl::OkStatus();
}

Task<absl::StatusOr<bool>> TableLockWaits::LockFirst(const PlannedStatement* plan) {
  // A region that is cut off may keep a partition, and not the markers of its parent.
  if (!reader_.CheckConnected().ok()) co_return false;
  const std::optional<txn::Age>* const lost = core_.options.lost_age;
  const bool is_first_attempt = lost == nullptr || !lost->has_value();
  std::vector<Claim> claims = NamedClaims(*plan, *core_.catalog.committed());
  std::erase_if(claims, [&](const Claim& claim) {
    return guarded_.contains({claim.named, claim.changes}) ||
           (is_first_attempt && HasMarks(claim.table));
  });
  if (claims.empty()) co_return false;
  CO_RETURN_IF_ERROR(co_await LockMarkers(claims));
  for (const Claim& claim : claims)
    clear_above_[{claim.table, claim.changes}] = core_.transaction.get()->newest_read();
  co_return true;
}

void TableLockWaits::NoteSnapshotRead(absl::Span<const txn::Key> keys) {
  if (statement_ == nullptr) return;
  statement_->has_read = true;
  for (const txn::Key& key : keys) statement_->touched.insert(TableOfKey(key));
}

void TableLockWaits::NoteWrite(const txn::Key& key) {
  if (statement_ != nullptr && statement_->has_read) statement_->touched.insert(TableOfKey(key));
}

TableLockWaits::Request TableLockWaits::BeforeLocking(std::vector<txn::Key>* keys, RowLock lock) {
  Request request;
  if (statement_ == nullptr) return request;
  std::set<TableId> seen;
  for (size_t i = 0, count = keys->size(); i < count; ++i) {
    const TableId stored = TableOfKey((*keys)[i]);
    if (seen.contains(stored)) continue;
    if (statement_->has_read) statement_->touched.insert(stored);
    // The modes below EXCLUSIVE lock only the primary index.
    const Table* const table = core_.catalog.committed()->FindTable(stored);
    if (table == nullptr || table->indexes.empty() ||
        !(*keys)[i].starts_with(IndexPrefix(stored, table->primary().id))) {
      continue;
    }
    seen.insert(stored);
    const size_t before = request.unchecked.size();
    for (const Claim& claim : ClaimsAt(stored)) {
      if (claim.changes && ModeOf(lock) < txn::LockMode::kExclusive) continue;
      request.guarded.push_back(claim);
      const auto clear = clear_above_.find({claim.table, claim.changes});
      const bool is_clear = clear != clear_above_.end() && clear->second <= statement_->snapshot;
      if (statement_->has_read && !is_clear && HasMarks(claim.table))
        request.unchecked.push_back(claim);
    }
    if (request.unchecked.size() > before) keys->push_back(UnusedKeyBehind((*keys)[i]));
  }
  return request;
}

Task<absl::Status> TableLockWaits::AfterLocking(Request request) {
  for (const Claim& claim : request.guarded) guarded_.emplace(claim.named, claim.changes);
  return Check(std::move(request.unchecked));
}

Task<absl::StatusOr<bool>> TableLockWaits::HasHadHolder(std::vector<Claim> claims) {
  const Timestamp newest = core_.transaction.get()->newest_read();
  if (claims.empty() || newest <= statement_->snapshot) co_return false;
  std::vector<txn::Lock> markers;
  markers.reserve(claims.size());
  for (const Claim& claim : claims) markers.push_back(MarkerOf(claim));
  const Timestamp now = std::max(newest, core_.schema.catalogs().truetime().Now().latest);
  const std::unique_ptr<txn::ReadOnly> present =
      core_.schema.gateway().BeginReadOnly(txn::ReadBound::At(now));
  co_return co_await HasTableHolder(present.get(), std::move(markers), statement_->snapshot);
}

Task<absl::Status> TableLockWaits::Check(std::vector<Claim> claims) {
  if (claims.empty()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const bool had_holder, co_await HasHadHolder(claims));
  if (had_holder) {
    core_.schema.gateway().experiments().Probe("sql.table_holder_found");
    const Table& table = *core_.catalog.committed()->FindTable(claims.front().named);
    co_return core_.transaction.NoteLoss(absl::AbortedError(
        absl::StrCat("another transaction has held LOCK TABLE on \"", table.name, "\"")));
  }
  for (const Claim& claim : claims)
    clear_above_[{claim.table, claim.changes}] = statement_->snapshot;
  co_return absl::OkStatus();
}

Task<absl::Status> TableLockWaits::Finish() {
  std::vector<Claim> claims;
  for (const TableId stored : statement_->touched) {
    for (const Claim& claim : ClaimsAt(stored)) {
      if (!guarded_.contains({claim.named, claim.changes})) claims.push_back(claim);
    }
  }
  if (claims.empty()) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await LockMarkers(claims));
  co_return co_await Check(std::move(claims));
}

Task<absl::StatusOr<bool>> TableLockWaits::MayHaveHadHolder(txn::Key key) {
  if (statement_ == nullptr || !HasMarks(TableOfKey(key))) co_return true;
  co_return co_await HasHadHolder(ClaimsAt(TableOfKey(key)));
}

}  // namespace sql
