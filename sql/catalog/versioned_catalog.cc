#include "sql/catalog/versioned_catalog.h"

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/event.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "runtime/task_scope.h"
#include "sql/catalog/catalog_rows.h"
#include "sql/catalog/comments.h"
#include "sql/catalog/key_space.h"
#include "sql/catalog/table_ids.h"
#include "truetime/truetime.h"
#include "txn/gateway/gateway.h"

namespace sql {

using runtime::Duration;
using runtime::Task;
using runtime::Timestamp;
using runtime::operator""ms;
using runtime::operator""ns;

namespace {

constexpr Duration kNotice = VersionedCatalog::kNotice;
// A lease with less than kLeftMin remaining is renewed before it is returned. With less than
// kLeftGood, it is renewed in the background.
constexpr Duration kLeftMin = kNotice / 4;
constexpr Duration kLeftGood = kNotice / 2;
constexpr int kRenewalsMax = 10;
// The number of past catalogs to cache.
constexpr size_t kPastMax = 8;
// The time allowed for a change's commit, doubled on each retry. It adds to the delay before the
// change comes into force.
constexpr Duration kCommitMin = 50ms;
constexpr Duration kCommitMax = 5'000ms;
constexpr int kAttemptsMax = 50;

// A catalog and the time range in which it is known to be in force.
struct InForce {
  std::shared_ptr<const Catalog> catalog;
  Timestamp from;
  Timestamp through;

  bool Contains(Timestamp time) const { return from <= time && time <= through; }
};

}  // namespace

class VersionedCatalog::Core {
 public:
  Core(txn::Gateway* gateway, truetime::TrueTime* truetime, Duration lease)
      : gateway_(*gateway),
        truetime_(*truetime),
        lease_(lease),
        scope_(runtime::Executor::Current()) {}

  Task<absl::StatusOr<CatalogLease>> Newest();
  Task<absl::StatusOr<std::shared_ptr<const Catalog>>> At(Timestamp timestamp);
  Task<absl::StatusOr<CatalogLease>> Change(CatalogChange change);
  Task<absl::StatusOr<TableId>> NewTableId(Place place);
  Task<void> Close() { return scope_.Close(); }

 private:
  // The result of one attempt at a schema change.
  struct Attempt {
    Timestamp in_force_from = Timestamp::Min();
    bool changed = false;
  };

  // --- Leases ---

  // Returns a lease that is usable now, or nullopt. If a newer catalog is known but not in force
  // yet, sets `*next` to its start.
  std::optional<CatalogLease> Usable(std::optional<Timestamp>* next) const;
  // Reads the newest catalog and extends its lease. Concurrent callers share one read.
  Task<absl::Status> Renew();
  void BeginRenewal();
  Task<void> RunRenewal();
  Task<absl::Status> ReadNewest();

  // --- Earlier catalog versions ---

  Task<absl::StatusOr<InForce>> Load(Timestamp timestamp);

  // --- Changes ---

  Task<absl::Status> Write(txn::Transaction* transaction, const CatalogChange* change,
                           Duration commit_max, Attempt* attempt);
  Task<absl::Status> Commit(txn::Transaction* transaction);
  Task<absl::StatusOr<CatalogLease>> AwaitForce(Timestamp from);

  txn::Gateway& gateway_;
  truetime::TrueTime& truetime_;
  const Duration lease_;
  TableDecoder decoder_;
  // The newest known catalog, and its predecessor while the newest is not in force yet.
  std::optional<InForce> newest_;
  std::optional<InForce> previous_;
  std::deque<InForce> past_;

