#include "sql/engine/catalog/leases/versioned_catalog.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/world.h"
#include "sql/engine/catalog/builtins/former_results.h"
#include "sql/engine/catalog/features.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/layout/local_reads.h"
#include "sql/engine/catalog/leases/change_announcer.h"
#include "sql/engine/catalog/leases/schema_lease.h"
#include "sql/engine/catalog/records/catalog_rows.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Duration;
using runtime::Task;
using runtime::Timestamp;

namespace {

// A short lease with less than kLeftMin is not used, and one with less than kLeftGood is renewed.
constexpr Duration kLeftMin = VersionedCatalog::kShortLease / 4;
constexpr Duration kLeftGood = VersionedCatalog::kShortLease / 2;
// The slowest renewal that the length of a lease allows for.
constexpr Duration kRenewalMax = std::chrono::seconds(1);
// Changes tend to come in series, so there is no lease for this long after a change.
constexpr Duration kQuietAfterChange = std::chrono::seconds(1);
// A loop asks for a lease after this many requests with no longer pause between them.
constexpr int kBusyRequests = 16;
constexpr Duration kBusyPauseMax = std::chrono::milliseconds(500);
// The number of past catalogs to cache.
constexpr size_t kPastMax = 8;

// A catalog and the timestamps at which it is known to be in force.
struct InForce {
  std::shared_ptr<const Catalog> catalog;
  Timestamp from = Timestamp::Max();
  Timestamp through = Timestamp::Min();

  bool Contains(Timestamp time) const { return from <= time && time <= through; }
};

}  // namespace

absl::Status CatalogLease::CheckKeeps(ObjectId id) const {
  if (region == nullptr || id.value() < kFirstTableId || region->home.Keeps(*catalog, id)) {
    return absl::OkStatus();
  }
  const Object* const object = catalog->Find(id);
  return SqlError({.sqlstate = sqlstate::kCannotConnectNow,
                   .message = absl::StrCat(
                       "cannot use \"", object != nullptr ? object->name : absl::StrCat(id.value()),
                       "\" while region \"", region->home.region, "\" is cut off"),
                   .detail = "The region serves the tables that have all their voters in it."});
}

absl::Status CatalogLease::CheckKeepsNamed(absl::Span<const TableId> relations,
                                           absl::Span<const TableId> related) const {
  if (region == nullptr) return absl::OkStatus();
  for (const TableId id : relations) {
    if (!std::ranges::binary_search(related, id)) RETURN_IF_ERROR(CheckKeeps(id));
  }
  return absl::OkStatus();
}

absl::Status CatalogLease::CheckConnected() const {
  if (region == nullptr) return absl::OkStatus();
  return SqlError(sqlstate::kCannotConnectNow,
                  absl::StrCat("cannot change the schema while region \"", region->home.region,
                               "\" is cut off"));
}

class VersionedCatalog::Core {
 public:
  Core(runtime::World* world, txn::Gateway* gateway, truetime::TrueTime* truetime,
       const SchemaLease* lease, const Builtins* builtins, Duration overrun)
      : world_(*world),
        gateway_(*gateway),
        truetime_(*truetime),
        builtins_(builtins),
        overrun_(overrun),
        node_has_lease_(lease != nullptr),
        lease_(lease != nullptr ? lease->OfThisLoop() : std::make_shared<LoopLease>(truetime)),
        announcer_(world, truetime),
        scope_(runtime::Executor::Current()) {
    not_loading_.Set();
    gateway->SetLocalReads([this](const txn::Key& key) {
      return newest_.catalog != nullptr && HasLocalReads(*newest_.catalog, TableOfKey(key));
    });
  }
  ~Core() { gateway_.SetLocalReads(nullptr); }
  Core(const Core&) = delete;
  Core& operator=(const Core&) = delete;

