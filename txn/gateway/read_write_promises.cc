// How a read-write transaction reads under the leaders' promises instead of locks, and commits with
// such reads (TX-PROMISED-READS).
#include <algorithm>
#include <utility>

#include "runtime/experiments.h"
#include "runtime/network.h"
#include "runtime/status_macros.h"
#include "txn/gateway/read_write.h"
#include "txn/gateway/snapshot_reads.h"

namespace txn {

using runtime::Task;
using runtime::Timestamp;

namespace {

// A commit does not rely on promises that leave it less time than this.
constexpr runtime::Duration kPromiseLeftMin = std::chrono::milliseconds(20);

}  // namespace

Task<absl::StatusOr<Timestamp>> ReadWrite::BeginPromisedRead() {
  CO_RETURN_IF_ERROR(CheckOpen());
  Spend(TimelineStep::Kind::kSession);
  core_.world().experiments().Probe("txn.promised_read");
  const absl::StatusOr<Timestamp> now = core_.NowLatest();
  if (!now.ok()) co_return Fail(now.status());
  co_return std::max(*now, read_through_);
}

Task<absl::Status> ReadWrite::FinishPromisedRead(absl::Status status, std::vector<KeyRange> ranges,
                                                 Timestamp at) {
  Spend(TimelineStep::Kind::kRead);
  read_through_ = at;
  CO_RETURN_IF_ERROR(co_await FinishRead(std::move(status)));
  for (KeyRange& range : ranges) promised_.Add(std::move(range), at);
  co_return absl::OkStatus();
}

Task<absl::StatusOr<Values>> ReadWrite::GetPromised(std::vector<Key> keys) {
  CO_ASSIGN_OR_RETURN(const Timestamp at, co_await BeginPromisedRead());
  std::vector<KeyRange> ranges;
  ranges.reserve(keys.size());
  for (const Key& key : keys) ranges.push_back(PointRange(key));
  SnapshotReads snapshot(&core_, ReadBound::At(at), &writes_);
  absl::StatusOr<Values> values = co_await snapshot.Get(std::move(keys));
  CO_RETURN_IF_ERROR(co_await FinishPromisedRead(values.status(), std::move(ranges), at));
  co_return values;
}

Task<absl::StatusOr<ScanPage>> ReadWrite::ScanPromised(ScanQuery query) {
  CO_ASSIGN_OR_RETURN(const Timestamp at, co_await BeginPromisedRead());
  SnapshotReads snapshot(&core_, ReadBound::At(at), &writes_);
  absl::StatusOr<ScanPage> page = co_await snapshot.Scan(query);
  std::vector<KeyRange> read = {query.range};
  if (page.ok() && page->rest && query.backward) read.front().start = page->rest->end;
  if (page.ok() && page->rest && !query.backward) read.front().end = page->rest->start;
  CO_RETURN_IF_ERROR(co_await FinishPromisedRead(page.status(), std::move(read), at));
  co_return page;
}

Task<absl::StatusOr<bool>> ReadWrite::RenewPromises(const Plan* plan) {
  // A shard that promises ahead would put the commit above the promises of the others.
  const auto promises = [this](const auto& one) {
    return !one.second.empty() && core_.HasLocalReads(one.second.front().key);
  };
  if (!promised_.allowed() || !staged_.empty() || std::ranges::any_of(*plan, promises)) {
    co_return false;
  }
  CO_ASSIGN_OR_RETURN(Timestamp now, core_.NowLatest());
  const runtime::Duration way = core_.world().network().round_trip() / 2;
  CO_RETURN_IF_ERROR(co_await promised_.Renew(now, now + way + kPromiseLeftMin));
  Spend(TimelineStep::Kind::kRead);
  CO_ASSIGN_OR_RETURN(now, core_.NowLatest());
  co_return promised_.through() >= now + kPromiseLeftMin;
}

Task<absl::Status> ReadWrite::LockPromised(MonotonicTime deadline) {
  core_.world().experiments().Probe("txn.promised_read_locked");
  promised_.Forbid();
  CO_RETURN_IF_ERROR(co_await LockAll(promised_.locks(), deadline));
  SpendOnLocks(TimelineStep::Kind::kLock);
  // As in TX-LOCKED-SNAPSHOT, this timestamp is above every write that came before the locks.
  CO_ASSIGN_OR_RETURN(Timestamp locked_at, core_.NowLatest());
  for (const auto& [group, known] : ledger_.groups()) {
    locked_at = std::max(locked_at, known.held_at);
  }
  CO_RETURN_IF_ERROR(co_await promised_.Extend(locked_at));
  promised_.Clear();
  co_return absl::OkStatus();
}

Task<absl::StatusOr<bool>> ReadWrite::CoverPromisedReads(const Plan* plan, MonotonicTime deadline) {
  const absl::StatusOr<bool> renewed = co_await RenewPromises(plan);
  absl::Status covered = renewed.status();
  if (covered.ok() && !*renewed) covered = co_await LockPromised(deadline);
  if (!covered.ok()) co_return Fail(covered);
  CO_RETURN_IF_ERROR(CheckOpen());
  co_return *renewed;
}

}  // namespace txn
