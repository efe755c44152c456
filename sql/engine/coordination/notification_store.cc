#include "sql/engine/coordination/notification_store.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/stripes.h"
#include "sql/engine/coordination/features.h"
#include "storage/coding.h"
#include "storage/key_encoding.h"
#include "txn/calls/shard_map.h"
#include "txn/gateway/snapshots/range_reader.h"
#include "txn/gateway/writes/write_buffer.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

constexpr uint64_t kLogRowsKept = 10'000;
constexpr runtime::Duration kNotifyWindowMax = std::chrono::seconds(5);
// A larger window is halved, down to kNotifyWindowMin. The largest transaction fits into one.
constexpr size_t kNotifyWindowBytes = 144 << 20;
constexpr runtime::Duration kNotifyWindowMin = std::chrono::microseconds(100);

storage::Key LogCounterKey() { return SystemPrefix(SystemRows::kNotifications); }
storage::Key LogEntryKey(uint64_t number) { return SystemKey(SystemRows::kNotifications, number); }

absl::StatusOr<uint64_t> DecodeLogCounter(const std::optional<std::string>& row) {
  if (!row) return 0;
  storage::Decoder record(*row);
  const uint64_t number = record.TakeVarint();
  RETURN_IF_ERROR(record.Finish("the counter of notifications"));
  return number;
}

// The rows that one node has written in a stripe, or all.
storage::Key StripedLogPrefix(uint32_t stripe, std::optional<runtime::NodeId> node) {
  storage::Key prefix = StripePrefix(stripe, Striped::kNotifications);
  if (node) storage::AppendFixed32(node->value(), &prefix);
  return prefix;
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

// --- Writing ---

Task<absl::Status> WriteLogRows(txn::Transaction* transaction,
                                std::vector<NotificationEntry> entries) {
  const bool locks_counter_last = entries.size() == 1;
  if (locks_counter_last) CO_RETURN_IF_ERROR(co_await transaction->LockWrites());
  CO_ASSIGN_OR_RETURN(const txn::Values rows,
                      co_await transaction->Get({LogCounterKey()}, txn::LockMode::kExclusive,
                                                txn::AtConflict::kWaitLast));
  CO_ASSIGN_OR_RETURN(uint64_t newest, DecodeLogCounter(rows.front()));
  for (NotificationEntry& entry : entries) {
    entry.number = ++newest;
    if (newest > kLogRowsKept)
      CO_RETURN_IF_ERROR(transaction->Delete(LogEntryKey(newest - kLogRowsKept)));
    CO_RETURN_IF_ERROR(transaction->Put(LogEntryKey(newest), EncodeLogEntry(entry)));
    entry.messages.clear();
    if (!locks_counter_last) CO_RETURN_IF_ERROR(co_await runtime::Yield());
  }
  std::string counter;
  storage::AppendVarint(newest, &counter);
  co_return transaction->Put(LogCounterKey(), std::move(counter));
}

// Prefers a stripe in a shard that the transaction writes anyway, because that costs no log entry.
uint32_t ChooseNotifyStripe(const txn::ShardMap& map, const txn::WriteBuffer::Writes& writes,
                            uint32_t drawn) {
  std::set<storage::GroupId> written;
  for (auto next = writes.begin(); next != writes.end();) {
    const std::optional<txn::ShardLocation> shard = map.Find(next->first);
    if (!shard) break;
    written.insert(shard->group);
    next = shard->range.end.empty() ? writes.end() : writes.lower_bound(shard->range.end);
  }
  for (uint32_t i = 0; i < kStripes && !written.empty(); ++i) {
    const uint32_t stripe = (drawn + i) % kStripes;
    const auto shard = map.Find(StripePrefix(stripe, Striped::kNotifications));
    if (shard && written.contains(shard->group)) return stripe;
  }
  return drawn;
}

Task<absl::Status> WriteStripedLogRows(const txn::ShardMap* map, txn::Transaction* transaction,
                                       std::vector<NotificationEntry> entries) {
  std::string id;
  txn::AppendTransactionId(transaction->id(), &id);
  const uint32_t stripe = ChooseNotifyStripe(*map, transaction->writes().writes(), StripeFor(id));
  const storage::Key prefix = StripedLogPrefix(stripe, transaction->id().gateway) + id;
  uint64_t newest = 0;
  for (NotificationEntry& entry : entries) {
    entry.number = ++newest;
    storage::Key key = prefix;
    storage::AppendVarint(entry.number, &key);
    CO_RETURN_IF_ERROR(transaction->Put(std::move(key), EncodeLogEntry(entry)));
    entry.messages.clear();
    if (entries.size() > 1) CO_RETURN_IF_ERROR(co_await runtime::Yield());
  }
  co_return absl::OkStatus();
}

// --- Deleting ---

Task<absl::Status> DeleteLogPage(const std::vector<txn::ScannedRow>* page,
                                 txn::Transaction* transaction) {
  for (const txn::ScannedRow& row : *page) CO_RETURN_IF_ERROR(transaction->Delete(row.key));
  co_return absl::OkStatus();
}

Task<absl::Status> DeleteLogRows(txn::Gateway* gateway, storage::KeyRange range) {
  txn::RangeReader rows(txn::NewestPages(gateway), {.range = std::move(range)});
  while (!rows.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await rows.Next());
    if (page.empty()) continue;
    CO_RETURN_IF_ERROR((co_await gateway->Run(std::bind_front(DeleteLogPage, &page))).status());
  }
  co_return absl::OkStatus();
}

