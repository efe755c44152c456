#include "txn/leader/replica_reads.h"

#include <algorithm>
#include <utility>

#include "paxos/errors.h"
#include "paxos/group.h"
#include "paxos/host.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/when.h"
#include "runtime/world/experiments.h"
#include "runtime/world/world.h"
#include "truetime/truetime.h"
#include "txn/leader/local_reads.h"
#include "txn/leader/shard_context.h"
#include "txn/shard/refusal.h"
#include "txn/shard/shard_machine.h"

namespace txn {

using runtime::Duration;
using runtime::MonotonicTime;
using runtime::Task;
using runtime::Timestamp;
using storage::GroupId;

namespace {

constexpr runtime::Threshold kReadEachReplyBytes{ReplicaReads::kReadEachBytes, 100};

using runtime::Now;

// How often a waiting read rechecks the safe time if the replica signals no change.
constexpr Duration kLook = std::chrono::milliseconds(5);
// After this wait for a large commit, a read is refused so that its gateway extends the deadline.
constexpr Duration kInstallWait = std::chrono::milliseconds(200);
// A simulated clock stands still while reads hit the cache, so a client that polls would stop it.
constexpr int kHitsAtOneTimeMax = 64;

// Returns the lowest safe time of the ranges.
Timestamp SafeTime(const GroupPtr& group, const std::vector<KeyRange>& ranges,
                   Timestamp paxos_safe) {
  Timestamp safe = paxos_safe;
  for (const KeyRange& range : ranges) {
    safe = std::min(safe, MachineOf(group).SafeTime(range, paxos_safe));
  }
  return safe;
}

// Returns the ranges' last commit timestamp (LastTS), or nullopt if a write is prepared there.
std::optional<Timestamp> LastCommit(const GroupPtr& group, const std::vector<KeyRange>& ranges) {
  Timestamp last = Timestamp::Min();
  for (const KeyRange& range : ranges) {
    const std::optional<Timestamp> one = MachineOf(group).LastCommit(range);
    if (!one) return std::nullopt;
    last = std::max(last, *one);
  }
  return last;
}

// Whether `at` could be another node's Now().latest. The leader does not make later timestamps
// safe, because every commit would have to wait for them.
bool MayBeNow(const truetime::Interval& now, Timestamp at) {
  return at <= now.latest + (now.latest - now.earliest);
}

// Whether this leader is installing a large commit in the ranges, and can go on with it.
bool IsInstalling(const GroupPtr& group, const std::vector<KeyRange>& ranges) {
  const auto installs = [&group](const KeyRange& range) {
    return MachineOf(group).prepared().IsInstalling(range);
  };
  return std::ranges::any_of(ranges, installs) && group->leading() &&
         group->CheckSpace(storage::Room::kDeletions).ok();
}

}  // namespace

std::optional<LogEnd> PinLogEnd(paxos::Group* group, Timestamp at) {
  const paxos::Moment moment = group->Now();
  const std::optional<paxos::Ballot> ballot = group->leading(moment);
  if (!ballot || !MayBeNow(moment.now, at) || !group->Pin(at).ok()) return std::nullopt;
  const paxos::LogWindow& window = group->replica().window();
  const paxos::AcceptedEntry* const last = window.Find(window.last());
  // An entry of an earlier ballot may lie beyond this leader's log.
  if (last != nullptr && last->ballot != *ballot) return std::nullopt;
  return LogEnd{.last_entry = last != nullptr ? last->entry.timestamp : window.base_timestamp(),
                .safe_time = group->replica().LeaderSafeTime(window.last())};
}

bool ReplicaReads::Has(GroupId group) const {
  const GroupPtr here = host_ == nullptr ? nullptr : host_->FindGroup(group);
  return here != nullptr && !here->witness();
}

bool ReplicaReads::Leads(GroupId group) const {
  const GroupPtr here = host_ == nullptr ? nullptr : host_->FindGroup(group);
  return here != nullptr && here->leading().has_value();
}

Task<absl::StatusOr<ReplicaRows>> ReplicaReads::Read(ReplicaRead read) {
  const GroupPtr group = host_ == nullptr ? nullptr : host_->FindGroup(read.group);
  if (group == nullptr) co_return ToStatus(Translate(paxos::NoSuchGroup(read.group)));
  // PX-WITNESS: only a gateway with a stale map asks a witness.
  if (group->witness()) {
    co_return ToStatus(Translate(paxos::NotLeader(read.group, group->leader_node())));
  }
  group->KeepUp();
  absl::StatusOr<ReplicaRows> rows = co_await ReadIn(group, std::move(read));
  const runtime::NodeId leader = group->leader_node().value_or(runtime::NodeId());
  if (rows.ok()) {
    rows->leader = leader;
    co_return rows;
  }
  Refusal refusal = Translate(rows.status());
  if (refusal.kind == Refusal::Kind::kNotSafeYet) refusal.leader = leader;
  co_return ToStatus(refusal);
}

Task<std::vector<absl::StatusOr<ReplicaRows>>> ReplicaReads::ReadEach(
    std::vector<ReplicaRead> reads) {
  size_t bytes = 0;
  std::vector<Task<absl::StatusOr<ReplicaRows>>> tasks;
  tasks.reserve(reads.size());
  for (ReplicaRead& read : reads) tasks.push_back(ReadWithin(std::move(read), &bytes));
  co_return co_await runtime::WhenAll(std::move(tasks));
}

Task<absl::StatusOr<ReplicaRows>> ReplicaReads::ReadWithin(ReplicaRead read, size_t* bytes) {
  if (!read.wanted.versions || read.wanted.versions->ranges.empty()) {
    co_return Refuse(Refusal::Kind::kInvalid, "only versions are read from several shards at once");
  }
  CO_ASSIGN_OR_RETURN(ReplicaRows rows, co_await Read(read));
  storage::VersionPage& page = rows.found.history;
  const size_t own = page.bytes();
  if (own > 0 && *bytes > kReadEachReplyBytes) {
    page = {.rest = std::move(read.wanted.versions)};
    co_return rows;
  }
  *bytes += own;
  if (own > kReadEachReplyBytes)
    co_return Refuse(Refusal::Kind::kNotNow, "the page must travel alone");
  co_return rows;
}

UnderWay ReplicaReads::UnderWayIn(const GroupPtr& group,
                                  const std::vector<KeyRange>& ranges) const {
  UnderWay most = UnderWay::kNothing;
  for (const KeyRange& range : ranges) most = std::max(most, under_way_(group->id(), range));
  return most;
}

Timestamp ReplicaReads::AppliedThrough(const GroupPtr& group, const std::vector<KeyRange>& ranges,
                                       Timestamp at) const {
  const Timestamp before = group->PaxosSafeTime();
  // The leader makes `at` safe by promising to assign only later timestamps.
  if (before >= at || !group->leading() || !MayBeNow(truetime_.Now(), at) || !group->Pin(at).ok()) {
    return before;
  }
  const bool untouched = UnderWayIn(group, ranges) == UnderWay::kNothing;
  const Timestamp pinned = group->PaxosSafeTime();
  if (pinned >= at || !untouched || !group->current()) return pinned;
  world_.experiments().Probe("txn.read_passed_open_slots");
  return at;
}

Task<void> ReplicaReads::WaitUntilSafe(GroupPtr group, std::vector<KeyRange> ranges, Timestamp at,
                                       Duration wait_max) const {
  const MonotonicTime begin = Now();
  const MonotonicTime end = begin + wait_max;
  while (Now() < end && !group->ended()) {
    if (Now() - begin > kInstallWait && IsInstalling(group, ranges)) co_return;
    group->KeepUp();
    if (!(co_await group->WaitForChange(std::min(end, Now() + kLook))).ok()) co_return;
    if (SafeTime(group, ranges, AppliedThrough(group, ranges, at)) >= at) co_return;
  }
}

absl::StatusOr<Timestamp> ReplicaReads::ChooseNewest(const GroupPtr& group,
                                                     const std::vector<KeyRange>& ranges) {
  // A commit in progress may have a lower timestamp than one that is already acknowledged. The read
  // must be ordered after both, so it cannot use the last applied commit's timestamp.
  const bool under_way = UnderWayIn(group, ranges) == UnderWay::kCommit;
  const std::optional<Timestamp> last = LastCommit(group, ranges);
  if (last && !under_way) return *last;
  const Timestamp latest = truetime_.Now().latest;
  if (const absl::Status safe = truetime_.CheckSafe(); !safe.ok()) {
    return Refuse(Refusal::Kind::kNotNow, safe.message());
  }
  return latest;
}

bool ReplicaReads::ReadFromCache(const GroupPtr& group, const RowsWanted& wanted, Timestamp at,
                                 RowsFound* found) {
  if (wanted.empty()) return false;
  const MonotonicTime now = Now();
  cached_then_ = std::exchange(cached_at_, now) == now ? cached_then_ + 1 : 1;
  return cached_then_ <= kHitsAtOneTimeMax && ReadCached(&MachineOf(group), wanted, at, found);
}

std::optional<ReplicaRows> ReplicaReads::TryRead(const ReplicaRead& read) {
  const GroupPtr group = host_ == nullptr ? nullptr : host_->FindGroup(read.group);
  if (group == nullptr || group->witness() || !group->current() || read.wanted.may_take_long()) {
    return std::nullopt;
  }
  group->KeepUp();
  const std::vector<KeyRange> ranges = read.wanted.ranges();
  ReplicaRows rows{.timestamp = read.timestamp};
  if (read.at == ReplicaRead::At::kNewest) {
    // These are the conditions of Group::ReadBarrier(). No wait follows the check of the lease.
    if (!group->leading() || group->applied() < group->replica().chosen_through()) {
      return std::nullopt;
    }
    const absl::StatusOr<Timestamp> newest = ChooseNewest(group, ranges);
    if (!newest.ok()) return std::nullopt;
    rows.timestamp = *newest;
  }
  const Timestamp at = rows.timestamp;
  if (at > group->applied_state().timestamp) group->Wake();
  rows.safe_time = SafeTime(group, ranges, AppliedThrough(group, ranges, at));
  if (read.at == ReplicaRead::At::kAtLeast) {
    rows.timestamp = std::max(at, NotAhead(group, truetime_.Now().latest, rows.safe_time));
  }
  if (rows.safe_time < at || !ReadFromCache(group, read.wanted, rows.timestamp, &rows.found)) {
    return std::nullopt;
  }
  MachineOf(group).load().Count(ranges, read.client);
  rows.leader = group->leader_node().value_or(runtime::NodeId());
  world_.experiments().Probe("txn.at_once");
  return rows;
}

Task<absl::StatusOr<ReplicaRows>> ReplicaReads::ReadIn(GroupPtr group, ReplicaRead read) {
  CO_RETURN_IF_ERROR(group->CheckOnlyCopy());
  const std::vector<KeyRange> ranges = read.wanted.ranges();
  // A split would not relieve a shard of the polls of a change stream.
  if (!read.wanted.versions) MachineOf(group).load().Count(ranges, read.client);
  Timestamp at = read.timestamp;
  std::optional<paxos::Ballot> ballot;
  if (read.at == ReplicaRead::At::kNewest) {
    CO_ASSIGN_OR_RETURN(ballot, co_await group->ReadBarrier());
    CO_ASSIGN_OR_RETURN(at, ChooseNewest(group, ranges));
  }
  // PX-REST: a read above the last entry needs the leader's promises.
  if (at > group->applied_state().timestamp) group->Wake();
  world_.experiments().Probe("txn.wait.safe_time");
  if (MachineOf(group).prepared().offers_keys()) {
    world_.experiments().Probe("txn.snapshot_meets_merge_offer");
  }
  Timestamp applied = AppliedThrough(group, ranges, at);
  if (SafeTime(group, ranges, applied) < at) {
    co_await WaitUntilSafe(group, ranges, at, read.wait_max);
    applied = AppliedThrough(group, ranges, at);
  }
  if (read.tells_followers && applied >= at && group->leading())
    group->PromiseToAll(at).IgnoreError();
  const Timestamp safe = SafeTime(group, ranges, applied);
  if (read.at == ReplicaRead::At::kAtLeast) {
    at = std::max(at, NotAhead(group, truetime_.Now().latest, safe));
  }
  if (safe < at && IsInstalling(group, ranges)) {
    co_return ToStatus({.kind = Refusal::Kind::kNotSafeYet,
                        .why = "a large transaction is writing these rows",
                        .installing = true});
  }
  const std::optional<storage::VersionQuery>& query = read.wanted.versions;
  RowsFound found;
  const bool answered = safe >= at && (query ? MachineOf(group).IsUnchanged(ranges, query->after)
                                             : ReadFromCache(group, read.wanted, at, &found));
  if (!answered) {
    CO_ASSIGN_OR_RETURN(ShardRead rows, MachineOf(group).NewRead(ranges, at, applied));
    if (query) {
      const KeyJournal& journal = MachineOf(group).journal();
      if (journal.NeedsStore(query->after)) world_.experiments().Probe("txn.stored_journal_read");
      rows.UseJournal(journal.ReaderAfter(query->after));
    }
    CO_ASSIGN_OR_RETURN(found, co_await ReadRows(&world_.blocking(), &MachineOf(group),
                                                 std::move(rows), std::move(read.wanted)));
  }
  // PX-STALL: the rows are certain to be the newest only if the lease still holds after the read.
  if (ballot) CO_RETURN_IF_ERROR(group->CheckLease(*ballot));
  co_return ReplicaRows{.timestamp = at, .found = std::move(found), .safe_time = safe};
}

}  // namespace txn
