// How a transaction reads at its node's replica, and defers the locks (TX-DEFER).
//
// A *run* is a series of plain reads in one group. Its first read locks as usual, and brings back
// the leader's LogEnd. The replica serves the others once it has applied the log that far. Whatever
// ends the run also takes the deferred locks, except for a commit without writes.

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/base/threshold.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/world/experiments.h"
#include "txn/features.h"
#include "txn/gateway/read_write/read_write.h"
#include "txn/kernel/row_cache.h"

namespace txn {

using runtime::Task;
using runtime::Timestamp;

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

bool ReadWrite::RunsIn(storage::GroupId group) const {
  return run_ && run_->group == group && GatewayCore::Now() - run_->began < kRunLengthMax;
}

bool ReadWrite::ReadsCalmTables(const LockedRead& read) const {
  if (!read.may_defer || !LocksOnlyItsRows(read)) return false;
  const MonotonicTime now = GatewayCore::Now();
  return std::ranges::all_of(read.locks, [this, now](const Lock& lock) {
    return core_.calm_tables().IsCalm(lock.range.start, now);
  });
}

bool ReadWrite::ShouldStartRun(const LockedRead& read) const {
  if (!read.may_defer || RunsIn(read.group) || core_.caller().LeadsHere(read.group) ||
      !core_.world().level().Allows(runtime::feature::kDeferredLocks) || !ReadsCalmTables(read) ||
      core_.HasLocalReads(read.locks.front().range.start)) {
    return false;
  }
  const std::optional<ShardLocation> shard = core_.map().FindGroup(read.group);
  return shard && std::ranges::count(shard->nodes, core_.world().node()) > 0;
}

bool ReadWrite::NoteVersions(const LockedRead& read, const LockedRows& reply) {
  const Timestamp recent = id_.begun - core_.options().calm.version_age;
  const bool waited = reply.lock_wait > kLockWaitNoticed;
  bool all_quiet = true;
  const auto note = [&](const Key& key, bool is_recent) {
    core_.calm_tables().NoteRead(key, !waited && !is_recent);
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

void ReadWrite::AdvanceRun(const LockedRead& read, const LockedRows& reply) {
  const bool quiet = read.may_defer && NoteVersions(read, reply);
  if (quiet && RunsIn(read.group)) return;
  run_.reset();
  if (quiet && reply.log_end && reads_.Count(Ground::kDeferred) == 0) {
    run_ = Run{read.group, *reply.log_end, GatewayCore::Now()};
  }
}

void ReadWrite::StopDeferring() {
  defers_locks_ = false;
  run_.reset();
}

bool ReadWrite::MustLockDeferred() const {
  const Timestamp through = reads_.HoldsThrough(Ground::kDeferred);
  return through != Timestamp::Max() && (!run_ || through < reads_.newest());
}

// The read set does not rely on these locks. They only keep writers from aborting the transaction.
// It takes them again before it writes, so this request cannot still wait when it prepares.
void ReadWrite::ProtectIdleRun() {
  if (!run_ || RunsIn(run_->group) || state_ != State::kOpen) return;
  const storage::GroupId group = std::exchange(run_, std::nullopt)->group;
  for (Duty& duty : reads_.Duties(Ground::kDeferred, kForGood)) {
    LockedRead read{.group = group,
                    .attempt = AttemptIn(group),
                    .locks = std::move(duty.locks),
                    .on_conflict = proto::AccessRequest::SKIP};
    read.attempt.terms = TermsFor(group, LockTry());
    core_.world().experiments().Probe("txn.idle_run_locked");
    core_.Spawn(SendLocksUnrecorded(&core_, std::move(read)));
  }
}

// --- Its reads ---

bool ReadWrite::MayDefer(const LockedRead& read) const {
  return RunsIn(read.group) && ReadsCalmTables(read) &&
         reads_.Count(Ground::kDeferred) + read.locks.size() <= kDeferredLocksMax;
}

// The cache has only the newest rows, so a hit is true from `timestamp` through the safe time.
bool ReadWrite::TryDeferred(const LockedRead& read, LockedRows* reply) {
  if (!MayDefer(read)) return false;
  const LogEnd end = run_->log_end;
  std::optional<ReplicaRows> rows = core_.replicas().TryReadHere(
      {.group = read.group, .timestamp = end.last_entry, .wanted = read.wanted});
  return rows && Defer(read, end, *std::move(rows), reply);
}

Task<bool> ReadWrite::AwaitDeferred(const LockedRead* read, LockedRows* reply) {
  const LogEnd end = run_->log_end;
  ReplicaRead newest{.group = read->group,
                     .at = ReplicaRead::At::kAtLeast,
                     .timestamp = end.last_entry,
                     .wanted = read->wanted};
  absl::StatusOr<ReplicaRows> rows = co_await core_.replicas().Ask(
      core_.world().node(), std::move(newest), core_.options().attempt_max);
  co_return rows.ok() && Defer(*read, end, *std::move(rows), reply);
}

bool ReadWrite::Defer(const LockedRead& read, LogEnd end, ReplicaRows rows, LockedRows* reply) {
  const Timestamp from = UnchangedFrom(rows);
  const Timestamp through = std::max(rows.safe_time, end.safe_time);
  // TX-TRUE-READS: these rows and the earlier ones must have been true at the same time.
  if (through < reads_.newest() || from > reads_.HoldsThrough(Ground::kDeferred)) return false;
  reads_.Saw(from);
  for (Lock lock : read.locks) {
    if (const std::optional<ScanQuery>& scan = read.wanted.scan) {
      const auto order =
          scan->backward ? storage::ScanOrder::kReverse : storage::ScanOrder::kForward;
      lock.range = ScannedPart({scan->range, through, order}, rows.found.scanned.rest);
    }
    reads_.AddUnlocked(Ground::kDeferred, std::move(lock), through);
  }
  *reply = {.found = std::move(rows.found), .deferred = true};
  core_.world().experiments().Probe("txn.lock_deferred");
  AdvanceRun(read, *reply);
  return true;
}

}  // namespace txn
