// The host's handling of a damaged store (PX-CHECKSUM, PX-LAST-COPY).
#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "paxos/host_core.h"
#include "runtime/blocking.h"
#include "runtime/log.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "runtime/world.h"
#include "storage/database.h"
#include "storage/generation.h"

namespace paxos {
namespace {

using runtime::Task;

// The delay between attempts to replace the store.
constexpr Duration kRescuePause = std::chrono::milliseconds(500);
// How often to check whether a generation that was set aside is still needed.
constexpr Duration kSetAsidePause = std::chrono::seconds(1);

}  // namespace

ReplicaCensus Host::Core::TakeCensus() const {
  ReplicaCensus census{.replicas = {}, .has_ended_group = !over_.empty()};
  for (const auto& [id, group] : groups_) {
    census.replicas[id] = {IsLone(group->replica().hard_state()), group->founding(),
                           group->truncated_before()};
  }
  // Add() cannot fail: these records were decoded before.
  for (const auto& [id, unborn] : unborn_) census.Add(unborn.log).IgnoreError();
  return census;
}

Task<absl::Status> Host::Core::SetStoreAside(ReplicaCensus census, absl::Status damage) {
  world_.log().Write(
      runtime::Severity::kWarning, "paxos.store_damaged",
      {{"what", damage.message()},
       {"remedy", census.HasLone() ? "the log, and what is sound" : "snapshots from peers"}});
  const absl::StatusOr<std::string> set_aside = co_await runtime::RunBlocking(
      &world_.blocking(), [files = &world_.files(), options = options_.store,
                           census = std::move(census), find_vacant = options_.find_vacant_state] {
        return RescueStore(files, options, census, find_vacant);
      });
  // Never DATA_LOSS, which would tell the host's owner that the log is damaged.
  if (!set_aside.ok()) co_return absl::UnavailableError(set_aside.status().message());
  world_.log().Write(runtime::Severity::kWarning, "paxos.store_set_aside", {{"path", *set_aside}});
  co_return absl::OkStatus();
}

Task<void> Host::Core::ReplaceStore() {
  replacing_ = store_->status();
  for (const std::shared_ptr<Group>& group : groups()) group->StoreChanged();
  co_await store_->Close();
  retired_stores_.push_back(std::move(store_));
  absl::Status damage = replacing_;
  while (true) {
    const MonotonicTime begin = executor_.Now();
    if (!damage.ok()) replacing_ = co_await SetStoreAside(TakeCensus(), damage);
    if (damage.ok() || replacing_.ok()) {
      replacing_ = co_await OpenStore();
      if (replacing_.ok()) break;
      damage = absl::IsDataLoss(replacing_) ? replacing_ : absl::OkStatus();
    }
    if (!(co_await runtime::SleepFor(kRescuePause + (executor_.Now() - begin))).ok()) co_return;
  }
  store_usable_ = true;
  for (const std::shared_ptr<Group>& group : groups()) group->StoreChanged();
  if (!scope_.closed()) scope_.Spawn(WatchSetAside());
  // Changes of its state were ignored while the store was not usable.
  if (store_->state() != storage::StoreState::kOpen) StoreStateChanged();
}

absl::Status Host::Core::CheckLoneReplicas() const {
  for (const auto& [id, group] : groups_) RETURN_IF_ERROR(group->CheckOnlyCopy());
  ASSIGN_OR_RETURN(const std::shared_ptr<storage::Database> database, store_->database());
  if (database->recorded_damage().empty()) return absl::OkStatus();
  // No keys here: this text is shown over HTTP.
  return storage::OnlyCopyDamaged(database->recorded_damage().front().file, "some rows");
}

bool Host::Core::IsRestored() const {
  if (!status().ok() || !unborn_.empty()) return false;
  return std::ranges::all_of(groups_, [](const auto& one) {
    const Group& group = *one.second;
    // A lone replica serves only after it has replayed all of its log.
    const bool lone = IsLone(group.replica().hard_state());
    return group.current() && (lone ? group.leading().has_value() : group.applied() > Slot(0));
  });
}

Task<void> Host::Core::WatchSetAside() {
  const size_t retired = retired_stores_.size();
  const auto same_store = [&] { return store_usable_ && retired_stores_.size() == retired; };
  bool reported = false;
  while ((co_await runtime::SleepFor(kSetAsidePause)).ok() && same_store()) {
    if (const absl::Status lone = CheckLoneReplicas(); absl::IsDataLoss(lone) && !reported) {
      reported = true;
      world_.log().Write(runtime::Severity::kError, "paxos.only_copy_damaged",
                         {{"what", lone.message()}, {"remedy", "isochron repair"}});
    }
    if (!IsRestored()) continue;
    const auto set_aside = co_await runtime::RunBlocking(
        &world_.blocking(), [files = &world_.files(), directory = options_.store.directory] {
          return storage::SetAsideGenerations(files, directory);
        });
    if (!set_aside.ok() || !same_store()) continue;
    if (set_aside->empty()) break;
    if (!(co_await store_->SyncApplied()).ok() || !same_store() || !IsRestored()) continue;
    const std::string path = set_aside->front();
    const absl::Status removed = co_await runtime::RunBlocking(
        &world_.blocking(),
        [files = &world_.files(), path] { return storage::RemoveSetAside(files, path); });
    if (!removed.ok()) continue;
    world_.log().Write(runtime::Severity::kInfo, "paxos.store_restored", {{"removed", path}});
  }
}

}  // namespace paxos
