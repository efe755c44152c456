#include "sql/engine/catalog/leases/region_lease.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/metrics/log.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "runtime/world/network.h"
#include "runtime/world/world.h"
#include "sql/engine/catalog/features.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/records/catalog_rows.h"
#include "truetime/truetime.h"
#include "txn/gateway/gateway.h"

namespace sql {

using runtime::Duration;
using runtime::Task;
using runtime::Timestamp;

namespace {

constexpr Duration kRegisterEvery = std::chrono::seconds(3);
constexpr Duration kWatchEvery = std::chrono::milliseconds(500);
// A schema lease with less than this left has missed a renewal.
constexpr Duration kSchemaLeaseLow = std::chrono::seconds(4);
// How long a shard may take to answer, apart from the distance.
constexpr Duration kAnswerMax = std::chrono::seconds(1);
// Enough for the time between two renewals and a failover of the anchor's shard.
constexpr Duration kRegionLeaseLength = std::chrono::seconds(6);
// The anchor tells whether a catalog is good enough, so its age does not matter.
constexpr Duration kAnyAge = std::chrono::hours(24 * 365);

Duration AnswerMax(runtime::World* world) { return kAnswerMax + 2 * world->network().round_trip(); }

}  // namespace

RegionLease::RegionLease(Base base, RegionView view)
    : base_(std::move(base)), view_(std::move(view)), scope_(runtime::Executor::Current()) {
  scope_.Spawn(Repeat(&RegionLease::Register, kRegisterEvery));
  scope_.Spawn(Repeat(&RegionLease::Watch, kWatchEvery));
}

Task<void> RegionLease::Repeat(Step step, Duration pause) {
  while ((co_await runtime::SleepFor(pause)).ok()) {
    if (!base_.world->level().Allows(runtime::feature::kSchemaLeases) || !view_.has_other_regions())
      continue;
    (co_await (this->*step)()).IgnoreError();
  }
}

Task<absl::StatusOr<RegionLease::Known>> RegionLease::Read(txn::ReadOnly* reads) const {
  CO_ASSIGN_OR_RETURN(const CatalogVersion version, co_await ReadVersion(reads));
  CO_ASSIGN_OR_RETURN(Homes homes, co_await ReadHomes(reads));
  Known known{.version = version.version};
  if (auto own = homes.extract(view_.region)) known.home = std::move(own.mapped());
  co_return known;
}

// --- While the node is connected ---

std::set<TableId> RegionLease::TablesInside(const LeasedCatalog& catalog) const {
  std::set<TableId> tables;
  for (const Table* table : catalog.objects.Listed<Table>()) {
    const bool has_keys = table->sequence
                              ? !table->sequence->home
                              : table->kind == Object::Kind::kStored && !table->partitioning;
    if (has_keys && !table->temporary() && view_.votes_inside(TableRange(table->id))) {
      tables.insert(table->id);
    }
  }
  return tables;
}

Task<absl::Status> RegionLease::Register() {
  if (!base_.schema_lease->IsCurrent()) co_return absl::OkStatus();
  const std::shared_ptr<const LeasedCatalog> catalog = base_.schema_lease->state().catalog;
  const std::set<TableId> inside = TablesInside(*catalog);
  const std::set<TableId> before = std::exchange(last_inside_, inside);
  if (known_ && !known_->home && inside.empty()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const Known known, co_await Read(base_.gateway->BeginReadOnly({}).get()));
  known_ = known;
  // Another node may know of a table or a move that this one has not heard of yet.
  const std::set<TableId> listed = known.home ? known.home->tables : std::set<TableId>();
  std::set<TableId> tables = inside;
  for (const TableId table : listed) {
    if (before.contains(table) || catalog->version < known.version) tables.insert(table);
  }
  if (tables == listed) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await Replace(known.home, std::move(tables)));
  CO_ASSIGN_OR_RETURN(known_, co_await Read(base_.gateway->BeginReadOnly({}).get()));
  co_return absl::OkStatus();
}

Task<absl::Status> RegionLease::Replace(std::optional<Home> old, std::set<TableId> tables) {
  const std::unique_ptr<txn::Transaction> transaction = base_.gateway->Begin();
  CO_ASSIGN_OR_RETURN(Homes homes, co_await LockHomes(transaction.get()));
  const auto stored = homes.extract(view_.region);
  if ((stored ? std::optional(stored.mapped()) : std::nullopt) != old) co_return absl::OkStatus();
  const bool only_adds = old && std::ranges::includes(tables, old->tables);
  if (old && !only_adds) {
    // Schema changes wait for this transaction, so it waits for neither a region nor a lease.
    CO_ASSIGN_OR_RETURN(const std::optional<Anchor> anchor,
                        co_await runtime::WithTimeout(AnswerMax(base_.world),
                                                      LockAnchor(transaction.get(), &*old)));
    if (anchor && !base_.truetime->After(anchor->lease_end)) co_return absl::OkStatus();
    CO_RETURN_IF_ERROR(WriteAnchor(transaction.get(), *old, std::nullopt));
  }
  if (!tables.empty()) {
    Home& home = homes[view_.region];
    home = only_adds ? *old : Home{view_.region, base_.world->random().Next(), *tables.begin()};
    home.tables = std::move(tables);
    if (!only_adds) CO_RETURN_IF_ERROR(WriteAnchor(transaction.get(), home, Anchor{home.epoch}));
  }
  CO_RETURN_IF_ERROR(WriteHomes(transaction.get(), homes));
  co_return (co_await transaction->Commit()).status();
}