  bool renewing_ = false;
  runtime::Event renewed_;
  absl::Status renewal_;
  runtime::TaskScope scope_;
};

// --- Leases ---

std::optional<CatalogLease> VersionedCatalog::Core::Usable(std::optional<Timestamp>* next) const {
  if (!newest_) return std::nullopt;
  const truetime::Interval now = truetime_.Now();
  // A commit from now on has a timestamp above `earliest`.
  const bool in_force = newest_->from <= now.earliest;
  if (!in_force) *next = newest_->from;
  const std::optional<InForce>& present = in_force ? newest_ : previous_;
  if (!present || present->through < now.latest + (in_force ? kLeftMin : 0ns)) return std::nullopt;
  return CatalogLease{present->catalog, present->through};
}

Task<absl::StatusOr<CatalogLease>> VersionedCatalog::Core::Newest() {
  for (int renewals = 0; renewals < kRenewalsMax;) {
    std::optional<Timestamp> next;
    const std::optional<CatalogLease> lease = Usable(&next);
    if (lease) {
      if (!next && lease->through < truetime_.Now().latest + kLeftGood) BeginRenewal();
      co_return *lease;
    }
    if (next) {
      CO_RETURN_IF_ERROR(co_await truetime_.WaitUntilAfter(*next));
    } else {
      CO_RETURN_IF_ERROR(co_await Renew());
      ++renewals;
    }
  }
  co_return absl::UnavailableError(
      "the catalog cannot be read as fast as its leases end: the system's shard is too slow");
}

void VersionedCatalog::Core::BeginRenewal() {
  if (renewing_ || scope_.closed()) return;
  renewing_ = true;
  renewed_.Reset();
  scope_.Spawn(RunRenewal());
}

Task<absl::Status> VersionedCatalog::Core::Renew() {
  if (scope_.closed()) co_return absl::CancelledError("the catalog was closed");
  BeginRenewal();
  CO_RETURN_IF_ERROR(co_await renewed_.Wait());
  co_return renewal_;
}

Task<void> VersionedCatalog::Core::RunRenewal() {
  renewal_ = co_await ReadNewest();
  renewing_ = false;
  renewed_.Set();
}

Task<absl::Status> VersionedCatalog::Core::ReadNewest() {
  const std::unique_ptr<txn::ReadOnly> reads = gateway_.BeginReadOnly(txn::ReadBound::Strong());
  CO_ASSIGN_OR_RETURN(const CatalogVersion version, co_await ReadVersion(reads.get()));
  // A change that this read missed commits later, so it comes into force after the lease ends.
  const Timestamp through = *reads->timestamp() + lease_;
  if (newest_ && newest_->catalog->version() == version.version) {
    newest_->through = std::max(newest_->through, through);
    co_return absl::OkStatus();
  }
  CO_ASSIGN_OR_RETURN(std::vector<txn::ScannedRow> rows, co_await ReadTables(reads.get()));
  CO_ASSIGN_OR_RETURN(Tables tables, decoder_.Decode(std::move(rows)));
  std::optional<InForce> previous;
  if (version.in_force_from > truetime_.Now().earliest) {
    if (newest_ && newest_->catalog->version() + 1 == version.version) {
      previous = newest_;
    } else {
      CO_ASSIGN_OR_RETURN(previous, co_await Load(version.before));
    }
    previous->through = version.in_force_from - 1ns;
  }
  previous_ = std::move(previous);
  newest_ = InForce{std::make_shared<const Catalog>(version.version, std::move(tables)),
                    version.in_force_from, through};
  co_return absl::OkStatus();
}

// --- Earlier catalog versions ---

Task<absl::StatusOr<std::shared_ptr<const Catalog>>> VersionedCatalog::Core::At(
    Timestamp timestamp) {
  if (newest_ && newest_->Contains(timestamp)) co_return newest_->catalog;
  if (previous_ && previous_->Contains(timestamp)) co_return previous_->catalog;
  for (const InForce& past : past_) {
    if (past.Contains(timestamp)) co_return past.catalog;
  }
  CO_ASSIGN_OR_RETURN(InForce loaded, co_await Load(timestamp));
  const std::shared_ptr<const Catalog> catalog = loaded.catalog;
  const bool kept = std::any_of(past_.begin(), past_.end(), [&catalog](const InForce& past) {
    return past.catalog == catalog;
  });
  if (!kept) past_.push_front(std::move(loaded));
  if (past_.size() > kPastMax) past_.pop_back();
  co_return catalog;
}

Task<absl::StatusOr<InForce>> VersionedCatalog::Core::Load(Timestamp timestamp) {
  std::unique_ptr<txn::ReadOnly> reads = gateway_.BeginReadOnly(txn::ReadBound::At(timestamp));
  CO_ASSIGN_OR_RETURN(CatalogVersion version, co_await ReadVersion(reads.get()));
  if (version.in_force_from > timestamp) {
    reads = gateway_.BeginReadOnly(txn::ReadBound::At(version.before));
    CO_ASSIGN_OR_RETURN(version, co_await ReadVersion(reads.get()));
  }
  for (InForce& past : past_) {
    if (past.catalog->version() != version.version) continue;
    past.through = std::max(past.through, timestamp);
    co_return past;
  }
  CO_ASSIGN_OR_RETURN(std::vector<txn::ScannedRow> rows, co_await ReadTables(reads.get()));
  TableDecoder decoder;
  CO_ASSIGN_OR_RETURN(Tables tables, decoder.Decode(std::move(rows)));
  co_return InForce{std::make_shared<const Catalog>(version.version, std::move(tables)),
                    version.in_force_from, timestamp};
}

// --- Changes ---

Task<absl::StatusOr<CatalogLease>> VersionedCatalog::Core::Change(CatalogChange change) {
  std::optional<txn::Age> age;
  Duration commit_max = kCommitMin;
  for (int attempts = 1;; ++attempts) {
    const std::unique_ptr<txn::Transaction> transaction = gateway_.Begin(age);
    age = transaction->age();
    Attempt attempt;
    absl::Status written = co_await Write(transaction.get(), &change, commit_max, &attempt);
    if (written.ok() && !attempt.changed) co_return co_await Newest();
    // Ignore cancellation from here on: the change may commit, and the caller must learn the
    // outcome.
    if (written.ok())
      written = co_await runtime::Under(&scope_.cancel_scope(), Commit(transaction.get()));
    if (written.ok()) {
      co_return co_await runtime::Under(&scope_.cancel_scope(), AwaitForce(attempt.in_force_from));
    }
    co_await transaction->Rollback();
    if (!absl::IsAborted(written) || attempts == kAttemptsMax) co_return written;
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(std::min(commit_max / 10, kNotice)));
    commit_max = std::min(2 * commit_max, kCommitMax);
  }
}

