// How a transaction extends its read set: the duty of each ground (TX-READ-SET).

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/world/experiments.h"
#include "runtime/world/network.h"
#include "storage/store/scans/version_scan.h"
#include "txn/features.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/read_write/read_write.h"
#include "txn/gateway/session_errors.h"
#include "txn/kernel/range_set.h"
#include "txn/shard/errors.h"
#include "txn/shard/refusal.h"

namespace txn {

using runtime::Task;
using runtime::Timestamp;

namespace {

// A commit does not rely on safe times that leave it less time than this.
constexpr runtime::Duration kSafeTimeLeftMin = std::chrono::milliseconds(20);
constexpr char kSafeTimeReadChanged[] = "txn.promised_read_changed";

// Returns the refusal for a key of the duty that has a newer version.
absl::Status RefuseChange(GatewayCore* core, const Duty& duty, const Key& key) {
  if (duty.ground == Ground::kSafeTime) core->world().experiments().Probe(kSafeTimeReadChanged);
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
        co_await core->replicas().Read(std::move(read), deadline);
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

// --- The question ---

Task<absl::Status> ReadWrite::Extend(Ground ground, Timestamp t, MonotonicTime deadline) {
  while (true) {
    std::vector<Task<absl::Status>> tasks;
    for (Duty& duty : reads_.Duties(ground, t)) tasks.push_back(Do(std::move(duty), deadline));
    if (tasks.empty()) co_return absl::OkStatus();
    const absl::Status done = co_await AllOrFirstError(std::move(tasks));
    if (done.ok()) co_return done;
    CO_RETURN_IF_ERROR(co_await Recover(done, &deadline));
  }
}

Task<absl::Status> ReadWrite::Do(Duty duty, MonotonicTime deadline) {
  const Timestamp until = duty.until;
  if (duty.ground == Ground::kLock) return ConfirmLocks(std::move(duty), deadline);
  if (duty.ground == Ground::kSafeTime || (duty.ground == Ground::kDeferred && until != kForGood)) {
    return RenewSafeTime(std::move(duty), until);
  }
  if (duty.ground == Ground::kProposedCommit) return AwaitWriter(std::move(duty));
  return LockUnchanged(std::move(duty), {}, deadline);
}

bool ReadWrite::ReadsAreFinished() const {
  const Timestamp t = reads_.newest();
  return state_ == State::kOpen && reads_.HoldsThrough(Ground::kLock) >= t &&
         reads_.HoldsThrough(Ground::kSafeTime) >= t && !MustLockDeferred();
}

Task<absl::Status> ReadWrite::FinishRead(absl::Status status) {
  if (status.ok() && state_ == State::kOpen && MustLockDeferred()) {
    status = co_await Extend(Ground::kDeferred, kForGood, core_.Deadline());
  }
  // TX-TRUE-READS: an earlier read that does not hold through these rows could contradict them.
  // The two other grounds wait for ConfirmReads() or the commit.
  const Timestamp t = reads_.newest();
  if (status.ok() && state_ == State::kOpen && reads_.HoldsThrough(Ground::kLock) < t) {
    core_.world().experiments().Probe("txn.read_confirmed_locks");
    status = co_await Extend(Ground::kLock, t, core_.Deadline());
    SpendOnLocks(TimelineStep::Kind::kLock);
  }
  if (status.ok() && reads_.HoldsThrough(Ground::kSafeTime) < t) {
    status = co_await Extend(Ground::kSafeTime, t, core_.Deadline());
  }
  if (status.ok()) co_return CheckOpen();
  co_return co_await FailRead(std::move(status));
}

Task<absl::Status> ReadWrite::HoldLocksThrough(Timestamp snapshot) {
  CO_RETURN_IF_ERROR(CheckOpen());
  if (follows()) CO_RETURN_IF_ERROR(co_await AwaitWriters());  // The snapshot shows own writes.
  reads_.Saw(snapshot);
  co_return co_await FinishRead(absl::OkStatus());
}

Task<absl::Status> ReadWrite::ConfirmReads() {
  CO_RETURN_IF_ERROR(CheckDraws());
  speculation_ = {};
  run_.reset();
  CO_RETURN_IF_ERROR(co_await AwaitWriters());
  if (MustLockDeferred()) CO_RETURN_IF_ERROR(co_await FinishRead(absl::OkStatus()));
  if (!reads_.IsSpeculative()) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(CheckOpen());
  Spend(TimelineStep::Kind::kSession);
  co_return co_await FinishRead(co_await Extend(Ground::kNone, kForGood, core_.Deadline()));
}

// --- Locks ---

Task<absl::Status> ReadWrite::ConfirmLocks(Duty duty, MonotonicTime deadline) {
  // No guard lasts for good. Such a request only asks whether the locks are held now.
  const bool guards = duty.until != kForGood;
  proto::KeepAliveRequest request;
  wire::Sign(AttemptIn(duty.group), &request);
  if (guards) request.set_commits_at(duty.until.nanoseconds());
  if (guards && state_ == State::kOpen)
    request.set_promise_for(core_.options().promise_length.count());
  const absl::StatusOr<proto::KeepAliveReply> reply = co_await core_.caller().Call(
      kKeepAlive, duty.group, std::move(request), AfterWaits(deadline));
  if (!reply.ok()) co_return co_await NoteMove(duty.group, reply.status(), deadline);
  if (guards) reads_.Done(duty, std::max(duty.until, Timestamp(reply->promised())));
  co_return absl::OkStatus();
}

Task<absl::Status> ReadWrite::ConfirmAllLocks() {
  CO_RETURN_IF_ERROR(co_await Extend(Ground::kLock, kForGood, core_.Deadline()));
  active_at_ = GatewayCore::Now();
  must_reclaim_ = false;
  co_return absl::OkStatus();
}

// --- Safe times ---

Task<absl::Status> ReadWrite::RenewSafeTime(Duty duty, Timestamp at_least) {
  CO_ASSIGN_OR_RETURN(const Timestamp through, co_await CheckAtReplicas(&core_, &duty, at_least));
  reads_.Done(duty, through);
  co_return absl::OkStatus();
}

// A shard whose safe time lies ahead would put the commit above the safe times of the others.
bool ReadWrite::WritesAhead(const Plan& plan) const {
  return std::ranges::any_of(plan, [this](const auto& one) {
    return !one.second.empty() && core_.HasLocalReads(one.second.front().key);
  });
}

bool ReadWrite::MayCommitUnderSafeTime(const Plan& plan) const {
  return spares_locks_ && staged_.empty() && !WritesAhead(plan);
}

Task<absl::StatusOr<bool>> ReadWrite::RenewSafeTimeFor(const Plan* plan) {
  if (!MayCommitUnderSafeTime(*plan)) co_return false;
  CO_ASSIGN_OR_RETURN(Timestamp now, core_.NowLatest());
  const runtime::Duration way = core_.world().network().round_trip() / 2;
  // A replica answers with the safe time that it has, and does not wait for a later one.
  for (Duty& duty : reads_.Duties(Ground::kSafeTime, now + way + kSafeTimeLeftMin)) {
    CO_RETURN_IF_ERROR(co_await RenewSafeTime(std::move(duty), now));
  }
  Spend(TimelineStep::Kind::kRead);
  CO_ASSIGN_OR_RETURN(now, core_.NowLatest());
  co_return reads_.HoldsThrough(Ground::kSafeTime) >= now + kSafeTimeLeftMin;
}

Task<absl::Status> ReadWrite::LockInPlaceOfSafeTime(const Plan* plan, MonotonicTime deadline) {
  core_.world().experiments().Probe("txn.promised_read_locked");
  spares_locks_ = false;
  const size_t first_step = timeline_ ? timeline_->steps().size() : 0;
  for (Duty& duty : reads_.Duties(Ground::kSafeTime, kForGood)) {
    CO_RETURN_IF_ERROR(co_await LockUnchanged(std::move(duty), {}, deadline));
  }
  if (timeline_) {
    const char* const why = !staged_.empty()     ? "the transaction is large"
                            : WritesAhead(*plan) ? "the transaction writes such a table"
                                                 : "the leader's promise ends too soon";
    timeline_->Explain(first_step, TimelineStep::Kind::kLock,
                       absl::StrCat("locks the rows of local reads, because ", why));
  }
  co_return absl::OkStatus();
}

// --- Proposed commits ---

Task<absl::Status> ReadWrite::AwaitWriter(Duty duty) {
  const absl::StatusOr<Outcome> outcome =
      co_await core_.Conclude(duty.writer, duty.group, "", {}, core_.Deadline());
  if (!outcome.ok() && !RefusalOf(outcome.status())) co_return outcome.status();
  if (!outcome.ok() || !outcome->committed) {
    co_return Refuse(Refusal::Kind::kAborted,
                     absl::StrCat("it has read rows of transaction ", ToText(duty.writer),
                                  ", which is not known to have committed"));
  }
  reads_.Done(duty);
  co_return absl::OkStatus();
}

Task<absl::Status> ReadWrite::AwaitWriters() {
  speculation_.follows_writers = false;
  absl::Status done;
  if (reads_.Count(Ground::kProposedCommit) > 0) {
    done = co_await Extend(Ground::kProposedCommit, kForGood, core_.Deadline());
    SpendOnLocks(TimelineStep::Kind::kLock);
  }
  if (!done.ok() && state_ == State::kOpen) co_return co_await FailRead(std::move(done));
  if (!done.ok()) co_return TransactionError(done);
  followed_.Clear();
  co_return done;
}

Task<absl::StatusOr<ReadResult>> ReadWrite::ReadAfterWriters(ReadQuery query) {
  CO_RETURN_IF_ERROR(CheckOpen());
  Spend(TimelineStep::Kind::kSession);
  core_.world().experiments().Probe("txn.block_awaits_followed");
  CO_RETURN_IF_ERROR(co_await AwaitWriters());
  co_return co_await Read(std::move(query));
}

void ReadWrite::AllowFollowing(const Lookup& lookup, LockedRead* read) const {
  read->may_follow = speculation_.follows_writers && lookup.mode >= LockMode::kExclusive;
  read->following.reads_clock = read->may_follow && draws_ != nullptr;
  read->following.forwarded = read->following.reads_clock && fixed_coordinator_.has_value();
  if (read->may_follow || lookup.shown == kAllColumns || lookup.mode != LockMode::kExclusive ||
      IsSpeculative() || !followed_.HasRoomFor(lookup.keys.size()) ||
      !core_.world().level().Allows(runtime::feature::kFollowingBlocks)) {
    return;
  }
  read->may_follow = true;
  read->following.shown = lookup.shown | kRowPresence;
}

// --- Lock, and check that no version is newer ---

Task<absl::Status> ReadWrite::LockUnchanged(Duty duty, std::vector<Lock> others,
                                            MonotonicTime deadline, std::optional<Key>* changed) {
  // A leader checks single keys when it grants their locks. A replica checks ranges afterwards.
  const bool at_leaders =
      std::ranges::all_of(duty.locks, [](const Lock& lock) { return IsPoint(lock.range); });
  Watch watch{.since = duty.since, .only = others.empty() ? nullptr : &duty.locks};
  others.insert(others.end(), duty.locks.begin(), duty.locks.end());
  const absl::Status locked =
      co_await LockAll(std::move(others), deadline, at_leaders ? &watch : nullptr);
  SpendOnLocks(TimelineStep::Kind::kLock);
  CO_RETURN_IF_ERROR(locked);
  if (changed != nullptr) {
    if (watch.changed) *changed = std::move(watch.changed);
    co_return absl::OkStatus();
  }
  if (watch.changed) co_return RefuseChange(&core_, duty, *watch.changed);
  if (!at_leaders) {
    CO_ASSIGN_OR_RETURN(const Timestamp locked_at, TimeUnderLocks());
    if (duty.through < locked_at) {
      CO_RETURN_IF_ERROR((co_await CheckAtReplicas(&core_, &duty, locked_at)).status());
    }
  }
  reads_.Settle(duty.ground);
  co_return absl::OkStatus();
}

absl::StatusOr<Timestamp> ReadWrite::TimeUnderLocks() const {
  // The leaders' timestamps cover all earlier writes, even if this node's clock is behind.
  ASSIGN_OR_RETURN(const Timestamp now, core_.NowLatest());
  return std::max(now, reads_.LockedAt());
}

}  // namespace txn
