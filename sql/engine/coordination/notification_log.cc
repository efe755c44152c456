#include "sql/engine/coordination/notification_log.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/types/error.h"
#include "storage/coding.h"
#include "storage/key_encoding.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using runtime::Task;

namespace {

constexpr runtime::Duration kLogPollEvery = std::chrono::milliseconds(25);

storage::Key LogCounterKey() { return SystemPrefix(SystemRows::kNotifications); }
storage::Key LogEntryKey(uint64_t number) { return SystemKey(SystemRows::kNotifications, number); }

absl::StatusOr<uint64_t> DecodeLogCounter(const std::optional<std::string>& row) {
  if (!row) return 0;
  storage::Decoder record(*row);
  const uint64_t number = record.TakeVarint();
  RETURN_IF_ERROR(record.Finish("the counter of notifications"));
  return number;
}

std::string EncodeLogEntry(const NotificationEntry& entry) {
  std::string bytes;
  storage::AppendVarint(entry.number, &bytes);
  storage::AppendVarint(entry.database, &bytes);
  storage::AppendFixed32(entry.node, &bytes);
  storage::AppendFixed32(static_cast<uint32_t>(entry.process_id), &bytes);
  for (const auto& message : entry.messages) {
    storage::AppendBytes(message->channel, &bytes);
    storage::AppendBytes(message->payload, &bytes);
  }
  return bytes;
}

absl::StatusOr<NotificationEntry> DecodeLogEntry(absl::string_view bytes) {
  storage::Decoder record(bytes);
  NotificationEntry entry{.number = record.TakeVarint(),
                          .database = record.TakeVarint(),
                          .node = record.TakeFixed32(),
                          .process_id = static_cast<int32_t>(record.TakeFixed32())};
  while (!record.at_end() && !record.failed()) {
    NotificationEntry::Message message{std::string(record.TakeBytes()),
                                       std::string(record.TakeBytes())};
    entry.messages.push_back(
        std::make_shared<const NotificationEntry::Message>(std::move(message)));
  }
  RETURN_IF_ERROR(record.Finish("the notifications of a transaction"));
  return entry;
}

}  // namespace

Task<absl::Status> NotificationLog::Append(txn::Transaction* transaction,
                                           std::vector<NotificationEntry> entries) {
  const bool locks_counter_last = entries.size() == 1;
  if (locks_counter_last) CO_RETURN_IF_ERROR(co_await transaction->LockWrites());
  CO_ASSIGN_OR_RETURN(const txn::Values rows,
                      co_await transaction->Get({LogCounterKey()}, txn::LockMode::kExclusive,
                                                txn::AtConflict::kWaitLast));
  CO_ASSIGN_OR_RETURN(uint64_t newest, DecodeLogCounter(rows.front()));
  for (NotificationEntry& entry : entries) {
    entry.number = ++newest;
    if (newest > kEntriesKept)
      CO_RETURN_IF_ERROR(transaction->Delete(LogEntryKey(newest - kEntriesKept)));
    CO_RETURN_IF_ERROR(transaction->Put(LogEntryKey(newest), EncodeLogEntry(entry)));
    entry.messages.clear();
    if (!locks_counter_last) CO_RETURN_IF_ERROR(co_await runtime::Yield());
  }
  std::string counter;
  storage::AppendVarint(newest, &counter);
  co_return transaction->Put(LogCounterKey(), std::move(counter));
}

Task<absl::StatusOr<uint64_t>> NotificationLog::Subscribe(std::weak_ptr<Subscriber> subscriber) {
  return runtime::RunOn(&home_,
                        SubscribeAtHome({&runtime::Executor::Current(), std::move(subscriber)}));
}

Task<absl::StatusOr<uint64_t>> NotificationLog::SubscribeAtHome(Subscription subscription) {
  const std::unique_ptr<txn::ReadOnly> reads = gateway_.BeginReadOnly({.single = true});
  CO_ASSIGN_OR_RETURN(const txn::Values rows, co_await reads->Get({LogCounterKey()}));
  CO_ASSIGN_OR_RETURN(const uint64_t newest, DecodeLogCounter(rows.front()));
  if (subscriptions_.empty()) {
    delivered_ = std::max(delivered_, newest);
    scope_.Spawn(Poll());
  }
  const auto is_same = [&subscription](const Subscription& other) {
    return !other.subscriber.owner_before(subscription.subscriber) &&
           !subscription.subscriber.owner_before(other.subscriber);
  };
  if (std::ranges::none_of(subscriptions_, is_same)) subscriptions_.push_back(subscription);
  co_return std::max(delivered_, newest);
}

Task<absl::Status> NotificationLog::CatchUp() { return runtime::RunOn(&home_, ReadNewEntries()); }

Task<void> NotificationLog::Poll() {
  while ((co_await runtime::SleepFor(kLogPollEvery)).ok()) {
    std::erase_if(subscriptions_,
                  [](const Subscription& each) { return each.subscriber.expired(); });
    if (subscriptions_.empty()) co_return;
    (co_await ReadNewEntries()).IgnoreError();
  }
}

// Several calls may overlap. Each delivers only the entries that no other has delivered.
Task<absl::Status> NotificationLog::ReadNewEntries() {
  if (subscriptions_.empty()) co_return absl::OkStatus();
  const std::unique_ptr<txn::ReadOnly> reads = gateway_.BeginReadOnly({.single = true});
  txn::RangeReader log(reads.get(), {.range = {LogEntryKey(delivered_ + 1),
                                               storage::PrefixRange(LogCounterKey()).end}});
  while (!log.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await log.Next());
    std::vector<NotificationEntry> entries;
    for (const txn::ScannedRow& row : page) {
      CO_ASSIGN_OR_RETURN(NotificationEntry entry, DecodeLogEntry(row.value));
      if (entry.number > delivered_) entries.push_back(std::move(entry));
    }
    if (entries.empty()) continue;
    if (entries.front().number != delivered_ + 1) {
      Deliver(SqlError(sqlstate::kLimitExceeded,
                       "terminating connection because its node has missed notifications"));
    }
    delivered_ = entries.back().number;
    Deliver(std::move(entries));
  }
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