// Holds the lock on the version row throughout, which serializes changes. Each change waits until
// the previous change is in force.
Task<absl::Status> VersionedCatalog::Core::Write(txn::Transaction* transaction,
                                                 const CatalogChange* change, Duration commit_max,
                                                 Attempt* attempt) {
  CO_ASSIGN_OR_RETURN(const CatalogVersion last, co_await LockVersion(transaction));
  CO_RETURN_IF_ERROR(co_await truetime_.WaitUntilAfter(last.in_force_from));
  CO_ASSIGN_OR_RETURN(std::vector<txn::ScannedRow> rows, co_await ReadTables(transaction));
  CO_ASSIGN_OR_RETURN(const Tables before, TableDecoder().Decode(std::move(rows)));
  Tables after = before;
  CO_RETURN_IF_ERROR((*change)(&after));
  attempt->changed = after != before;
  if (!attempt->changed) co_return absl::OkStatus();
  std::map<TableId, const Table*> remaining;
  for (const auto& table : after) remaining[table->id] = table.get();
  for (const auto& table : before) {
    const Table* const edited = remaining[table->id];
    if (edited == table.get()) continue;
    CO_RETURN_IF_ERROR(co_await DropStaleComments(transaction, table.get(), edited));
  }
  // The commit's timestamp will be between `now.earliest` and `commit_by`.
  const truetime::Interval now = truetime_.Now();
  const Timestamp commit_by = now.latest + commit_max;
  attempt->in_force_from = commit_by + kNotice;
  transaction->CommitBy(commit_by);
  co_return WriteChange(transaction, before, after,
                        {.version = last.version + 1,
                         .in_force_from = attempt->in_force_from,
                         .before = now.earliest - 1ns});
}

Task<absl::Status> VersionedCatalog::Core::Commit(txn::Transaction* transaction) {
  const absl::Status committed = (co_await transaction->Commit()).status();
  if (!absl::IsUnknown(committed) || !transaction->coordinator()) co_return committed;
  const absl::StatusOr<txn::Outcome> outcome =
      co_await gateway_.Conclude(transaction->id(), *transaction->coordinator());
  if (!outcome.ok()) co_return committed;  // The outcome is still unknown.
  co_return outcome->committed ? absl::OkStatus() : absl::AbortedError(outcome->why);
}

Task<absl::StatusOr<CatalogLease>> VersionedCatalog::Core::AwaitForce(Timestamp from) {
  CO_RETURN_IF_ERROR(co_await truetime_.WaitUntilAfter(from));
  absl::StatusOr<CatalogLease> lease = co_await Newest();
  if (!absl::IsUnavailable(lease.status())) co_return lease;
  // UNAVAILABLE would tell the client that nothing was done.
  co_return absl::UnknownError("the catalog could not be read after its change was committed");
}

Task<absl::StatusOr<TableId>> VersionedCatalog::Core::NewTableId(Place place) {
  if (place == Place::kOwnShards) co_return co_await TakeTableId(&gateway_, kOwnShardsPart);
  CO_ASSIGN_OR_RETURN(const CatalogLease lease, co_await Newest());
  co_return co_await TakeTableId(&gateway_, PartWithFewestTables(*lease.catalog, gateway_.map()));
}

// --- VersionedCatalog ---

VersionedCatalog::VersionedCatalog(txn::Gateway* gateway, truetime::TrueTime* truetime,
                                   Duration lease)
    : core_(std::make_unique<Core>(gateway, truetime, lease)) {}

VersionedCatalog::~VersionedCatalog() = default;

Task<absl::StatusOr<CatalogLease>> VersionedCatalog::Newest() { return core_->Newest(); }
Task<absl::StatusOr<std::shared_ptr<const Catalog>>> VersionedCatalog::At(Timestamp timestamp) {
  return core_->At(timestamp);
}
Task<absl::StatusOr<CatalogLease>> VersionedCatalog::Change(CatalogChange change) {
  return core_->Change(std::move(change));
}
Task<absl::StatusOr<TableId>> VersionedCatalog::NewTableId(Place place) {
  return core_->NewTableId(place);
}
Task<void> VersionedCatalog::Close() { return core_->Close(); }

}  // namespace sql
