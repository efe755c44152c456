// The host's handling of a store that cannot be read (PX-CHECKSUM, PX-PASSING).
//
// A failed read is only a suspicion. The store is closed and examined. It is opened again if it
// reads well, and is set aside only if the fault lasts while the rest of the disk works.
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "paxos/host_core.h"
#include "runtime/blocking.h"
#include "runtime/deadline.h"
#include "runtime/experiments.h"
#include "runtime/log.h"
#include "runtime/random.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "runtime/when.h"
#include "runtime/world.h"
#include "storage/store/read_errors.h"

namespace paxos {
namespace {

using runtime::Task;

// The delay between attempts to open or replace the store, and between looks at its state.
constexpr Duration kRescuePause = std::chrono::milliseconds(500);
// How long a file must stay unreadable before it counts as damaged.
constexpr Duration kUnreadableMax = std::chrono::seconds(15);
// How long the store may be out of use before the node hands its leaderships over.
constexpr Duration kLeadingWithoutStoreMax = std::chrono::seconds(1);
// A store that reads well when it is examined, but fails this often in use, counts as damaged.
constexpr int kFalseAlarmsMax = 3;
// The count starts again after this time without a false alarm.
constexpr Duration kFalseAlarmLife = std::chrono::minutes(10);

Task<absl::Status> HandOver(std::shared_ptr<Group> group, ReplicaId successor) {
  co_return co_await runtime::WithTimeout(kLeadingWithoutStoreMax, group->Abdicate(successor));
}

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

// --- Judging a fault ---

bool Host::Core::HasStayedUnreadable() {
  if (!unreadable_since_) unreadable_since_ = executor_.Now();
  return executor_.Now() - *unreadable_since_ >= kUnreadableMax;
}

Task<absl::Status> Host::Core::Remedy(ReplicaCensus census, absl::Status fault, bool at_opening) {
  const bool unreadable = storage::UnreadableFile(fault).has_value();
  if (!unreadable && !absl::IsDataLoss(fault)) co_return absl::OkStatus();
  if (executor_.Now() - false_alarm_at_ > kFalseAlarmLife) false_alarms_ = 0;
  Suspicion suspicion = Suspicion::kOpen;
  if (unreadable && !HasStayedUnreadable()) suspicion = Suspicion::kTooEarly;
  // The examination does not repeat the checks of an opening, so two failed openings are a proof.
  if (!unreadable && false_alarms_ >= (at_opening ? 1 : kFalseAlarmsMax)) {
    suspicion = Suspicion::kProven;
  }
  const absl::Status verdict = co_await runtime::RunBlocking(
      &world_.blocking(), [files = &world_.files(), directory = options_.store.directory, fault,
                           suspicion] { return ExamineStore(files, directory, fault, suspicion); });
  if (absl::IsDataLoss(verdict)) co_return co_await SetStoreAside(std::move(census), fault);
  if (verdict.ok() && !unreadable) {
    ++false_alarms_;
    false_alarm_at_ = executor_.Now();
    world_.experiments().Probe("paxos.store_examined");
    world_.log().Write(runtime::Severity::kWarning, "paxos.store_examined",
                       {{"after", fault.message()}, {"found", "all tables read well"}});
  }
  co_return verdict;
}

Task<absl::Status> Host::Core::SetStoreAside(ReplicaCensus census, absl::Status damage) {
  world_.log().Write(
      runtime::Severity::kWarning, "paxos.store_damaged",
      {{"what", damage.message()},
       {"remedy", census.HasLone() ? "the log, and what is sound" : "snapshots from peers"}});
  may_have_set_aside_ = true;
  const absl::StatusOr<std::string> set_aside = co_await runtime::RunBlocking(
      &world_.blocking(), [files = &world_.files(), options = options_.store,
                           census = std::move(census), find_vacant = options_.find_vacant_state] {
        return RescueStore(files, options, census, find_vacant);
      });
  // Never DATA_LOSS, which would tell the host's owner that the log is damaged.
  if (!set_aside.ok()) co_return absl::UnavailableError(set_aside.status().message());
  unreadable_since_.reset();
  false_alarms_ = 0;
  world_.log().Write(runtime::Severity::kWarning, "paxos.store_set_aside", {{"path", *set_aside}});
  co_return absl::OkStatus();
}

// --- Closing and opening the store under running groups ---

void Host::Core::StopUsingStore(absl::Status why) {
  store_usable_ = false;
  out_of_use_ = std::move(why);
  shelf_.DropAll();
  for (const std::shared_ptr<Group>& group : groups()) group->StoreChanged();
}

Task<void> Host::Core::CloseStore() {
  co_await store_->Close();
  retired_stores_.push_back(std::move(store_));
}

Task<absl::Status> Host::Core::UseStoreAgain(absl::Status fault) {
  for (bool at_opening = false;;) {
    const MonotonicTime begin = executor_.Now();
    absl::Status failed = co_await Remedy(TakeCensus(), fault, at_opening);
    if (failed.ok()) {
      failed = fault = co_await OpenStore();
      if (failed.ok()) break;
      at_opening = true;
    }
    out_of_use_ = failed;
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kRescuePause + (executor_.Now() - begin)));
  }
  store_usable_ = true;
  // Changes of its state were ignored while the store was not usable.
  StoreStateChanged();
  co_return absl::OkStatus();
}

Task<void> Host::Core::ReplaceStore() {
  co_await CloseStore();
  (co_await UseStoreAgain(out_of_use_)).IgnoreError();
}

// --- A store that stays out of use ---

Task<void> Host::Core::HandOverAll() {
  std::vector<Task<absl::Status>> tasks;
  for (const auto& [id, group] : groups_) {
    if (!group->replica().leading_ballot()) continue;
    std::vector<ReplicaId> others;
    for (const Member& member : group->replica().configuration().members()) {
      if (member.voter && member.node != world_.node()) others.push_back(member.replica);
    }
    if (others.empty()) continue;
    // The successor is drawn, because its own store may fail too.
    tasks.push_back(HandOver(group, others[world_.random().Next() % others.size()]));
  }
  co_await runtime::WhenAll(std::move(tasks));
}

Task<void> Host::Core::WatchStore() {
  MonotonicTime worked_at = executor_.Now();
  while ((co_await runtime::SleepFor(kRescuePause)).ok()) {
    if (store_usable_ && store_->state() != storage::StoreState::kFailing) {
      worked_at = executor_.Now();
      unreadable_since_.reset();
      continue;
    }
    if (store_usable_ && storage::UnreadableFile(store_->status()) && HasStayedUnreadable()) {
      StopUsingStore(store_->status());
      if (!scope_.closed()) scope_.Spawn(ReplaceStore());
    }
    if (executor_.Now() - worked_at > kLeadingWithoutStoreMax) co_await HandOverAll();
  }
}

}  // namespace paxos