  std::optional<CatalogLease> Leased();
  std::optional<CatalogLease> Kept();
  Task<absl::StatusOr<CatalogLease>> AtOrKept(Timestamp timestamp);
  std::shared_ptr<const Catalog> LastKnown();
  uint64_t LastKnownVersion() const {
    const uint64_t cached = newest_.catalog != nullptr ? newest_.catalog->version() : 0;
    const auto& terms = lease_->terms();
    return terms.empty() ? cached : std::max(cached, terms.front()->catalog().version);
  }
  std::optional<CommitLease> LeaseCommit(const LoopLease::ObjectIds& objects);
  Task<absl::StatusOr<CatalogLease>> Newest();
  std::optional<CatalogLease> NewestAtOnce() {
    return lease_->state().announced ? std::nullopt : Leased();
  }
  Task<absl::StatusOr<CatalogLease>> ReadNewest();
  Task<absl::StatusOr<std::optional<LegacyRows>>> NewestLegacyRows(std::optional<std::string> role);
  ChangeAnnouncer& announcer() { return announcer_; }
  Task<absl::StatusOr<std::shared_ptr<const Catalog>>> At(Timestamp timestamp);
  uint64_t NewDraftVersion() {
    requests_ = 0;  // A migration's own statements must not ask for a lease that it then waits for.
    return ++draft_version_;
  }
  truetime::TrueTime& truetime() { return truetime_; }
  runtime::World& world() { return world_; }
  Task<void> Close() {
    co_await scope_.Close();
    co_await announcer_.Close();
  }

 private:
  InForce* Find(uint64_t version);
  void Keep(std::shared_ptr<const Catalog> catalog);
  std::shared_ptr<const Catalog> MakeCatalog(uint64_t version, const ObjectSet& stored) const;
  std::shared_ptr<const Catalog> CatalogOf(const LeasedCatalog& leased);
  std::shared_ptr<const Catalog> CatalogOf(const LeaseTerm& term) {
    return CatalogOf(term.catalog());
  }
  Task<absl::StatusOr<CatalogLease>> Read(txn::ReadBound bound);
  // Records that a read at `at` found this version row. Its catalog must be in the cache.
  CatalogLease Observe(const CatalogVersion& version, Timestamp at);
  // Adds the catalog that `reads` sees to the cache.
  Task<absl::Status> Load(txn::ReadOnly* reads, uint64_t version);
  // Reads the version row at its leader, which need not wait for unrelated commits.
  Task<absl::StatusOr<CatalogLease>> Confirm();

  std::optional<CatalogLease> ShortLease();
  bool WantsRenewal(Timestamp now) const;
  Task<void> RunRenewal();
  Task<absl::Status> Renew();

  runtime::World& world_;
  txn::Gateway& gateway_;
  truetime::TrueTime& truetime_;
  const Builtins* const builtins_;
  const Duration overrun_;
  const bool node_has_lease_;
  const std::shared_ptr<LoopLease> lease_;
  ChangeAnnouncer announcer_;
  uint64_t draft_version_ = Catalog::kFirstDraft;

  InForce newest_;
  Timestamp changed_ = Timestamp::Min();  // About when `newest_` was committed.
  std::deque<InForce> past_;
  runtime::Event not_loading_;

  int requests_ = 0;  // Since the last pause, up to kBusyRequests.
  Timestamp last_request_ = Timestamp::Min();
  bool renewing_ = false;
  Duration last_renewal_ = kRenewalMax;
  Duration renewal_ = {};  // The shorter of the last two renewals, which ignores a failover.
  runtime::TaskScope scope_;
};

// --- The cache ---

InForce* VersionedCatalog::Core::Find(uint64_t version) {
  if (newest_.catalog != nullptr && newest_.catalog->version() == version) return &newest_;
  for (InForce& past : past_) {
    if (past.catalog->version() == version) return &past;
  }
  return nullptr;
}

