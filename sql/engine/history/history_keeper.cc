#include "sql/engine/history/history_keeper.h"

#include <chrono>
#include <memory>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/metrics/log.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/blocking.h"
#include "runtime/world/world.h"
#include "sql/engine/history/features.h"

namespace sql {

using runtime::Duration;
using runtime::Task;
using runtime::Timestamp;

namespace {

constexpr Duration kIntervalMax = std::chrono::seconds(5);
// The time that a node may take to store its hold, once it has noticed a snapshot.
constexpr Duration kStoreAllowance = std::chrono::seconds(2);

double InSeconds(Duration length) { return std::chrono::duration<double>(length).count(); }

// Like ReadHistoryState(), but reads only the newest commit, which wakes no host (PX-REST). A hold
// that it misses commits above `now`. The rules may be newer than `now`.
Task<absl::StatusOr<HistoryState>> PollHistoryState(txn::Gateway* gateway,
                                                    VersionedCatalog* catalogs,
                                                    HistoryRulesOf rules_of) {
  const Timestamp now = catalogs->truetime().Now().earliest;
  CO_RETURN_IF_ERROR(catalogs->truetime().CheckSafe());
  std::unique_ptr<txn::ReadOnly> newest = gateway->BeginReadOnly({.single = true});
  CO_ASSIGN_OR_RETURN(std::vector<HistoryHold> holds, co_await ReadHolds(newest.get()));
  newest.reset();  // Its timestamp may be old, and an old open snapshot gets a hold.
  // A node's hold ends with its liveness record, of which that read may miss a renewal.
  if (std::ranges::any_of(holds, [](const HistoryHold& hold) { return hold.incarnation != 0; })) {
    co_return co_await ReadHistoryState(gateway, catalogs, std::move(rules_of));
  }
  CO_ASSIGN_OR_RETURN(const CatalogLease lease, co_await catalogs->Newest());
  co_return HistoryState{.now = now, .rules = rules_of(*lease.catalog), .holds = std::move(holds)};
}

}  // namespace

const HistoryHold* HistoryState::OldestHold() const {
  const HistoryHold* oldest = nullptr;
  for (const HistoryHold& hold : holds) {
    if (EndOf(hold) >= now && (oldest == nullptr || hold.at < oldest->at)) oldest = &hold;
  }
  return oldest;
}

Task<absl::StatusOr<HistoryState>> ReadHistoryState(txn::Gateway* gateway,
                                                    VersionedCatalog* catalogs,
                                                    HistoryRulesOf rules_of) {
  const std::unique_ptr<txn::ReadOnly> snapshot = gateway->BeginReadOnly({});
  CO_ASSIGN_OR_RETURN(std::vector<HistoryHold> holds, co_await ReadHolds(snapshot.get()));
  const Timestamp now = *snapshot->timestamp();
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<const Catalog> catalog, co_await catalogs->At(now));
  co_return HistoryState{.now = now, .rules = rules_of(*catalog), .holds = std::move(holds)};
}

HistoryKeeper::HistoryKeeper(txn::Gateway* gateway, VersionedCatalog* catalogs,
                             NodeLiveness* liveness, HistoryOptions options,
                             HistoryRulesOf rules_of, OldestSnapshot oldest_snapshot)
    : gateway_(*gateway),
      catalogs_(*catalogs),
      liveness_(*liveness),
      options_(std::move(options)),
      rules_of_(std::move(rules_of)),
      oldest_snapshot_(std::move(oldest_snapshot)),
      oldest_hold_gauge_(catalogs->world().metrics().GetGauge(
          "isochron_history_oldest_hold_seconds",
          "The age of the oldest timestamp that a reader holds, or 0", {})),
      hold_limit_gauge_(catalogs->world().metrics().GetGauge(
          "isochron_history_hold_limit_seconds", "The age at which a reader loses its hold", {})) {
  scope_.Spawn(Repeat(&HistoryKeeper::HoldOpenSnapshots));
  scope_.Spawn(Repeat(&HistoryKeeper::MoveBound));
}

Duration HistoryKeeper::Interval() const {
  return rules_ ? std::min(rules_->retention / 4, kIntervalMax) : txn::HistoryBound::kRetentionMin;
}