// --- Reading ---

// The entries of a window, or nullopt if they exceed a size.
using EntriesIfFew = std::optional<std::vector<NotificationEntry>>;

size_t MemoryOfLogEntry(const NotificationEntry& entry, size_t stored_bytes) {
  return stored_bytes + sizeof(entry) + entry.messages.size() * sizeof(NotificationEntry::Message);
}

Task<absl::StatusOr<uint64_t>> ReadLogCounter(txn::ReadOnly* reads) {
  CO_ASSIGN_OR_RETURN(const txn::Values rows, co_await reads->Get({LogCounterKey()}));
  co_return DecodeLogCounter(rows.front());
}

// Serves a cluster below level 4, whose oldest nodes may be unable to read versions.
Task<absl::StatusOr<EntriesIfFew>> ReadLogRows(txn::Gateway* gateway, Timestamp after,
                                               Timestamp through, size_t bytes_max) {
  const std::unique_ptr<txn::ReadOnly> start = gateway->BeginReadOnly(txn::ReadBound::At(after));
  const std::unique_ptr<txn::ReadOnly> end = gateway->BeginReadOnly(txn::ReadBound::At(through));
  CO_ASSIGN_OR_RETURN(const uint64_t before, co_await ReadLogCounter(start.get()));
  CO_ASSIGN_OR_RETURN(const uint64_t last, co_await ReadLogCounter(end.get()));
  if (last - before > kLogRowsKept) co_return std::nullopt;
  std::vector<NotificationEntry> entries;
  txn::RangeReader log(end.get(), {.range = {LogEntryKey(before + 1), LogEntryKey(last + 1)}});
  for (size_t bytes = 0; last > before && !log.done();) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await log.Next());
    for (const txn::ScannedRow& row : page) {
      CO_ASSIGN_OR_RETURN(entries.emplace_back(), DecodeLogEntry(row.value));
      bytes += MemoryOfLogEntry(entries.back(), row.value.size());
    }
    if (bytes > bytes_max) co_return std::nullopt;
  }
  co_return entries;
}

// Equal timestamps are ordered by `sender`, so that all nodes agree and no transaction is parted.
struct PlaceInLog {
  Timestamp committed;
  std::string sender;  // The transaction's id. It is empty if the counter gives the order.
  uint64_t number = 0;

  friend auto operator<=>(const PlaceInLog&, const PlaceInLog&) = default;
};

