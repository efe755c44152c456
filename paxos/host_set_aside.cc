// The host's care of the generations that it has set aside. It falls back on them if no other
// replica has the state (PX-PASSING), and removes them once nothing is missing (PX-LAST-COPY).
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "paxos/fall_back.h"
#include "paxos/host_core.h"
#include "runtime/blocking.h"
#include "runtime/experiments.h"
#include "runtime/log.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "runtime/world.h"
#include "storage/store/database.h"
#include "storage/store/generation.h"

namespace paxos {
namespace {

using runtime::Task;

// How often to check whether a generation that was set aside is still needed.
constexpr Duration kSetAsidePause = std::chrono::seconds(1);
// An attempt to fall back reads all files that are set aside. The pause after it is at least this
// many times as long.
constexpr int kFallBackRest = 10;
// How long a replica waits for a snapshot from a group that has a leader.
constexpr Duration kSnapshotWaitMax = std::chrono::seconds(30);
// Reads that began before the store was closed hold its lock for a moment.
constexpr int kTakeBackAttempts = 5;
constexpr Duration kTakeBackPause = std::chrono::milliseconds(200);

// Lets a stopped replica continue from the state that the store has, if the log continues that.
void Reinstate(Group* group, const std::vector<storage::StoredGroup>& stored) {
  const auto there = std::ranges::find(stored, group->id(), &storage::StoredGroup::group);
  if (group->ended() || group->installed() || there == stored.end() || there->install) return;
  absl::StatusOr<AppliedState> state = DecodeAppliedState(there->applied);
  if (!state.ok() || Next(state->slot) < group->truncated_before()) return;
  const LogWindow& window = group->replica().window();
  if (state->slot < window.base()) {
    // The kernel cannot go back. The applier finds the older state, and replays the log up to here.
    state->slot = window.base();
    state->timestamp = window.base_timestamp();
  }
  group->Installed(*state);
}

void LogTakenBack(runtime::World* world, const absl::StatusOr<TakenBack>& taken) {
  if (!taken.ok()) {
    world->log().Write(runtime::Severity::kWarning, "paxos.not_taken_back",
                       {{"why", taken.status().message()}});
    return;
  }
  for (const auto& [id, generation] : *taken) {
    world->experiments().Probe("paxos.state_taken_back");
    world->log().Write(runtime::Severity::kWarning, "paxos.state_taken_back",
                       {{"group", id.value()}, {"from", generation}});
  }
}

}  // namespace

// --- What is missing ---

absl::Status Host::Core::CheckLoneReplicas() const {
  for (const auto& [id, group] : groups_) RETURN_IF_ERROR(group->CheckOnlyCopy());
  ASSIGN_OR_RETURN(const std::shared_ptr<storage::Database> database, store_->database());
  if (database->recorded_damage().empty()) return absl::OkStatus();
  // No keys here: this text is shown over HTTP.
  return storage::OnlyCopyDamaged(database->recorded_damage().front().file, "some rows");
}

absl::Status Host::Core::CheckLeaderlessReplicas() const {
  std::vector<storage::GroupId> stuck;
  for (const auto& [id, group] : groups_) {
    if (group->installed() || group->ended()) continue;
    // Only a replica with state can lead, and a leader keeps renewing the votes of all members.
    const HardState& state = group->replica().hard_state();
    if (state.configuration.IsVoter(state.self) &&
        state.vote.held_until < truetime_.Now().earliest) {
      stuck.push_back(id);
    }
  }
  if (stuck.empty()) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(
      "no leader and no rows on this node for ", stuck.size(), " shards (first: shard ",
      stuck.front().value(), "); no other node and no file that was set aside has supplied them"));
}

std::optional<Slot> Host::Core::OldestForFallBack(const Group& group) const {
  if (!store_usable_ || !store_->status().ok() || !group.range()) return std::nullopt;
  const storage::Damage& damage = (*store_->database())->recorded_damage();
  if (storage::CheckRows(damage, *group.range()).ok()) return std::nullopt;
  return Previous(group.truncated_before());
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

// --- Falling back ---

Task<void> Host::Core::FallBackAtStart(ReplicaCensus census) {
  const absl::StatusOr<TakenBack> taken = co_await runtime::RunBlocking(
      &world_.blocking(),
      [files = &world_.files(), options = options_.store, census = std::move(census)] {
        return FallBack(files, options, census);
      });
  // The opening of the store reports its errors.
  if (taken.ok()) LogTakenBack(&world_, taken);
}

Task<absl::Status> Host::Core::FallBackWhileRunning() {
  CO_ASSIGN_OR_RETURN(
      SetAsideCopies copies,
      co_await runtime::RunBlocking(
          &world_.blocking(),
          [files = &world_.files(), directory = options_.store.directory, census = TakeCensus()] {
            return FindSetAsideCopies(files, directory, census);
          }));
  if (copies.empty()) co_return absl::OkStatus();
  // No snapshot and no merge may begin from here on.
  CO_ASSIGN_OR_RETURN(const Permits::Permit claim, co_await claims_.Take());
  CO_ASSIGN_OR_RETURN(const std::vector<storage::StoredGroup> stored, co_await ReadStoredGroups());
  CO_ASSIGN_OR_RETURN(copies, ChooseCopies(std::move(copies), TakeCensus(), stored,
                                           (*store_->database())->recorded_damage()));
  // A child that is being started has already read what the store has of it.
  std::erase_if(copies, [this](const auto& one) {
    return unborn_.contains(one.first) && unborn_.at(one.first).begins;
  });
  if (copies.empty() || disk_full_) co_return absl::OkStatus();
  StopUsingStore(absl::UnavailableError("rows are copied back from the files that were set aside"));
  co_await CloseStore();
  std::vector<std::shared_ptr<Group>> stopped;
  for (const auto& [id, copy] : copies) {
    if (std::shared_ptr<Group> group = FindGroup(id)) stopped.push_back(std::move(group));
  }
  for (const std::shared_ptr<Group>& group : stopped) {
    CO_RETURN_IF_ERROR(co_await group->BeginInstall(0));
  }
  CO_RETURN_IF_ERROR(co_await WriteBack(std::move(copies)));
  CO_RETURN_IF_ERROR(co_await UseStoreAgain(absl::OkStatus()));
  // The store decides who continues, since a write that reported a failure may have happened.
  while (true) {
    const absl::StatusOr<std::vector<storage::StoredGroup>> now = co_await ReadStoredGroups();
    if (now.ok()) {
      for (const std::shared_ptr<Group>& group : stopped) Reinstate(group.get(), *now);
      co_return absl::OkStatus();
    }
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kTakeBackPause));
  }
}

