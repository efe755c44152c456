#include "sql/engine/catalog/leases/schema_lease.h"

#include <algorithm>
#include <atomic>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "runtime/base/backoff.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/tasks/when.h"
#include "runtime/world/experiments.h"
#include "runtime/world/world.h"
#include "sql/engine/catalog/features.h"
#include "sql/engine/catalog/leases/lease_calls.h"
#include "sql/engine/catalog/leases/loop_lease.h"
#include "sql/engine/catalog/leases/region_lease.h"
#include "sql/engine/catalog/records/catalog_rows.h"
#include "truetime/truetime.h"
#include "txn/gateway/gateway.h"

namespace sql {

using runtime::Duration;
using runtime::MonotonicTime;
using runtime::Task;
using runtime::Timestamp;

namespace {

// A holder that hears nothing more of an announced change for this long renews its lease.
constexpr Duration kOutcomeMax = std::chrono::seconds(1);
// An outcome takes a few round trips. Sessions wait this long for it, and four renewals' time.
constexpr Duration kOutcomeMin = std::chrono::milliseconds(100);
constexpr Duration kRenewalPause = std::chrono::milliseconds(100);
constexpr Duration kRenewalPauseMax = std::chrono::seconds(1);
constexpr Duration kGiveBackMin = std::chrono::milliseconds(300);

// A change that was announced, and is not yet known to be void or part of the leased catalog.
struct AnnouncedChange {
  uint64_t version = 0;
  CatalogChanges definitions = {};
  std::set<ObjectId> redefined = {};  // Those that get a new revision.
  bool abridged = false;
  uint64_t arrival = 0;  // Counts the announcements.
  MonotonicTime heard = runtime::Now();
  std::optional<Timestamp> committed = {};
};

absl::StatusOr<AnnouncedChange> DecodeChange(const proto::AnnounceRequest& request) {
  AnnouncedChange change{.version = request.version(), .abridged = request.abridged()};
  for (const proto::AnnounceRequest::Definition& definition : request.definitions()) {
    std::shared_ptr<const Object>& object = change.definitions[TableId(definition.id())];
    if (!definition.has_record()) continue;
    ASSIGN_OR_RETURN(object, DecodeObject(definition.record()));
    // Only ReadCatalog() resolves a definition that is still text.
    const Table* const table = object->As<Table>();
    change.abridged |= table != nullptr && table->HasUnresolvedDefinition();
  }
  return change;
}

std::shared_ptr<const LeasedCatalog> CatalogAfter(const LeasedCatalog& before,
                                                  const AnnouncedChange& change, Timestamp at) {
  return std::make_shared<const LeasedCatalog>(
      LeasedCatalog{.version = change.version,
                    .objects = before.objects.With(change.definitions),
                    .from = at,
                    .begins_at_from = true});
}

Task<Timestamp> DrainLoop(std::shared_ptr<LoopLease> loop,
                          std::shared_ptr<const std::set<TableId>> objects) {
  co_return co_await loop->Drain(objects.get());
}

}  // namespace

class SchemaLease::Holder {
 public:
  Holder(runtime::World* world, truetime::TrueTime* truetime, txn::Gateway* gateway,
         const Builtins* builtins, Duration idle_after);

  void NoteUse();
  std::shared_ptr<LoopLease> OfThisLoop() const;
  std::optional<uint64_t> TrustedVersion() const;
  void WatchRegion(RegionView view);
  Task<void> Close();

 private:
  Task<void> RenewForever();
  Task<bool> AwaitWake() { co_return (co_await wake_->Wait()).ok(); }
  MonotonicTime NextRenewal() const;
  bool IsIdle();
  Task<absl::Status> Renew();
  // Returns the catalog at `timestamp`, or a later one that this node already has.
  Task<absl::StatusOr<std::shared_ptr<const LeasedCatalog>>> Load(Timestamp timestamp);
  Task<absl::Status> GiveBack();

  Task<absl::StatusOr<proto::AnnounceReply>> Announce(proto::AnnounceRequest request);
  Task<absl::StatusOr<proto::SettleReply>> Settle(proto::SettleRequest request);
  // Applies the committed changes in order, and tells the loops.
  void Advance();
  void Publish();
  Duration Patience() const { return std::min(kOutcomeMin + 4 * renewal_, kOutcomeMax); }

  runtime::World& world_;
  truetime::TrueTime& truetime_;
  txn::Gateway& gateway_;
  const Builtins* const builtins_;
  const Duration idle_after_;
  std::vector<std::shared_ptr<LoopLease>> loops_;

