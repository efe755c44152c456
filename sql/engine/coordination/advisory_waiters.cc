#include "sql/engine/coordination/advisory_waiters.h"

#include <algorithm>
#include <chrono>
#include <set>

#include "runtime/base/backoff.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/blocking.h"
#include "runtime/world/world.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Duration;
using runtime::Task;

namespace {

constexpr Duration kPollMin = std::chrono::milliseconds(4);
constexpr Duration kPollMax = std::chrono::milliseconds(100);
// A node that waits for hundreds of different locks polls each of them less often.
constexpr Duration kPollPauseForEachLock = std::chrono::milliseconds(1);
constexpr Duration kDeadlockCheckEvery = std::chrono::seconds(1);

Task<absl::Status> WaitForQueueChange(runtime::Event* changed) {
  co_return co_await changed->Wait();
}

// Returns the requests under `lease` that must give up.
AdvisoryQueue FindAdvisoryVictims(const AdvisoryQueues& queues, uint64_t lease) {
  AdvisoryQueue victims = StuckWaitersOf(queues);
  std::erase_if(victims, [&](const AdvisoryRequest& request) {
    return request.lease != lease || !ClosesDeadlock(request, queues);
  });
  return victims;
}

}  // namespace

void AdvisoryWaiters::Line::EndWait(uint64_t number, const absl::Status& outcome) {
  const auto waiter = waiters.extract(number);
  if (!waiter) return;
  waiter.mapped()->outcome = outcome;
  waiter.mapped()->ended.Set();
}

Task<absl::Status> AdvisoryWaiters::WaitForTurn(AdvisoryKey key, AdvisoryRequest request) {
  if (scope_.closed()) co_return absl::UnavailableError("the node is shutting down");
  const auto waiter = std::make_shared<Waiter>(request);
  const auto [line, is_new] = lines_.try_emplace(key);
  line->second.waiters[request.number] = waiter;
  if (is_new) {
    scope_.Spawn(Poll(shared_from_this(), key));
  } else {
    line->second.changed.Set();
  }
  if (!std::exchange(searches_, true)) scope_.Spawn(SearchForDeadlocks(shared_from_this()));
  ++size_;
  const absl::Status waited = co_await waiter->ended.Wait();
  --size_;
  if (!waiter->ended.is_set()) lines_.at(key).waiters.erase(request.number);
  co_return waited.ok() ? waiter->outcome : waited;
}

void AdvisoryWaiters::NoteRelease(const AdvisoryKey& key) {
  if (const auto line = lines_.find(key); line != lines_.end()) line->second.changed.Set();
}

Task<void> AdvisoryWaiters::Poll(std::shared_ptr<AdvisoryWaiters> /*kept*/, AdvisoryKey key) {
  Line& line = lines_.at(key);  // Only this task erases it.
  const absl::Status polled = co_await PollWhileAnyWaits(key, &line);
  while (!line.waiters.empty()) line.EndWait(line.waiters.begin()->first, polled);
  lines_.erase(key);
}

Task<absl::Status> AdvisoryWaiters::PollWhileAnyWaits(AdvisoryKey key, Line* line) {
  AdvisoryQueue last;
  for (runtime::Backoff backoff(kPollMin, kPollMax); !line->waiters.empty();) {
    Duration pause = backoff.Next();
    if (pause == kPollMax) pause = std::max(pause, kPollPauseForEachLock * std::ssize(lines_));
    (co_await runtime::WithTimeout(pause, WaitForQueueChange(&line->changed))).IgnoreError();
    CO_RETURN_IF_ERROR(co_await runtime::Yield());  // Reports a cancellation.
    line->changed.Reset();
    CO_ASSIGN_OR_RETURN(AdvisoryQueues queues, co_await read_(key));
    // In a queue that moves, the next turn may come soon.
    if (queues[key] != last) backoff.Reset();
    last = std::move(queues[key]);
    WakeUnblocked(last, line);
  }
  co_return absl::OkStatus();
}

void AdvisoryWaiters::WakeUnblocked(AdvisoryQueue queue, Line* line) const {
  std::set<uint64_t> shown;
  for (const AdvisoryRequest& request : queue) {
    if (request.lease == lease_) shown.insert(request.number);
  }
  // The requests under an expired lease are hidden. They wait for all others.
  for (const auto& [number, waiter] : line->waiters) {
    if (!shown.contains(number)) queue.push_back(waiter->request);
  }
  for (const AdvisoryRequest& request : UnblockedOf(queue)) {
    if (request.lease == lease_) line->EndWait(request.number, absl::OkStatus());
  }
}

Task<void> AdvisoryWaiters::SearchForDeadlocks(std::shared_ptr<AdvisoryWaiters> /*kept*/) {
  while ((co_await runtime::SleepFor(kDeadlockCheckEvery)).ok() && size_ > 0) {
    absl::StatusOr<AdvisoryQueues> queues = co_await read_(std::nullopt);
    if (!queues.ok()) continue;  // The polls report a lasting failure.
    const AdvisoryQueue victims = co_await runtime::RunBlocking(
        &world_.blocking(), std::bind_front(&FindAdvisoryVictims, *std::move(queues), lease_),
        runtime::Blocks::kForClient);
    for (const AdvisoryRequest& victim : victims) {
      const absl::Status deadlock =
          SqlError({.sqlstate = "40P01",
                    .message = "deadlock detected",
                    .detail = "Sessions wait for each other's advisory locks."});
      for (auto& [key, line] : lines_) line.EndWait(victim.number, deadlock);
    }
  }
  searches_ = false;
}

}  // namespace sql
