#include "txn/gateway/shortcuts/read_checker.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "storage/store/scans/version_scan.h"
#include "txn/gateway/session_errors.h"
#include "txn/kernel/range_set.h"
#include "txn/shard/errors.h"

namespace txn {

using runtime::Task;
using runtime::Timestamp;

namespace {

// Returns the refusal for a key of the duty that has a newer version.
absl::Status RefuseChange(GatewayCore* core, const Duty& duty, const Key& key) {
  if (duty.ground == Ground::kSafeTime)
    core->world().experiments().Probe("txn.promised_read_changed");
  if (duty.ground == Ground::kDeferred) {
    core->world().experiments().Probe("txn.deferred_read_changed");
    core->calm_tables().NoteChange(key, GatewayCore::Now());
  }
  return ChangedAfterRead(key);
}

// Asks near replicas whether the duty's keys are unchanged. Returns a timestamp of at least
// `at_least` through which they are, or refuses with kAborted.
Task<absl::StatusOr<Timestamp>> CheckAtReplicas(GatewayCore* core, const Duty* duty,
                                                Timestamp at_least) {
  RangeSet ranges;
  for (const Lock& lock : duty->locks) ranges.Add(lock.range);
  storage::VersionQuery query{.ranges = {}, .after = duty->since, .rows_max = 1};
  for (const auto& [start, end] : ranges.ends()) query.ranges.push_back({start, end});
  const MonotonicTime deadline = core->Deadline();
  Timestamp through = Timestamp::Max();
  while (!query.ranges.empty()) {
    const std::optional<ShardLocation> shard = core->map().Find(query.ranges.front().start);
    if (!shard) co_return NoShard(query.ranges.front());
    ReplicaRead read{.group = shard->group,
                     .at = ReplicaRead::At::kAtLeast,
                     .timestamp = std::max(at_least, duty->since),
                     .local_reads = duty->ground == Ground::kSafeTime};
    read.wanted.versions = query.Within({shard->range});
    const absl::StatusOr<ReplicaRows> rows =
        co_await core->promised_rows().Read(std::move(read), deadline);
    if (IsWrongRange(rows.status())) {
      CO_RETURN_IF_ERROR(co_await core->Refresh(shard->group, rows.status(), deadline));
      continue;
    }
    CO_RETURN_IF_ERROR(rows.status());
    const storage::VersionPage& page = rows->found.history;
    if (!page.versions.empty()) co_return RefuseChange(core, *duty, page.versions.front().key);
    through = std::min(through, rows->safe_time);
    const Key& next = page.rest ? page.rest->ranges.front().start : shard->range.end;
    if (!page.rest && next.empty()) break;
    query = query.Within({{next, ""}});
  }
  co_return through;
}

}  // namespace

Task<absl::Status> ReadChecker::Extend(Ground ground, Timestamp t, MonotonicTime deadline) {
  const auto check = [this, t](Duty duty, MonotonicTime end) {
    return t == kForGood ? LockUnchanged(std::move(duty), {}, end) : Renew(std::move(duty), t);
  };
  return locker_.Extend(ground, t, check, deadline);
}

Task<absl::Status> ReadChecker::Renew(Duty duty, Timestamp at_least) {
  CO_ASSIGN_OR_RETURN(const Timestamp through,
                      co_await CheckAtReplicas(&state_.core, &duty, at_least));
  state_.reads.Done(duty, through);
  co_return absl::OkStatus();
}

Task<absl::Status> ReadChecker::LockUnchanged(Duty duty, std::vector<Lock> others,
                                              MonotonicTime deadline) {
  // A leader checks single keys when it grants their locks. A replica checks ranges afterwards.
  const bool at_leaders =
      std::ranges::all_of(duty.locks, [](const Lock& lock) { return IsPoint(lock.range); });
  Locker::Watch watch{.since = duty.since, .only = others.empty() ? nullptr : &duty.locks};
  others.insert(others.end(), duty.locks.begin(), duty.locks.end());
  const absl::Status locked =
      co_await locker_.LockAll(std::move(others), deadline, at_leaders ? &watch : nullptr);
  state_.times.SpendOnLocks(TimelineStep::Kind::kLock);
  CO_RETURN_IF_ERROR(locked);
  if (watch.changed) co_return RefuseChange(&state_.core, duty, *watch.changed);
  if (!at_leaders) {
    CO_ASSIGN_OR_RETURN(const Timestamp locked_at, TimeUnderLocks(state_));
    if (duty.through < locked_at) {
      CO_RETURN_IF_ERROR((co_await CheckAtReplicas(&state_.core, &duty, locked_at)).status());
    }
  }
  state_.reads.Settle(duty.ground);
  co_return absl::OkStatus();
}

absl::StatusOr<Timestamp> TimeUnderLocks(const AttemptState& state) {
  // The leaders' timestamps cover all earlier writes, even if this node's clock is behind.
  ASSIGN_OR_RETURN(const Timestamp now, state.core.NowLatest());
  return std::max(now, state.reads.LockedAt());
}

}  // namespace txn