// --- While it is cut off ---

Task<absl::Status> RegionLease::Watch() {
  const LeaseState& state = base_.schema_lease->state();
  const bool in_doubt = state.announced && state.patient_until < runtime::Now();
  const bool is_low = state.end < base_.truetime->Now().latest + kSchemaLeaseLow;
  if (!(in_doubt || is_low) || co_await ReachesFirstShard()) {
    Hold(nullptr, Timestamp::Min());
    co_return absl::OkStatus();
  }
  CO_ASSIGN_OR_RETURN(std::shared_ptr<const RegionTerm> term, co_await ChooseTerm());
  if (term == nullptr) co_return absl::OkStatus();
  co_return co_await Renew(std::move(term));
}

Task<bool> RegionLease::ReachesFirstShard() const {
  const std::unique_ptr<txn::ReadOnly> reads = base_.gateway->BeginReadOnly({.single = true});
  co_return (co_await runtime::WithTimeout(AnswerMax(base_.world), ReadVersion(reads.get()))).ok();
}

Task<absl::StatusOr<std::shared_ptr<const RegionTerm>>> RegionLease::ChooseTerm() {
  if (term_ != nullptr) co_return term_;
  std::shared_ptr<const LeasedCatalog> catalog = base_.schema_lease->state().catalog;
  const auto is_as_new = [&catalog](const Known& known) {
    return catalog != nullptr && catalog->version >= known.version;
  };
  if (!known_ || !known_->home || !is_as_new(*known_)) {
    // The node may have restarted, or missed a change, or another node may have registered the
    // home just before the cut. A replica in the region may know more.
    const std::unique_ptr<txn::ReadOnly> reads =
        base_.gateway->BeginReadOnly(txn::ReadBound::Bounded(kAnyAge));
    CO_ASSIGN_OR_RETURN(Known known, co_await Read(reads.get()));
    if (!known.home) co_return nullptr;
    if (!is_as_new(known)) {
      CO_ASSIGN_OR_RETURN(
          const std::shared_ptr<const Catalog> read,
          co_await ReadCatalog(reads.get(), known.version, nullptr, base_.builtins));
      catalog = std::make_shared<const LeasedCatalog>(LeasedCatalog{
          .version = known.version, .objects = read->objects(), .from = *reads->timestamp()});
    }
    known_ = std::move(known);
  }
  co_return std::make_shared<const RegionTerm>(RegionTerm{std::move(catalog), *known_->home});
}

Task<absl::Status> RegionLease::Renew(std::shared_ptr<const RegionTerm> term) {
  const std::unique_ptr<txn::Transaction> transaction = base_.gateway->Begin();
  CO_ASSIGN_OR_RETURN(std::optional<Anchor> anchor,
                      co_await LockAnchor(transaction.get(), &term->home));
  if (!anchor || anchor->version > term->catalog->version) {
    base_.world->experiments().Probe("sql.region_lease_refused");
    known_.reset();
    Hold(nullptr, Timestamp::Min());
    co_return absl::OkStatus();
  }
  const Timestamp end = base_.truetime->Now().latest + kRegionLeaseLength;
  CO_RETURN_IF_ERROR(base_.truetime->CheckSafe());
  anchor->lease_end = std::max(anchor->lease_end, end);
  CO_RETURN_IF_ERROR(WriteAnchor(transaction.get(), term->home, anchor));
  CO_RETURN_IF_ERROR((co_await transaction->Commit()).status());
  base_.world->experiments().Probe("sql.region_lease_renewed");
  Hold(std::move(term), end);
  co_return absl::OkStatus();
}

void RegionLease::Hold(std::shared_ptr<const RegionTerm> term, Timestamp end) {
  if (term == nullptr && term_ == nullptr) return;
  if (term != term_) {
    base_.world->log().Write(
        term != nullptr ? runtime::Severity::kWarning : runtime::Severity::kInfo,
        term != nullptr ? "sql.region_lease_taken" : "sql.region_lease_ended",
        {{"region", view_.region}});
  }
  term_ = std::move(term);
  end_ = end;
  base_.changed();
}

}  // namespace sql
