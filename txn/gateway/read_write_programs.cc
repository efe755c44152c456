// How a read-write transaction scans many ranges at once, and runs row programs at the
// shards (TX-LOCKED-SNAPSHOT).
//
// A locked range cannot change, so a snapshot that is taken under the lock has its newest rows. Any
// replica can serve that snapshot, and many parts of it can be read at once.

#include <algorithm>
#include <optional>
#include <utility>

#include "runtime/status_macros.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/read_write.h"
#include "txn/gateway/session_errors.h"
#include "txn/gateway/snapshot_reads.h"
#include "txn/kernel/lock_conflict.h"

namespace txn {

using runtime::Task;

namespace {

// Reads one page of `stretch`, the first part of the query's range.
Task<absl::Status> ScanStretch(ReadOnly* snapshot, ScanQuery query, KeyRange stretch,
                               RowProgramPtr program, ScanPage* page) {
  KeyRange rest = std::exchange(query.range, stretch);
  CO_ASSIGN_OR_RETURN(*page, co_await snapshot->ScanWith(query, std::move(program)));
  if (rest == stretch) co_return absl::OkStatus();
  if (query.backward) {
    rest.end = page->rest ? page->rest->end : stretch.start;
  } else {
    rest.start = page->rest ? page->rest->start : stretch.end;
  }
  page->rest = std::move(rest);
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::StatusOr<std::vector<ScanPage>>> ReadWrite::ScanWith(std::vector<ScanQuery> queries,
                                                                LockMode mode,
                                                                RowProgramPtr program) {
  CO_RETURN_IF_ERROR(CheckOpen());
  Spend(TimelineStep::Kind::kSession);
  std::vector<ScanPage> pages(queries.size());
  std::vector<Lock> locks;
  std::vector<size_t> positions;  // The query of each lock.
  for (size_t i = 0; i < queries.size(); ++i) {
    const KeyRange& range = queries[i].range;
    if (range.empty()) continue;
    const std::optional<ShardLocation> shard =
        queries[i].backward ? core_.map().FindBelow(range.end) : core_.map().Find(range.start);
    if (!shard) co_return Fail(NoShard(range));
    locks.push_back({Intersection(range, shard->range), mode});
    positions.push_back(i);
  }
  if (locks.empty()) co_return pages;
  absl::Status status = co_await LockAll(locks, core_.Deadline());
  if (!status.ok()) co_return co_await FailRead(status);

  // The leaders' timestamps cover all earlier writes, even if this node's clock is behind.
  const absl::StatusOr<Timestamp> now = core_.NowLatest();
  if (!now.ok()) co_return Fail(now.status());
  Timestamp at = *now;
  for (const auto& [group, known] : ledger_.groups()) at = std::max(at, known.held_at);
  read_through_ = std::max(read_through_, at);
  SnapshotReads snapshot(&core_, ReadBound::At(at), &visible_);
  std::vector<Task<absl::Status>> scans;
  scans.reserve(locks.size());
  for (size_t i = 0; i < locks.size(); ++i) {
    scans.push_back(ScanStretch(&snapshot, queries[positions[i]], locks[i].range, program,
                                &pages[positions[i]]));
  }
  status = co_await AllOrFirstError(std::move(scans));
  SpendOnLocks(TimelineStep::Kind::kRead);
  CO_RETURN_IF_ERROR(co_await FinishRead(std::move(status)));
  co_return pages;
}

}  // namespace txn