void VersionedCatalog::Core::Keep(std::shared_ptr<const Catalog> catalog) {
  if (Find(catalog->version()) != nullptr) return;
  InForce kept{.catalog = std::move(catalog)};
  if (newest_.catalog == nullptr || newest_.catalog->version() < kept.catalog->version()) {
    std::swap(kept, newest_);
  }
  if (kept.catalog != nullptr) past_.push_front(std::move(kept));
  if (past_.size() > kPastMax) past_.pop_back();
}

std::shared_ptr<const Catalog> VersionedCatalog::Core::MakeCatalog(uint64_t version,
                                                                   const ObjectSet& stored) const {
  const ObjectSet objects = stored.WithBuiltins(builtins_);
  const bool is_new = version == 0 && world_.level().Allows(runtime::feature::kCorrectedResults);
  return std::make_shared<const Catalog>(version,
                                         is_new ? objects.With(DatabasesOfNewCluster()) : objects);
}

std::shared_ptr<const Catalog> VersionedCatalog::Core::CatalogOf(const LeasedCatalog& leased) {
  if (const InForce* const known = Find(leased.version)) return known->catalog;
  auto catalog = MakeCatalog(leased.version, leased.objects);
  Keep(catalog);
  return catalog;
}

std::shared_ptr<const Catalog> VersionedCatalog::Core::LastKnown() {
  if (!lease_->terms().empty()) CatalogOf(*lease_->terms().front());
  if (newest_.catalog != nullptr) return newest_.catalog;
  return MakeCatalog(0, ObjectSet());
}

CatalogLease VersionedCatalog::Core::Observe(const CatalogVersion& version, Timestamp at) {
  InForce& known = *Find(version.version);
  known.from = std::min(known.from, std::max(at, version.in_force_from));
  known.through = std::max(known.through, std::max(at, version.frozen_through) + overrun_);
  changed_ = std::max(changed_, version.in_force_from);
  return {known.catalog, at};
}

Task<absl::Status> VersionedCatalog::Core::Load(txn::ReadOnly* reads, uint64_t version) {
  // After a change, all sessions ask for the same version. Only the first one loads it.
  while (!not_loading_.is_set()) CO_RETURN_IF_ERROR(co_await not_loading_.Wait());
  if (Find(version) != nullptr) co_return absl::OkStatus();
  not_loading_.Reset();
  // The catalog of version 0 may have records that the store lacks.
  std::shared_ptr<const Catalog> known = newest_.catalog;
  if (known != nullptr && known->version() == 0) known = nullptr;
  auto catalog = co_await ReadCatalog(reads, version, std::move(known), builtins_);
  not_loading_.Set();
  CO_RETURN_IF_ERROR(catalog.status());
  Keep(MakeCatalog(version, (*catalog)->objects()));
  co_return absl::OkStatus();
}

Task<absl::StatusOr<CatalogLease>> VersionedCatalog::Core::Read(txn::ReadBound bound) {
  const std::unique_ptr<txn::ReadOnly> reads = gateway_.BeginReadOnly(bound);
  CO_ASSIGN_OR_RETURN(const CatalogVersion version, co_await ReadVersion(reads.get()));
  const Timestamp at = *reads->timestamp();
  // In the older format, a version came into force some time after its commit.
  if (bound.kind == txn::ReadBound::Kind::kAt && version.before != Timestamp::Min() &&
      version.before < at && at < version.in_force_from) {
    co_return co_await Read(txn::ReadBound::At(version.before));
  }
  while (Find(version.version) == nullptr) {
    CO_RETURN_IF_ERROR(co_await Load(reads.get(), version.version));
  }
  co_return Observe(version, at);
}

Task<absl::StatusOr<CatalogLease>> VersionedCatalog::Core::Confirm() {
  const std::unique_ptr<txn::ReadOnly> reads = gateway_.BeginReadOnly({.single = true});
  CO_ASSIGN_OR_RETURN(const CatalogVersion version, co_await ReadVersion(reads.get()));
  if (Find(version.version) == nullptr) co_return co_await Read(txn::ReadBound::Strong());
  co_return Observe(version, *reads->timestamp());
}