// It also reads the numbered rows, which a node writes until it learns of the finalize.
Task<absl::StatusOr<EntriesIfFew>> ReadLogVersions(txn::Gateway* gateway, Timestamp after,
                                                   Timestamp through, size_t bytes_max) {
  storage::VersionQuery query{
      .ranges = {{LogEntryKey(0), storage::PrefixRange(LogCounterKey()).end}}, .after = after};
  for (uint32_t stripe = 0; stripe < kStripes; ++stripe)
    query.ranges.push_back(storage::PrefixRange(StripePrefix(stripe, Striped::kNotifications)));
  const size_t id_start = StripedLogPrefix(0, runtime::NodeId()).size();
  const std::unique_ptr<txn::ReadOnly> end = gateway->BeginReadOnly(txn::ReadBound::At(through));
  txn::VersionReader versions = txn::ReadShardsAtOnce(end.get(), gateway->map(), std::move(query));
  std::map<PlaceInLog, NotificationEntry> found;
  for (size_t bytes = 0; !versions.done();) {
    CO_ASSIGN_OR_RETURN(const std::vector<storage::KeyVersion> page, co_await versions.Next());
    for (const storage::KeyVersion& version : page) {
      if (!version.value) continue;
      CO_ASSIGN_OR_RETURN(NotificationEntry entry, DecodeLogEntry(*version.value));
      bytes += MemoryOfLogEntry(entry, version.value->size());
      PlaceInLog place{.committed = version.timestamp, .sender = {}, .number = entry.number};
      if (IsInStripe(version.key))
        place.sender = version.key.substr(id_start, txn::kTransactionIdBytes);
      found.emplace(std::move(place), std::move(entry));
    }
    if (bytes > bytes_max) co_return std::nullopt;
  }
  std::vector<NotificationEntry> entries;
  entries.reserve(found.size());
  for (auto& [place, entry] : found) entries.push_back(std::move(entry));
  co_return entries;
}

}  // namespace

Task<absl::Status> WriteNotifications(const runtime::ClusterLevel* level, const txn::ShardMap* map,
                                      txn::Transaction* transaction,
                                      std::vector<NotificationEntry> entries) {
  if (level->Allows(runtime::feature::kStripedNotifications))
    return WriteStripedLogRows(map, transaction, std::move(entries));
  return WriteLogRows(transaction, std::move(entries));
}

Task<absl::Status> DeleteNotifications(txn::Gateway* gateway, std::optional<runtime::NodeId> node) {
  std::vector<Task<absl::Status>> stripes;
  stripes.reserve(kStripes);
  for (uint32_t stripe = 0; stripe < kStripes; ++stripe)
    stripes.push_back(DeleteLogRows(gateway, storage::PrefixRange(StripedLogPrefix(stripe, node))));
  const std::vector<absl::Status> results = co_await runtime::WhenAll(std::move(stripes));
  for (const absl::Status& deleted : results) CO_RETURN_IF_ERROR(deleted);
  co_return absl::OkStatus();
}

Task<absl::StatusOr<NotificationWindow>> ReadNotifications(const runtime::ClusterLevel* level,
                                                           txn::Gateway* gateway, Timestamp after,
                                                           Timestamp through) {
  // Other nodes may learn of a finalize first. One that commits from now on lies above the window.
  CO_ASSIGN_OR_RETURN(const bool has_stripes,
                      co_await level->FindOut(runtime::feature::kStripedNotifications));
  const auto read_entries = has_stripes ? ReadLogVersions : ReadLogRows;
  for (runtime::Duration length = std::min(through - after, kNotifyWindowMax);; length /= 2) {
    const bool is_shortest = length <= kNotifyWindowMin;
    const size_t bytes_max = is_shortest ? SIZE_MAX : kNotifyWindowBytes;
    CO_ASSIGN_OR_RETURN(EntriesIfFew entries,
                        co_await read_entries(gateway, after, after + length, bytes_max));
    if (entries) co_return NotificationWindow{after + length, *std::move(entries)};
    if (is_shortest) co_return absl::OutOfRangeError("newer notifications have replaced these");
  }
}

}  // namespace sql
