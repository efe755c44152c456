#include "sql/engine/coordination/notification_log.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/world.h"
#include "sql/engine/coordination/features.h"
#include "sql/engine/coordination/notification_store.h"
#include "sql/engine/types/error.h"
#include "truetime/truetime.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

constexpr runtime::Duration kLogPollEvery = std::chrono::milliseconds(25);
constexpr runtime::Duration kLogSweepEvery = std::chrono::seconds(1);
constexpr runtime::Duration kFullLogSweepEvery = std::chrono::minutes(1);
// A large window is delivered in parts of about this size, so that the loops can do other work.
constexpr size_t kMessagesPerDelivery = 10'000;

Task<absl::Status> AwaitLogEvent(runtime::Event* event) { co_return co_await event->Wait(); }

}  // namespace

Task<absl::Status> NotificationLog::Append(const txn::ShardMap* map, txn::Transaction* transaction,
                                           std::vector<NotificationEntry> entries) const {
  return WriteNotifications(&world_.level(), map, transaction, std::move(entries));
}

Task<absl::StatusOr<uint64_t>> NotificationLog::Subscribe(std::weak_ptr<Subscriber> subscriber) {
  return runtime::RunOn(&home_,
                        SubscribeAtHome({&runtime::Executor::Current(), std::move(subscriber)}));
}

Task<absl::StatusOr<uint64_t>> NotificationLog::SubscribeAtHome(Subscription subscription) {
  // All earlier commits lie below this timestamp. Once it has passed, all new ones lie above it.
  const Timestamp start = truetime_.Now().latest;
  CO_RETURN_IF_ERROR(truetime_.CheckSafe());
  const absl::Status passed =
      co_await runtime::WithTimeout(gateway_.options().call_max, truetime_.WaitUntilAfter(start));
  if (!passed.ok()) CO_RETURN_IF_ERROR(truetime_.CheckSafe());
  CO_RETURN_IF_ERROR(passed);
  while (IsBehind(start)) CO_RETURN_IF_ERROR(co_await CatchUp(start));
  if (subscriptions_.empty()) {
    delivered_through_ = std::max(delivered_through_, start);
    scope_.Spawn(Poll());
  }
  const auto is_same = [&subscription](const Subscription& other) {
    return !other.subscriber.owner_before(subscription.subscriber) &&
           !subscription.subscriber.owner_before(other.subscriber);
  };
  if (std::ranges::none_of(subscriptions_, is_same)) subscriptions_.push_back(subscription);
  co_return numbered_;
}

Task<absl::Status> NotificationLog::AfterCommit(Timestamp committed) {
  return runtime::RunOn(&home_, AfterCommitAtHome(committed));
}

Task<absl::Status> NotificationLog::AfterCommitAtHome(Timestamp committed) {
  has_sent_ = world_.level().Allows(runtime::feature::kStripedNotifications);
  if (has_sent_ && !std::exchange(sweeps_, true)) scope_.Spawn(Sweep());
  co_return co_await CatchUp(committed);
}

Task<void> NotificationLog::Sweep() {
  while (has_sent_ && (co_await runtime::SleepFor(kLogSweepEvery)).ok()) {
    has_sent_ = false;
    // A node that has stopped may have left rows.
    const bool is_full = runtime::Now() >= next_full_sweep_;
    const auto node = is_full ? std::nullopt : std::optional(world_.node());
    if (!(co_await DeleteNotifications(&gateway_, node)).ok()) {
      has_sent_ = true;
    } else if (is_full) {
      next_full_sweep_ = runtime::Now() + kFullLogSweepEvery;
    }
  }
  sweeps_ = false;
}

// Each read of a window has a deadline, and its failure ends this wait.
Task<absl::Status> NotificationLog::CatchUp(Timestamp through) {
  while (IsBehind(through)) {
    wanted_through_ = std::max(wanted_through_, through);
    wanted_.Set();
    CO_RETURN_IF_ERROR(co_await polled_.Wait());
    if (IsBehind(through)) CO_RETURN_IF_ERROR(last_poll_);
  }
  co_return absl::OkStatus();
}

Task<void> NotificationLog::Poll() {
  last_poll_ = absl::OkStatus();
  do {
    if (!last_poll_.ok()) {
      if (!(co_await runtime::SleepFor(kLogPollEvery)).ok()) co_return;
    } else if (!IsBehind(wanted_through_)) {
      wanted_.Reset();
      const absl::Status woken =
          co_await runtime::WithTimeout(kLogPollEvery, AwaitLogEvent(&wanted_));
      if (!woken.ok() && !absl::IsDeadlineExceeded(woken)) co_return;
    }
    // A read of a time that has passed delays no commit, and hardly waits for one.
    const Timestamp passed = truetime_.Now().earliest;
    if (truetime_.TimeSafe()) wanted_through_ = std::max(wanted_through_, passed);
    if (IsBehind(wanted_through_)) last_poll_ = co_await DeliverNextWindow();
    std::erase_if(subscriptions_,
                  [](const Subscription& each) { return each.subscriber.expired(); });
    polled_.Set();
    polled_.Reset();
  } while (!subscriptions_.empty());
}

Task<absl::Status> NotificationLog::DeliverNextWindow() {
  absl::StatusOr<NotificationWindow> window =
      co_await ReadNotifications(&world_.level(), &gateway_, delivered_through_, wanted_through_);
  if (absl::IsOutOfRange(window.status())) {
    Deliver(SqlError(sqlstate::kLimitExceeded,
                     "terminating connection because its node has missed notifications"));
    delivered_through_ = wanted_through_;
    co_return absl::OkStatus();
  }
  CO_RETURN_IF_ERROR(window.status());
  // All get their numbers at once, so that a new subscriber gets no half of a transaction.
  for (NotificationEntry& entry : window->entries) entry.number = ++numbered_;
  for (size_t next = 0; next < window->entries.size();) {
    if (next > 0) CO_RETURN_IF_ERROR(co_await runtime::Yield());
    std::vector<NotificationEntry> part;
    for (size_t count = 0; next < window->entries.size() && count < kMessagesPerDelivery; ++next)
      count += part.emplace_back(std::move(window->entries[next])).messages.size();
    Deliver(std::move(part));
  }
  delivered_through_ = window->through;
  co_return absl::OkStatus();
}

void NotificationLog::Deliver(Delivery delivery) {
  const auto shared = std::make_shared<const Delivery>(std::move(delivery));
  for (const Subscription& subscription : subscriptions_) {
    if (subscription.subscriber.expired()) continue;
    auto call = [shared, weak = subscription.subscriber] {
      if (const std::shared_ptr<Subscriber> subscriber = weak.lock()) (*subscriber)(*shared);
    };
    if (subscription.loop == &home_) {
      call();
    } else {
      subscription.loop->Post(std::move(call));
    }
  }
}

}  // namespace sql