Task<absl::Status> Host::Core::WriteBack(SetAsideCopies copies) {
  for (int attempt = 1;; ++attempt) {
    const absl::StatusOr<TakenBack> taken = co_await runtime::RunBlocking(
        &world_.blocking(),
        [files = &world_.files(), options = options_.store, census = TakeCensus(), copies] {
          return TakeBack(files, options, census, copies);
        });
    if (!absl::IsUnavailable(taken.status()) || attempt == kTakeBackAttempts) {
      LogTakenBack(&world_, taken);
      co_return absl::OkStatus();
    }
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kTakeBackPause));
  }
}

Task<absl::StatusOr<std::vector<storage::StoredGroup>>> Host::Core::ReadStoredGroups() {
  const absl::Status changed = absl::UnavailableError("the store is being opened again");
  if (!store_usable_) co_return changed;
  storage::Store* const store = store_.get();
  const storage::StoreEpoch epoch = store->epoch();
  absl::StatusOr<std::vector<storage::StoredGroup>> stored = co_await store->Groups();
  const bool same = store_usable_ && store == store_.get() && store->epoch() == epoch;
  if (!same || !store->status().ok()) co_return changed;
  co_return stored;
}

// --- The watch ---

Task<absl::Status> Host::Core::RemoveOldestSetAside() {
  const size_t retired = retired_stores_.size();
  const auto is_restored = [&] { return retired_stores_.size() == retired && IsRestored(); };
  CO_ASSIGN_OR_RETURN(
      const std::vector<std::string> set_aside,
      co_await runtime::RunBlocking(
          &world_.blocking(), [files = &world_.files(), directory = options_.store.directory] {
            return storage::SetAsideGenerations(files, directory);
          }));
  if (!store_usable_ || !is_restored()) co_return absl::OkStatus();
  may_have_set_aside_ = !set_aside.empty();
  if (set_aside.empty()) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await store_->SyncApplied());
  if (!store_usable_ || !is_restored()) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await runtime::RunBlocking(
      &world_.blocking(), [files = &world_.files(), path = set_aside.front()] {
        return storage::RemoveSetAside(files, path);
      }));
  world_.log().Write(runtime::Severity::kInfo, "paxos.store_restored",
                     {{"removed", set_aside.front()}});
  co_return absl::OkStatus();
}

Task<void> Host::Core::WatchSetAside() {
  absl::Status reported;
  MonotonicTime rests_until = executor_.Now();
  MonotonicTime copied_at = executor_.Now();
  double copied = 0;
  while ((co_await runtime::SleepFor(kSetAsidePause)).ok()) {
    const MonotonicTime begin = executor_.Now();
    const double copied_before = std::exchange(copied, instruments_.snapshot_bytes.value());
    const bool watches = may_have_set_aside_ && store_usable_ && store_->status().ok();
    if (!watches || copied != copied_before) copied_at = begin;
    if (!watches) continue;
    const absl::Status lone = CheckLoneReplicas();
    if (lone != std::exchange(reported, lone) && !lone.ok()) {
      world_.log().Write(runtime::Severity::kError, "paxos.only_copy_damaged",
                         {{"what", lone.message()}, {"remedy", "isochron repair"}});
    }
    const bool waits_in_vain =
        begin - copied_at > kSnapshotWaitMax &&
        std::ranges::any_of(groups_, [](const auto& one) { return !one.second->installed(); });
    // The next round repeats what fails.
    if (IsRestored()) {
      (co_await RemoveOldestSetAside()).IgnoreError();
    } else if (begin >= rests_until &&
               (!lone.ok() || !CheckLeaderlessReplicas().ok() || waits_in_vain)) {
      (co_await FallBackWhileRunning()).IgnoreError();
      rests_until = executor_.Now() + kFallBackRest * (executor_.Now() - begin);
    }
  }
}

}  // namespace paxos