Task<absl::StatusOr<CatalogLease>> VersionedCatalog::Core::Newest() {
  if (lease_->state().announced) co_await lease_->AwaitOutcomes();
  if (std::optional<CatalogLease> lease = Leased()) co_return *std::move(lease);
  co_return co_await Confirm();
}

Task<absl::StatusOr<CatalogLease>> VersionedCatalog::Core::ReadNewest() {
  co_await lease_->AwaitOutcomes();
  const Timestamp now = truetime_.Now().latest;
  if (lease_->IsCurrent()) {
    LeaseTerm& term = *lease_->terms().front();
    const Timestamp at = std::max(now, term.catalog().from);
    if (term.Covers(at)) co_return CatalogLease{CatalogOf(term), at};
  }
  co_return co_await Read(txn::ReadBound::Strong());
}

Task<absl::StatusOr<std::optional<LegacyRows>>> VersionedCatalog::Core::NewestLegacyRows(
    std::optional<std::string> role) {
  if (lease_->IsCurrent() && CatalogOf(*lease_->terms().front())->holds_roles())
    co_return std::nullopt;
  if (Kept()) co_return std::nullopt;
  // A takeover is final, so an older catalog can tell as well.
  if (newest_.catalog != nullptr && newest_.catalog->holds_roles()) co_return std::nullopt;
  const std::unique_ptr<txn::ReadOnly> reads = gateway_.BeginReadOnly(txn::ReadBound::Strong());
  co_return co_await ReadLegacyRows(reads.get(), std::move(role));
}

Task<absl::StatusOr<std::shared_ptr<const Catalog>>> VersionedCatalog::Core::At(
    Timestamp timestamp) {
  const auto in_force = [timestamp](const std::shared_ptr<LeaseTerm>& term) {
    return term->catalog().from <= timestamp && term->Covers(timestamp);
  };
  if (lease_->state().announced && std::ranges::none_of(lease_->terms(), in_force)) {
    co_await lease_->AwaitOutcomes();
  }
  const auto term = std::ranges::find_if(lease_->terms(), in_force);
  if (term != lease_->terms().end()) co_return CatalogOf(**term);
  if (newest_.Contains(timestamp)) co_return newest_.catalog;
  for (const InForce& past : past_) {
    if (past.Contains(timestamp)) co_return past.catalog;
  }
  CO_ASSIGN_OR_RETURN(CatalogLease read, co_await Read(txn::ReadBound::At(timestamp)));
  co_return std::move(read.catalog);
}

Task<absl::StatusOr<CatalogLease>> VersionedCatalog::Core::AtOrKept(Timestamp timestamp) {
  // A read from before the cut is not limited to the region's tables.
  const auto covers = [timestamp](const auto& term) { return term->Covers(timestamp); };
  std::optional<CatalogLease> kept = Kept();
  if (kept && kept->region->catalog->from <= timestamp && kept->Covers(timestamp) &&
      std::ranges::none_of(lease_->terms(), covers)) {
    co_return *std::move(kept);
  }
  CO_ASSIGN_OR_RETURN(std::shared_ptr<const Catalog> catalog, co_await At(timestamp));
  co_return CatalogLease{std::move(catalog), timestamp};
}

// --- The leases ---

std::optional<CatalogLease> VersionedCatalog::Core::Leased() {
  const truetime::Interval now = truetime_.Now();
  if (!lease_->IsCurrentAt(now)) return ShortLease();
  // With a wide interval, a snapshot's timestamp could be out of the lease's reach.
  if (now.width() > kLeaseReach / 2) return std::nullopt;
  const std::shared_ptr<LeaseTerm>& term = lease_->terms().front();
  return CatalogLease{CatalogOf(*term), lease_->state().end, term};
}

std::optional<CatalogLease> VersionedCatalog::Core::Kept() {
  if (!lease_->IsCutOff()) return std::nullopt;
  const LeaseState& state = lease_->state();
  CatalogLease kept{.catalog = CatalogOf(*state.region->catalog),
                    .through = state.region_end,
                    .region = state.region};
  // Legacy rows change without a new version.
  return kept.catalog->holds_roles() ? std::optional(std::move(kept)) : std::nullopt;
}