Task<void> HistoryKeeper::Repeat(Task<absl::Status> (HistoryKeeper::*step)()) {
  while ((co_await runtime::SleepFor(Interval())).ok()) std::ignore = co_await (this->*step)();
}

Task<absl::Status> HistoryKeeper::HoldOpenSnapshots() {
  runtime::World& world = catalogs_.world();
  if (!rules_ || !world.level().Allows(runtime::feature::kHistoryHolds)) co_return absl::OkStatus();
  const Timestamp now = catalogs_.truetime().Now().earliest;
  const Timestamp oldest = co_await oldest_snapshot_(now - rules_->longest());
  const HistoryHold hold{
      .name = absl::StrCat("node ", world.node().value()), .kind = "snapshot", .at = oldest};
  // The retention protects a young snapshot, so short statements cause no write.
  if (oldest > now - Interval()) {
    if (!own_lease_) co_return absl::OkStatus();
    own_hold_.reset();
    own_lease_->End((co_await ReleaseHold(&gateway_, hold.name)).ok());
    own_lease_.reset();
    co_return absl::OkStatus();
  }
  if (!own_lease_) own_lease_.emplace(&liveness_, &gateway_, kNodeHoldTerms);
  const bool lasts = own_lease_->kept() ||
                     own_lease_->until() + kNodeHoldTerms.renewal >= now + kNodeHoldTerms.length;
  if (lasts && own_hold_ && own_hold_->at == oldest) co_return absl::OkStatus();
  own_hold_.reset();
  CO_RETURN_IF_ERROR(co_await own_lease_->Write(std::bind_front(PutLeasedHold, hold)));
  own_hold_ = hold;
  co_return absl::OkStatus();
}

Task<absl::Status> HistoryKeeper::MoveBound() {
  co_await CheckDisk();
  CO_ASSIGN_OR_RETURN(const HistoryState state,
                      co_await PollHistoryState(&gateway_, &catalogs_, rules_of_));
  if (rules_ && state.rules.retention < rules_->retention) {
    const Timestamp seen = catalogs_.truetime().Now().latest;
    CO_RETURN_IF_ERROR(catalogs_.truetime().CheckSafe());
    stays_until_ = std::max(stays_until_, seen + 2 * Interval() + kStoreAllowance);
  }
  rules_ = state.rules;
  // If an operator has released the hold of snapshots that are still open, it is stored again.
  if (own_hold_ && std::ranges::count(state.holds, own_hold_->name, &HistoryHold::name) == 0) {
    own_hold_.reset();
  }
  const HistoryHold* const oldest = state.OldestHold();
  oldest_hold_gauge_.Set(oldest == nullptr ? 0 : InSeconds(state.now - oldest->at));
  hold_limit_gauge_.Set(InSeconds(state.rules.longest()));

  // A snapshot that begins at the edge of the retention needs time to get its hold.
  const Timestamp from =
      std::min(state.now, catalogs_.truetime().Now().earliest) - Interval() - kStoreAllowance;
  Timestamp bound = from - state.rules.retention;
  if (disk_is_low_) {
    bound = std::max(bound, from - options_.retention);
  } else if (oldest != nullptr) {
    bound = std::min(bound, oldest->at);
  }
  if (state.now >= stays_until_) options_.bound->Set(bound);

  for (const HistoryHold& hold : state.holds) {
    if (hold.expires >= state.now) continue;
    CO_RETURN_IF_ERROR(co_await ReleaseHold(&gateway_, hold.name, state.now));
  }
  co_return absl::OkStatus();
}

Task<void> HistoryKeeper::CheckDisk() {
  if (options_.disk_is_low == nullptr) co_return;
  runtime::World& world = catalogs_.world();
  const absl::StatusOr<bool> low = co_await runtime::RunBlocking(
      &world.blocking(), [check = options_.disk_is_low] { return absl::StatusOr<bool>(check()); });
  if (!low.ok() || std::exchange(disk_is_low_, *low) || !*low) co_return;
  world.log().Write(runtime::Severity::kWarning, "sql.history_holds_ignored",
                    {{"why", "the disk is nearly full"}});
}

}  // namespace sql
