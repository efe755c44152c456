#include "txn/gateway/shortcuts/deferred_locks.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "runtime/base/threshold.h"
#include "txn/features.h"
#include "txn/gateway/read_write/locker.h"
#include "txn/kernel/row_cache.h"

namespace txn {

using runtime::Task;
using runtime::Timestamp;
using storage::GroupId;

namespace {

// These limit how long rows go without their locks, and how many.
constexpr runtime::Duration kRunLengthMax = std::chrono::milliseconds(100);
constexpr runtime::Threshold kDeferredLocksMax{256, 3};
// A leader reports shorter waits also when no lock was in the way.
constexpr runtime::Duration kLockWaitNoticed = std::chrono::microseconds(100);

// Whether the request takes shared locks on what it reads, and no others.
bool LocksOnlyItsRows(const LockedRead& read) {
  const auto is_shared_on = [](const Lock& lock, const KeyRange& range) {
    return lock.mode == LockMode::kShared && lock.range == range;
  };
  return !read.locks.empty() && std::ranges::equal(read.locks, read.wanted.ranges(), is_shared_on);
}

// Returns a timestamp from which the rows have been the same. A deletion leaves none of its own.
Timestamp UnchangedFrom(const ReplicaRows& rows) {
  if (rows.found.cells.empty()) return rows.timestamp;
  Timestamp from = Timestamp::Min();
  for (const std::optional<storage::Cell>& cell : rows.found.cells) {
    from = std::max(from, cell ? cell->timestamp : rows.timestamp);
  }
  return from;
}

Task<void> SendLocksUnrecorded(GatewayCore* core, LockedRead read) {
  (co_await core->Access(&read, GatewayCore::Now() + core->options().attempt_max)).IgnoreError();
}

}  // namespace

// --- The run ---

bool DeferredLocks::RunsIn(GroupId group) const {
  return run_ && run_->group == group && GatewayCore::Now() - run_->began < kRunLengthMax;
}

bool DeferredLocks::ReadsCalmTables(const LockedRead& read) const {
  if (!Concerns(read) || !LocksOnlyItsRows(read)) return false;
  const MonotonicTime now = GatewayCore::Now();
  return std::ranges::all_of(read.locks, [this, now](const Lock& lock) {
    return state_.core.calm_tables().IsCalm(lock.range.start, now);
  });
}

bool DeferredLocks::ShouldStartRun(const LockedRead& read) const {
  if (!Concerns(read) || RunsIn(read.group) || state_.core.caller().LeadsHere(read.group) ||
      !state_.Allows(runtime::feature::kDeferredLocks) || !ReadsCalmTables(read) ||
      state_.core.HasLocalReads(read.locks.front().range.start)) {
    return false;
  }
  const std::optional<ShardLocation> shard = state_.core.map().FindGroup(read.group);
  return shard && std::ranges::count(shard->nodes, state_.core.world().node()) > 0;
}

bool DeferredLocks::NoteVersions(const LockedRead& read, const LockedRows& reply) {
  const Timestamp recent = state_.id.begun - state_.core.options().calm.version_age;
  const bool waited = reply.lock_wait > kLockWaitNoticed;
  bool all_quiet = true;
  const auto note = [&](const Key& key, bool is_recent) {
    state_.core.calm_tables().NoteRead(key, !waited && !is_recent);
    all_quiet = all_quiet && !waited && !is_recent;
  };
  for (size_t i = 0; i < read.wanted.get.size(); ++i) {
    const std::optional<storage::Cell>& cell = reply.found.cells[i];
    note(read.wanted.get[i], cell && cell->timestamp > recent);
  }
  if (read.wanted.scan) {
    const auto is_recent = [recent](const storage::Row& row) { return row.timestamp > recent; };
    note(read.wanted.scan->range.start, std::ranges::any_of(reply.found.scanned.rows, is_recent));
  }
  return all_quiet;
}

void DeferredLocks::AdvanceRun(const LockedRead& read, const LockedRows& reply) {
  const bool quiet = Concerns(read) && NoteVersions(read, reply);
  if (quiet && RunsIn(read.group)) return;
  run_.reset();
  if (quiet && reply.log_end && state_.reads.Count(Ground::kDeferred) == 0) {
    run_ = Run{read.group, *reply.log_end, GatewayCore::Now()};
  }
}

void DeferredLocks::Stop() {
  on_ = false;
  run_.reset();
}

bool DeferredLocks::MustLock() const {
  const Timestamp through = state_.reads.HoldsThrough(Ground::kDeferred);
  return through != Timestamp::Max() && (!run_ || through < state_.reads.newest());
}

// The read set does not rely on these locks. They only keep writers from aborting the transaction.
// It takes them again before it writes, so this request cannot still wait when it prepares.
void DeferredLocks::ProtectIdleRun() {
  if (!run_ || RunsIn(run_->group) || !state_.is_open()) return;
  const GroupId group = std::exchange(run_, std::nullopt)->group;
  for (Duty& duty : state_.reads.Duties(Ground::kDeferred, kForGood)) {
    LockedRead read{.group = group,
                    .attempt = state_.AttemptIn(group),
                    .locks = std::move(duty.locks),
                    .on_conflict = proto::AccessRequest::SKIP};
    read.attempt.terms = waits_.TermsFor(group, LockTry());
    state_.Probe("txn.idle_run_locked");
    state_.core.Spawn(SendLocksUnrecorded(&state_.core, std::move(read)));
  }
}

// --- Its reads ---

bool DeferredLocks::MayDefer(const LockedRead& read) const {
  return RunsIn(read.group) && ReadsCalmTables(read) &&
         state_.reads.Count(Ground::kDeferred) + read.locks.size() <= kDeferredLocksMax;
}

// The cache has only the newest rows, so a hit is true from `timestamp` through the safe time.
bool DeferredLocks::TryAnswer(const LockedRead& read, LockedRows* reply) {
  if (!MayDefer(read) || state_.core.caller().LeadsHere(read.group)) return false;
  const LogEnd end = run_->log_end;
  std::optional<ReplicaRows> rows = state_.core.replicas().TryReadHere(
      {.group = read.group, .timestamp = end.last_entry, .wanted = read.wanted});
  return rows && Defer(read, end, *std::move(rows), reply);
}

std::optional<Task<bool>> DeferredLocks::AwaitAnswer(LockedRead* read, LockedRows* reply) {
  if (MayDefer(*read)) return AskReplica(read, reply);
  if (ShouldStartRun(*read)) read->pin = state_.id.begun;
  return std::nullopt;
}

Task<bool> DeferredLocks::AskReplica(LockedRead* read, LockedRows* reply) {
  const LogEnd end = run_->log_end;
  ReplicaRead newest{.group = read->group,
                     .at = ReplicaRead::At::kAtLeast,
                     .timestamp = end.last_entry,
                     .wanted = read->wanted};
  absl::StatusOr<ReplicaRows> rows = co_await state_.core.replicas().Ask(
      state_.core.world().node(), std::move(newest), state_.core.options().attempt_max);
  if (rows.ok() && Defer(*read, end, *std::move(rows), reply)) co_return true;
  if (ShouldStartRun(*read)) read->pin = state_.id.begun;
  co_return false;
}

bool DeferredLocks::Defer(const LockedRead& read, LogEnd end, ReplicaRows rows, LockedRows* reply) {
  const Timestamp from = UnchangedFrom(rows);
  const Timestamp through = std::max(rows.safe_time, end.safe_time);
  // TX-TRUE-READS: these rows and the earlier ones must have been true at the same time.
  if (through < state_.reads.newest() || from > state_.reads.HoldsThrough(Ground::kDeferred))
    return false;
  state_.reads.Saw(from);
  for (Lock lock : read.locks) {
    if (const std::optional<ScanQuery>& scan = read.wanted.scan) {
      const auto order =
          scan->backward ? storage::ScanOrder::kReverse : storage::ScanOrder::kForward;
      lock.range = ScannedPart({scan->range, through, order}, rows.found.scanned.rest);
    }
    state_.reads.AddUnlocked(Ground::kDeferred, std::move(lock), through);
  }
  *reply = {.found = std::move(rows.found), .deferred = true};
  state_.Probe("txn.lock_deferred");
  AdvanceRun(read, *reply);
  return true;
}

}  // namespace txn