std::optional<CommitLease> VersionedCatalog::Core::LeaseCommit(
    const LoopLease::ObjectIds& objects) {
  if (std::unique_ptr<LoopLease::Commit> commit = LoopLease::Commit::Begin(lease_, objects)) {
    const Timestamp deadline = commit->deadline();
    return CommitLease{CatalogOf(*lease_->terms().front()), deadline, std::move(commit)};
  }
  std::optional<CatalogLease> lease = ShortLease();
  if (!lease) return std::nullopt;
  return CommitLease{std::move(lease->catalog), lease->through};
}

std::optional<CatalogLease> VersionedCatalog::Core::ShortLease() {
  if (node_has_lease_ && world_.level().Allows(runtime::feature::kSchemaLeases))
    return std::nullopt;
  const Timestamp now = truetime_.Now().latest;
  if (std::exchange(last_request_, now) < now - kBusyPauseMax) requests_ = 0;
  requests_ = std::min(requests_ + 1, kBusyRequests);
  if (requests_ == kBusyRequests && !renewing_ && WantsRenewal(now) && !scope_.closed()) {
    renewing_ = true;
    scope_.Spawn(RunRenewal());
  }
  if (newest_.catalog == nullptr || !truetime_.Before(newest_.through - kLeftMin)) {
    return std::nullopt;
  }
  return CatalogLease{newest_.catalog, newest_.through};
}

bool VersionedCatalog::Core::WantsRenewal(Timestamp now) const {
  return newest_.catalog != nullptr && newest_.through - kLeftGood - renewal_ < now &&
         changed_ < now - kQuietAfterChange;
}

Task<void> VersionedCatalog::Core::RunRenewal() {
  // A failure costs only time, because sessions can work without a lease.
  if (!(co_await Renew()).ok()) requests_ = 0;
  renewing_ = false;
}

Task<absl::Status> VersionedCatalog::Core::Renew() {
  const runtime::MonotonicTime start = runtime::Executor::Current().Now();
  // All loops of the cluster share one lease, so another may have renewed it.
  CO_RETURN_IF_ERROR((co_await Confirm()).status());
  if (!WantsRenewal(truetime_.Now().latest)) co_return absl::OkStatus();
  const std::unique_ptr<txn::Transaction> transaction = gateway_.Begin();
  CO_ASSIGN_OR_RETURN(CatalogVersion version, co_await LockVersion(transaction.get()));
  if (version.version != newest_.catalog->version()) co_return absl::OkStatus();
  newest_.through = std::max(newest_.through, version.frozen_through);
  if (!WantsRenewal(truetime_.Now().latest)) co_return absl::OkStatus();
  // An unsafe clock could choose a distant end, which would block all changes until then.
  const Timestamp end = truetime_.Now().latest + kShortLease + 3 * renewal_;
  CO_RETURN_IF_ERROR(truetime_.CheckSafe());
  version.frozen_through = std::max(version.frozen_through, end);
  CO_RETURN_IF_ERROR(WriteVersion(transaction.get(), version));
  CO_ASSIGN_OR_RETURN(const Timestamp committed, co_await transaction->Commit());
  if (Find(version.version) != nullptr) Observe(version, committed);
  const Duration took = std::min(runtime::Executor::Current().Now() - start, kRenewalMax);
  renewal_ = std::min(took, std::exchange(last_renewal_, took));
  co_return absl::OkStatus();
}

// --- VersionedCatalog ---

VersionedCatalog::VersionedCatalog(runtime::World* world, txn::Gateway* gateway,
                                   truetime::TrueTime* truetime, const SchemaLease* lease,
                                   const Builtins* builtins, Duration overrun)
    : core_(std::make_unique<Core>(world, gateway, truetime, lease, builtins, overrun)) {}