  std::shared_ptr<const LeasedCatalog> catalog_;
  Timestamp end_ = Timestamp::Min();
  std::map<uint64_t, AnnouncedChange> announced_;  // By id. Each renewal empties it.
  uint64_t arrivals_ = 0;
  // The last timestamp at which this node may have relied on a lease before it restarted.
  Timestamp inherited_ = Timestamp::Max();

  MonotonicTime due_ = runtime::Now();  // The time of the next regular renewal.
  Duration renewal_ = {};               // How long the last renewal's commit took.
  std::optional<RegionLease> region_;
  std::atomic<bool> used_ = false;  // NoteUse() was called since IsIdle() last looked.
  MonotonicTime used_at_ = runtime::Now();
  // Work that is posted to loop 0 may outlive this object, so it shares the event.
  const std::shared_ptr<runtime::Event> wake_ = std::make_shared<runtime::Event>();
  runtime::TaskScope scope_;
  runtime::Network::Registration announcements_;
  runtime::Network::Registration outcomes_;
};

SchemaLease::Holder::Holder(runtime::World* world, truetime::TrueTime* truetime,
                            txn::Gateway* gateway, const Builtins* builtins, Duration idle_after)
    : world_(*world),
      truetime_(*truetime),
      gateway_(*gateway),
      builtins_(builtins),
      idle_after_(idle_after),
      scope_(world->loop(0)) {
  for (int i = 0; i < world->loop_count(); ++i) {
    loops_.push_back(std::make_shared<LoopLease>(truetime));
  }
  announcements_ = runtime::Serve<proto::AnnounceRequest, proto::AnnounceReply>(
      &world->network(), kAnnounce, &world->loop(0),
      [this](runtime::NodeId, proto::AnnounceRequest request) {
        return Announce(std::move(request));
      });
  outcomes_ = runtime::Serve<proto::SettleRequest, proto::SettleReply>(
      &world->network(), kSettle, &world->loop(0),
      [this](runtime::NodeId, proto::SettleRequest request) { return Settle(std::move(request)); });
  scope_.Spawn(RenewForever());
}

std::shared_ptr<LoopLease> SchemaLease::Holder::OfThisLoop() const {
  int index = 0;
  while (&world_.loop(index) != &runtime::Executor::Current()) ++index;
  return loops_[static_cast<size_t>(index)];
}

std::optional<uint64_t> SchemaLease::Holder::TrustedVersion() const {
  const LoopLease& loop = *loops_.front();
  return loop.IsCurrent() ? std::optional(loop.state().catalog->version) : std::nullopt;
}

void SchemaLease::Holder::WatchRegion(RegionView view) {
  region_.emplace(RegionLease::Base{.world = &world_,
                                    .truetime = &truetime_,
                                    .gateway = &gateway_,
                                    .builtins = builtins_,
                                    .schema_lease = loops_.front().get(),
                                    .changed = [this] { Publish(); }},
                  std::move(view));
}

// --- Renewals ---

Task<void> SchemaLease::Holder::RenewForever() {
  while (inherited_ == Timestamp::Max()) {
    if (!(co_await truetime_.WaitUntilSafe()).ok()) co_return;
    const Timestamp now = truetime_.Now().latest;
    if (truetime_.TimeSafe()) inherited_ = now + kLeaseReach;
    if (!truetime_.TimeSafe() && !(co_await runtime::SleepFor(kRenewalPause)).ok()) co_return;
  }
  for (runtime::Backoff backoff(kRenewalPause, kRenewalPauseMax); !scope_.closed();) {
    if (runtime::Now() < NextRenewal()) {
      wake_->Reset();
      co_await runtime::WithDeadline(NextRenewal(), AwaitWake());
    } else if (IsIdle()) {
      world_.experiments().Probe("sql.schema_lease_rests");
      wake_->Reset();
      // A second region may join, and nothing announces that.
      co_await runtime::WithTimeout(kRenewEvery, AwaitWake());
    } else if (!world_.level().Allows(runtime::feature::kSchemaLeases)) {
      if (!(co_await runtime::SleepFor(kRenewalPauseMax)).ok()) co_return;
    } else if ((co_await Renew()).ok()) {
      backoff.Reset();
    } else if (!(co_await runtime::SleepFor(backoff.Next())).ok()) {
      co_return;
    }
  }
}

void SchemaLease::Holder::NoteUse() {
  if (idle_after_ == Duration(0) || used_.load(std::memory_order_relaxed) || used_.exchange(true)) {
    return;
  }
  world_.loop(0).Post([wake = wake_] { wake->Set(); });
}

// A lease that is not renewed only ends, as that of a node that has stopped. With several regions,
// a node keeps it: its next statement would need a far trip, or fail while the region is cut off.
bool SchemaLease::Holder::IsIdle() {
  if (used_.exchange(false)) used_at_ = runtime::Now();
  return idle_after_ > Duration(0) && !(region_ && region_->has_other_regions()) &&
         announced_.empty() && runtime::Now() >= used_at_ + idle_after_;
}

MonotonicTime SchemaLease::Holder::NextRenewal() const {
  MonotonicTime next = due_;
  for (const auto& [id, change] : announced_) {
    next = std::min(
        next, change.heard + (change.abridged && change.committed ? Duration(0) : kOutcomeMax));
  }
  return next;
}

Task<absl::Status> SchemaLease::Holder::Renew() {
  CO_RETURN_IF_ERROR(truetime_.CheckSafe());
  const std::unique_ptr<txn::Transaction> transaction = gateway_.Begin();
  // A change by release 0.1.0 locks no lease row, so the first lease waits for the version row.
  if (catalog_ == nullptr) CO_RETURN_IF_ERROR((co_await LockVersion(transaction.get())).status());
  CO_ASSIGN_OR_RETURN(LeaseEnds ends, co_await LockLeaseRow(transaction.get(), world_.node()));
  const truetime::Interval now = truetime_.Now();
  CO_RETURN_IF_ERROR(truetime_.CheckSafe());
  std::erase_if(ends, [&now](const auto& lease) { return lease.second + kLength < now.earliest; });
  Timestamp& own = ends.try_emplace(world_.node(), Timestamp::Min()).first->second;
  inherited_ = std::min(inherited_, own);
  own = std::max(own, now.latest + kLength);
  CO_RETURN_IF_ERROR(WriteLeaseRow(transaction.get(), world_.node(), ends));

  // The changes announced so far have read this row. Each precedes this commit, or aborts.
  const uint64_t overtaken = arrivals_;
  const MonotonicTime began = runtime::Now();
  world_.experiments().Probe("sql.wait.schema_lease");
  CO_ASSIGN_OR_RETURN(const Timestamp committed, co_await transaction->Commit());
  renewal_ = runtime::Now() - began;
  CO_ASSIGN_OR_RETURN(std::shared_ptr<const LeasedCatalog> loaded, co_await Load(committed));
  if (catalog_ == nullptr || catalog_->version < loaded->version) catalog_ = std::move(loaded);
  end_ = own;
  due_ = began + kRenewEvery;
  std::erase_if(announced_,
                [overtaken](const auto& one) { return one.second.arrival <= overtaken; });
  Advance();
  co_return absl::OkStatus();
}

Task<absl::StatusOr<std::shared_ptr<const LeasedCatalog>>> SchemaLease::Holder::Load(
    Timestamp timestamp) {
  const std::unique_ptr<txn::ReadOnly> reads =
      gateway_.BeginReadOnly(txn::ReadBound::At(timestamp));
  CO_ASSIGN_OR_RETURN(const CatalogVersion version, co_await ReadVersion(reads.get()));
  if (catalog_ != nullptr && catalog_->version >= version.version) co_return catalog_;
  std::shared_ptr<const Catalog> known;
  if (catalog_ != nullptr) known = std::make_shared<Catalog>(catalog_->version, catalog_->objects);
  CO_ASSIGN_OR_RETURN(
      const std::shared_ptr<const Catalog> read,
      co_await ReadCatalog(reads.get(), version.version, std::move(known), builtins_));
  co_return std::make_shared<const LeasedCatalog>(
      LeasedCatalog{.version = version.version, .objects = read->objects(), .from = timestamp});
}

Task<void> SchemaLease::Holder::Close() {
  if (region_) co_await region_->Close();
  co_await scope_.Close();
  if (std::exchange(end_, Timestamp::Min()) != Timestamp::Min()) {
    Publish();
    const Duration limit = std::max(kGiveBackMin, Patience());
    (co_await runtime::WithTimeout(limit, GiveBack())).IgnoreError();
  }
  announcements_ = {};
  outcomes_ = {};
}

Task<absl::Status> SchemaLease::Holder::GiveBack() {
  const Timestamp end = truetime_.Now().latest + kLeaseReach;
  CO_RETURN_IF_ERROR(truetime_.CheckSafe());
  const std::unique_ptr<txn::Transaction> transaction = gateway_.Begin();
  CO_ASSIGN_OR_RETURN(LeaseEnds ends, co_await LockLeaseRow(transaction.get(), world_.node()));
  ends[world_.node()] = end;
  CO_RETURN_IF_ERROR(WriteLeaseRow(transaction.get(), world_.node(), ends));
  co_return (co_await transaction->Commit()).status();
}

// --- Changes ---

Task<absl::StatusOr<proto::AnnounceReply>> SchemaLease::Holder::Announce(
    proto::AnnounceRequest request) {
  if (inherited_ == Timestamp::Max()) co_return absl::UnavailableError("the node is starting");
  CO_ASSIGN_OR_RETURN(AnnouncedChange change, DecodeChange(request));
  for (const auto& [id, object] : change.definitions) {
    const Object* const old = catalog_ != nullptr ? catalog_->objects.Find(id).get() : nullptr;
    // A new comment does not hold up the commits that use its object.
    if (old == nullptr || object == nullptr || old->revision != object->revision) {
      change.redefined.insert(id);
    }
  }
  const auto objects = std::make_shared<const std::set<TableId>>(change.redefined);
  change.arrival = ++arrivals_;
  announced_.try_emplace(request.change(), std::move(change));
  Advance();
  // Each loop runs its work in order, so it has the new state before it drains.
  std::vector<Task<Timestamp>> drains;
  drains.reserve(loops_.size());
  for (int index = 0; const std::shared_ptr<LoopLease>& loop : loops_) {
    drains.push_back(runtime::RunOn(&world_.loop(index++), DrainLoop(loop, objects)));
  }
  const Timestamp inherited = inherited_;
  const std::vector<Timestamp> used = co_await runtime::WhenAll(std::move(drains));
  proto::AnnounceReply reply;
  reply.set_used_through(std::max(inherited, std::ranges::max(used)).nanoseconds());
  co_return reply;
}

Task<absl::StatusOr<proto::SettleReply>> SchemaLease::Holder::Settle(proto::SettleRequest request) {
  const auto found = announced_.find(request.change());
  if (found == announced_.end()) co_return proto::SettleReply();
  if (request.has_committed()) {
    found->second.committed = Timestamp(request.committed());
  } else if (request.aborted()) {
    announced_.erase(found);
  } else {
    due_ = runtime::Now();
  }
  Advance();
  co_return proto::SettleReply();
}

void SchemaLease::Holder::Advance() {
  while (catalog_ != nullptr) {
    // Only one change writes each version.
    std::erase_if(announced_,
                  [this](const auto& one) { return one.second.version <= catalog_->version; });
    const auto next = std::ranges::find_if(announced_, [this](const auto& one) {
      const AnnouncedChange& change = one.second;
      return change.committed && !change.abridged && change.version == catalog_->version + 1;
    });
    if (next == announced_.end()) break;
    catalog_ = CatalogAfter(*catalog_, next->second, *next->second.committed);
  }
  Publish();
  wake_->Set();
}

void SchemaLease::Holder::Publish() {
  LeaseState state{.catalog = catalog_,
                   .end = end_,
                   .passed = truetime_.Now().earliest,
                   .announced = !announced_.empty(),
                   .changing = {},
                   .patient_until = MonotonicTime::Max()};
  if (region_) {
    state.region = region_->term();
    state.region_end = region_->end();
  }
  if (!truetime_.TimeSafe()) state.passed = Timestamp::Min();
  for (const auto& [id, change] : announced_) {
    state.changing.insert(change.redefined.begin(), change.redefined.end());
    state.patient_until = std::min(state.patient_until, change.heard + Patience());
  }
  for (size_t i = 1; i < loops_.size(); ++i) {
    world_.loop(static_cast<int>(i)).Post([loop = loops_[i], state] { loop->Update(state); });
  }
  loops_.front()->Update(std::move(state));
}

// --- SchemaLease ---

SchemaLease::SchemaLease(runtime::World* world, truetime::TrueTime* truetime, txn::Gateway* gateway,
                         const Builtins* builtins, Duration idle_after)
    : holder_(std::make_unique<Holder>(world, truetime, gateway, builtins, idle_after)) {}

SchemaLease::~SchemaLease() = default;

std::shared_ptr<LoopLease> SchemaLease::OfThisLoop() const { return holder_->OfThisLoop(); }
std::optional<uint64_t> SchemaLease::TrustedVersion() const { return holder_->TrustedVersion(); }
void SchemaLease::NoteUse() { holder_->NoteUse(); }
void SchemaLease::WatchRegion(RegionView view) { holder_->WatchRegion(std::move(view)); }
Task<void> SchemaLease::Close() { return holder_->Close(); }

}  // namespace sql
