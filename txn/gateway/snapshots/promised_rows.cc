#include "txn/gateway/snapshots/promised_rows.h"

#include <algorithm>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "runtime/world/network.h"
#include "txn/gateway/gateway_core.h"
#include "txn/leader/local_reads.h"

namespace txn {

using runtime::Duration;
using runtime::Task;
using runtime::Timestamp;
using storage::GroupId;

namespace {

constexpr runtime::Threshold kCopiedBytesMax{16 << 20, 300};
// With fewer reads in a second, a copy would cost more calls than it saves.
constexpr runtime::Threshold kCopyReadsMin{10, 1};
// After more changes at once, a copy begins anew.
constexpr runtime::Threshold kChangedRowsMax{64, 1};

size_t BytesOfRow(const Key& key, const std::optional<storage::Cell>& cell) {
  constexpr size_t kOverhead = 128;
  return kOverhead + key.size() + (cell ? cell->value.size() : 0);
}

}  // namespace

Task<absl::StatusOr<ReplicaRows>> PromisedRows::Read(ReplicaRead read, MonotonicTime deadline) {
  return read.local_reads ? ReadWithCopy(std::move(read), deadline)
                          : core_.replicas().Read(std::move(read), deadline);
}

Task<absl::StatusOr<ReplicaRows>> PromisedRows::ReadWithCopy(ReplicaRead read,
                                                             MonotonicTime deadline) {
  if (!read.wanted.versions) ++core_.uses().local_reads[read.group];
  if (const auto copy = copies_.find(read.group); copy != copies_.end()) {
    copy->second.reads += read.wanted.scan ? 0 : 1;
    if (std::optional<ReplicaRows> rows = Answer(copy->second, read)) {
      core_.world().experiments().Probe("txn.promised_row");
      co_return *std::move(rows);
    }
  }
  CO_ASSIGN_OR_RETURN(ReplicaRows rows, co_await core_.replicas().Read(read, deadline));
  if (!read.wanted.get.empty()) Keep(read, rows);
  co_return rows;
}

Timestamp PromisedRows::Needed() const {
  const absl::StatusOr<Timestamp> now = core_.NowLatest();
  return now.ok() ? *now + core_.world().network().round_trip() / 2 + kSafeTimeLeftMin
                  : Timestamp::Max();
}

std::optional<ReplicaRows> PromisedRows::Answer(const Copy& copy, const ReplicaRead& read) const {
  if (read.wanted.scan || read.timestamp > copy.through) return std::nullopt;
  ReplicaRows rows{.timestamp = read.timestamp, .safe_time = copy.through};
  if (const std::optional<storage::VersionQuery>& query = read.wanted.versions) {
    const auto is_inside = [&copy](const KeyRange& range) { return copy.range.Contains(range); };
    // A commit asks this. A replica may give it more time than the copy has left.
    if (query->after < copy.since || copy.through < Needed() ||
        !std::ranges::all_of(query->ranges, is_inside)) {
      return std::nullopt;
    }
    return rows;
  }
  if (read.at != ReplicaRead::At::kTimestamp || read.timestamp < copy.since) return std::nullopt;
  for (const Key& key : read.wanted.get) {
    const auto row = copy.rows.find(key);
    if (row == copy.rows.end()) return std::nullopt;
    rows.found.cells.push_back(row->second);
  }
  return rows;
}

void PromisedRows::Keep(const ReplicaRead& read, const ReplicaRows& rows) {
  const Timestamp at = rows.timestamp;
  const auto found = copies_.find(read.group);
  if (found == copies_.end()) {
    const std::optional<ShardLocation> shard = core_.map().Find(read.wanted.get.front());
    if (!shard || shard->group != read.group ||
        std::ranges::count(shard->nodes, core_.world().node()) > 0) {
      return;
    }
    copies_.emplace(read.group, Copy{.range = shard->range, .since = at, .through = at});
    return core_.Spawn(Maintain(read.group));
  }
  Copy& copy = found->second;
  if (at < copy.since || at > copy.through) return;
  for (size_t i = 0; i < read.wanted.get.size(); ++i) {
    const Key& key = read.wanted.get[i];
    if (!copy.range.Contains(key) || !copy.rows.emplace(key, rows.found.cells[i]).second) continue;
    bytes_ += BytesOfRow(key, rows.found.cells[i]);
    // The next rows make room. Those that are read often come back soon.
    while (bytes_ > kCopiedBytesMax && !copy.rows.empty()) {
      const auto next = copy.rows.upper_bound(key);
      Forget(PointRange((next == copy.rows.end() ? copy.rows.begin() : next)->first), &copy);
    }
  }
}

void PromisedRows::Forget(const KeyRange& keys, Copy* copy) {
  auto row = copy->rows.lower_bound(keys.start);
  for (; row != copy->rows.end() && keys.Contains(row->first); row = copy->rows.erase(row))
    bytes_ -= BytesOfRow(row->first, row->second);
}

Task<void> PromisedRows::Maintain(GroupId group) {
  constexpr Duration kSecond = std::chrono::seconds(1);
  absl::Status renewed = co_await runtime::SleepFor(kSecond);
  while (renewed.ok() && std::exchange(copies_.at(group).reads, 0) >= kCopyReadsMin)
    renewed = co_await RenewUntil(group, GatewayCore::Now() + kSecond);
  Forget({}, &copies_.at(group));
  copies_.erase(group);
}

Task<absl::Status> PromisedRows::RenewUntil(GroupId group, MonotonicTime end) {
  while (GatewayCore::Now() < end) {
    const MonotonicTime asked = GatewayCore::Now();
    CO_RETURN_IF_ERROR(co_await Renew(group));
    // The next answer should come before commits run short of time. Without a promise, no haste
    // would help.
    const Timestamp through = copies_.at(group).through;
    const Timestamp needed = Needed();
    const Duration pause = through > needed ? through - needed - 2 * (GatewayCore::Now() - asked)
                                            : LocalReads::kEvery / 2;
    CO_RETURN_IF_ERROR(
        co_await runtime::SleepFor(std::clamp(pause, LocalReads::kEvery / 4, LocalReads::kEvery)));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> PromisedRows::Renew(GroupId group) {
  Copy& copy = copies_.at(group);  // It stays until this task has ended.
  ReplicaRead read{.group = group,
                   .at = ReplicaRead::At::kAtLeast,
                   .timestamp = copy.through,
                   .local_reads = true};
  read.wanted.versions = {
      .ranges = {copy.range}, .after = copy.through, .rows_max = kChangedRowsMax};
  CO_ASSIGN_OR_RETURN(const ReplicaRows rows,
                      co_await core_.replicas().Read(std::move(read), core_.Deadline()));
  const storage::VersionPage& page = rows.found.history;
  if (page.rest) Forget({}, &copy);
  for (const storage::KeyVersion& version : page.versions) Forget(PointRange(version.key), &copy);
  if (page.rest || !page.versions.empty()) copy.since = rows.timestamp;
  copy.through = rows.safe_time;
  co_return absl::OkStatus();
}

}  // namespace txn