VersionedCatalog::~VersionedCatalog() = default;

std::optional<CatalogLease> VersionedCatalog::Leased() { return core_->Leased(); }
std::optional<CatalogLease> VersionedCatalog::Kept() { return core_->Kept(); }
Task<absl::StatusOr<CatalogLease>> VersionedCatalog::AtOrKept(Timestamp timestamp) {
  return core_->AtOrKept(timestamp);
}
std::shared_ptr<const Catalog> VersionedCatalog::LastKnown() { return core_->LastKnown(); }
uint64_t VersionedCatalog::LastKnownVersion() const { return core_->LastKnownVersion(); }
Task<absl::StatusOr<CatalogLease>> VersionedCatalog::Newest() { return core_->Newest(); }
std::optional<CatalogLease> VersionedCatalog::NewestAtOnce() { return core_->NewestAtOnce(); }
Task<absl::StatusOr<CatalogLease>> VersionedCatalog::ReadNewest() { return core_->ReadNewest(); }
std::optional<CommitLease> VersionedCatalog::LeaseCommit(const LoopLease::ObjectIds& objects) {
  return core_->LeaseCommit(objects);
}
Task<absl::StatusOr<std::optional<LegacyRows>>> VersionedCatalog::NewestLegacyRows(
    std::optional<std::string> role) {
  return core_->NewestLegacyRows(std::move(role));
}
ChangeAnnouncer& VersionedCatalog::announcer() { return core_->announcer(); }
Task<absl::StatusOr<std::shared_ptr<const Catalog>>> VersionedCatalog::At(Timestamp timestamp) {
  return core_->At(timestamp);
}
uint64_t VersionedCatalog::NewDraftVersion() { return core_->NewDraftVersion(); }
truetime::TrueTime& VersionedCatalog::truetime() { return core_->truetime(); }
runtime::World& VersionedCatalog::world() { return core_->world(); }
Task<void> VersionedCatalog::Close() { return core_->Close(); }

Task<absl::StatusOr<CatalogLease>> VersionedCatalog::NewestOrKept() {
  if (std::optional<CatalogLease> kept = Kept()) co_return *std::move(kept);
  co_return co_await Newest();
}

Task<absl::StatusOr<std::optional<Role>>> VersionedCatalog::NewestRole(std::string name) {
  CO_ASSIGN_OR_RETURN(const std::optional<LegacyRows> rows, co_await NewestLegacyRows(name));
  CatalogLease newest;
  if (rows) {
    CO_ASSIGN_OR_RETURN(newest.catalog, WithLegacyRows(Catalog(0, {}), *rows));
  } else {
    CO_ASSIGN_OR_RETURN(newest, co_await NewestOrKept());
  }
  const Role* const role = newest.catalog->FindRole(name);
  co_return role != nullptr ? std::optional(*role) : std::nullopt;
}

Task<absl::StatusOr<std::shared_ptr<const Catalog>>> VersionedCatalog::WithNewestRolesAndComments(
    std::shared_ptr<const Catalog> catalog) {
  CO_ASSIGN_OR_RETURN(std::optional<LegacyRows> rows, co_await NewestLegacyRows());
  if (!rows) {
    CO_ASSIGN_OR_RETURN(const CatalogLease newest, co_await NewestOrKept());
    if (newest.catalog->version() == catalog->version()) co_return catalog;
    rows.emplace();
    CatalogChanges roles;
    for (const Object* object : newest.catalog->objects().Listed()) {
      AddLegacyRows(*object, &*rows);
      if (object->id >= IdOfRole(0)) roles[object->id] = newest.catalog->Share(object->id);
    }
    // The rows have no place for the attributes and the memberships.
    CO_ASSIGN_OR_RETURN(catalog, WithLegacyRows(*catalog, *rows));
    co_return catalog->With(catalog->version(), roles);
  }
  co_return WithLegacyRows(*catalog, *rows);
}

}  // namespace sql
