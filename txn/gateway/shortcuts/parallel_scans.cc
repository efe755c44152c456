#include "txn/gateway/shortcuts/parallel_scans.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/session_errors.h"
#include "txn/gateway/shortcuts/read_checker.h"
#include "txn/gateway/snapshots/snapshot_reads.h"

namespace txn {

using runtime::Task;
using runtime::Timestamp;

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

bool ParallelScans::Serves(const ReadQuery& query) const {
  if (!on_ || query.scans.empty() || !query.lock) return false;
  if (query.at_once) return true;
  if (query.scans.size() < 2 || query.lock != LockMode::kShared || query.program != nullptr)
    return false;
  return std::ranges::any_of(query.scans, [this](const ScanQuery& scan) {
    const std::optional<ShardLocation> shard = state_.core.map().Find(scan.range.start);
    return shard && state_.core.HasDistantLeader(shard->group);
  });
}

Task<absl::StatusOr<ReadResult>> ParallelScans::Read(ReadQuery query) {
  if (!query.at_once) return plain_.Scan({.scans = std::move(query.scans)});
  return ScanSnapshot(std::move(query.scans), *query.lock, std::move(query.program));
}

Task<absl::StatusOr<ReadResult>> ParallelScans::ScanSnapshot(std::vector<ScanQuery> queries,
                                                             LockMode mode, RowProgramPtr program) {
  CO_RETURN_IF_ERROR(state_.CheckOpen());
  state_.times.Spend(TimelineStep::Kind::kSession);
  ReadResult result{.pages = std::vector<ScanPage>(queries.size())};
  std::vector<Lock> locks;
  std::vector<size_t> positions;  // The query of each lock.
  for (size_t i = 0; i < queries.size(); ++i) {
    const KeyRange& range = queries[i].range;
    if (range.empty()) continue;
    const std::optional<ShardLocation> shard = queries[i].backward
                                                   ? state_.core.map().FindBelow(range.end)
                                                   : state_.core.map().Find(range.start);
    if (!shard) co_return state_.Fail(NoShard(range));
    locks.push_back(
        {Intersection(range, shard->range), mode, state_.ColumnsToLock(mode, queries[i].columns)});
    positions.push_back(i);
  }
  if (locks.empty()) co_return result;
  absl::Status status = co_await locker_.LockAll(locks, state_.core.Deadline());
  if (!status.ok()) co_return co_await locker_.waits().FailRead(status);

  const absl::StatusOr<Timestamp> at = TimeUnderLocks(state_);
  if (!at.ok()) co_return state_.Fail(at.status());
  state_.reads.Saw(*at);
  SnapshotReads snapshot(&state_.core, ReadBound::At(*at), &state_.writes.buffer());
  std::vector<Task<absl::Status>> scans;
  scans.reserve(locks.size());
  for (size_t i = 0; i < locks.size(); ++i) {
    scans.push_back(ScanStretch(&snapshot, queries[positions[i]], locks[i].range, program,
                                &result.pages[positions[i]]));
  }
  status = co_await AllOrFirstError(std::move(scans));
  state_.times.SpendOnLocks(TimelineStep::Kind::kRead);
  CO_RETURN_IF_ERROR(co_await plain_.Finish(std::move(status)));
  co_return result;
}

}  // namespace txn
