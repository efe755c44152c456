#include "txn/gateway/shortcuts/read_ahead.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "txn/features.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/read_write/locker.h"
#include "txn/gateway/snapshots/snapshot_reads.h"

namespace txn {

using runtime::Task;
using runtime::Timestamp;
using storage::GroupId;

namespace {

// The more keys a statement reads ahead, the more likely it is that one of them changes.
constexpr runtime::Threshold kKeysAheadMax{64, 2};
// The safe time of an idle shard's followers lags by up to a second.
constexpr runtime::Duration kAheadStalenessMax = std::chrono::seconds(3);

}  // namespace

// --- Whether to read ahead ---

void ReadAhead::Speculate(const Speculation& speculation) {
  // A leader of release 0.1.0 would commit without the check.
  active_ = on_ && speculation.reads_ahead && state_.Allows(runtime::feature::kReadAhead);
  if (speculation.draws != nullptr) draws_ = speculation.draws;
}

bool ReadAhead::HasNearReplica(const ShardLocation& shard) const {
  if (std::ranges::count(shard.nodes, state_.core.world().node()) > 0) return true;
  const auto is_distant = [this](runtime::NodeId node) {
    return state_.core.replicas().IsDistant(node);
  };
  return state_.core.HasDistantLeader(shard.group) && !std::ranges::all_of(shard.nodes, is_distant);
}

bool ReadAhead::SavesATrip(const std::vector<Key>& keys, bool fetches) const {
  const size_t earlier = state_.reads.Count(Ground::kNone);
  if (earlier + keys.size() > kKeysAheadMax) return false;
  const MonotonicTime now = GatewayCore::Now();
  bool saves_a_trip = earlier > 0;
  for (const Key& key : keys) {
    const std::optional<ShardLocation> shard = state_.core.map().Find(key);
    if (!shard || shard->nodes.size() <= 1) return false;
    const bool is_near = !fetches || HasNearReplica(*shard);
    if (!is_near || state_.core.contended_keys().Contains(key, now)) return false;
    saves_a_trip = saves_a_trip || !state_.core.caller().LeadsHere(shard->group);
  }
  return saves_a_trip;
}

bool ReadAhead::Accepts(ReadQuery* query) {
  if (!active_ || !query->is_plain_get()) return false;
  // Older values may be wrong although no newer version is left to show it.
  if (query->earlier &&
      (!state_.writes.buffer().empty() ||
       query->earlier->at + kAheadStalenessMax <= state_.core.NowLatest().value_or(kForGood))) {
    query->earlier.reset();
  }
  active_ = SavesATrip(query->keys, /*fetches=*/!query->earlier);
  return active_;
}

// --- The read ---

void ReadAhead::Record(Key key, const ReadQuery& query, Timestamp at) {
  const ColumnMask columns = state_.ColumnsToLock(*query.lock, query.columns);
  state_.reads.AddUnlocked(Ground::kNone, {PointRange(std::move(key)), *query.lock, columns}, at);
}

Task<absl::StatusOr<ReadResult>> ReadAhead::Read(ReadQuery query) {
  CO_RETURN_IF_ERROR(state_.CheckOpen());
  state_.times.Spend(TimelineStep::Kind::kSession);
  state_.Probe("txn.read_ahead");
  if (query.earlier) {
    for (Key& key : query.keys) Record(std::move(key), query, query.earlier->at);
    co_return ReadResult{.values = std::move(query.earlier->values)};
  }
  Values values(query.keys.size());
  std::map<GroupId, std::vector<size_t>> positions;
  for (size_t i = 0; i < query.keys.size(); ++i) {
    const std::optional<ShardLocation> shard = state_.core.map().Find(query.keys[i]);
    positions[shard ? shard->group : GroupId()].push_back(i);
  }
  std::vector<Task<absl::Status>> tasks;
  tasks.reserve(positions.size());
  for (auto& [group, its] : positions) tasks.push_back(GetIn(std::move(its), &query, &values));
  absl::Status status = co_await AllOrFirstError(std::move(tasks));
  state_.times.Spend(TimelineStep::Kind::kRead);
  // The next attempt goes to the leaders, which do not need this replica's old versions.
  if (absl::IsOutOfRange(status)) status = absl::AbortedError(status.message());
  if (!status.ok()) co_return state_.Fail(status);
  // TX-DRAW: a plain read and an absent row promise no order with other holders of their locks.
  const auto exists = [](const std::optional<std::string>& value) { return value.has_value(); };
  if (draws_ != nullptr && !draws_at_lock_ && !query.lock_is_optional &&
      std::ranges::any_of(values, exists)) {
    draws_at_lock_ = draws_->load();
  }
  co_return ReadResult{.values = std::move(values)};
}

// Each shard is read at its own safe time, so that no read waits.
Task<absl::Status> ReadAhead::GetIn(std::vector<size_t> positions, const ReadQuery* query,
                                    Values* values) {
  std::vector<Key> keys;
  keys.reserve(positions.size());
  for (const size_t i : positions) keys.push_back(query->keys[i]);
  SnapshotReads snapshot(&state_.core, ReadBound::Bounded(kAheadStalenessMax),
                         &state_.writes.buffer());
  CO_ASSIGN_OR_RETURN(Values found, co_await snapshot.Get(keys));
  // There is no timestamp if all the rows are the transaction's own. Those need no check.
  const std::optional<Timestamp> at = snapshot.timestamp();
  for (size_t i = 0; i < positions.size(); ++i) {
    (*values)[positions[i]] = std::move(found[i]);
    if (at) Record(std::move(keys[i]), *query, *at);
  }
  co_return absl::OkStatus();
}

// --- The commit ---

bool ReadAhead::IsWithin(GroupId group) const {
  const auto is_in_group = [&](const Lock& lock) {
    const std::optional<ShardLocation> shard = state_.core.map().Find(lock.range.start);
    return shard && shard->group == group;
  };
  return std::ranges::all_of(state_.reads.Duties(Ground::kNone, kForGood), [&](const Duty& duty) {
    return std::ranges::all_of(duty.locks, is_in_group);
  });
}

void ReadAhead::BeforeCommit(CommitCall* call) const {
  for (const Duty& duty : state_.reads.Duties(Ground::kNone, kForGood)) {
    call->locks.insert(call->locks.end(), duty.locks.begin(), duty.locks.end());
    call->watched.insert(call->watched.end(), duty.locks.begin(), duty.locks.end());
    call->unchanged_since = duty.since;
  }
}

void ReadAhead::AfterAbort() const {
  for (const Duty& duty : state_.reads.Duties(Ground::kNone, kForGood)) {
    for (const Lock& lock : duty.locks) {
      // Many statements share a referenced row, and it is seldom the one that has changed.
      if (lock.mode == LockMode::kExistence) continue;
      state_.core.contended_keys().Add(lock.range.start, GatewayCore::Now());
    }
  }
}

}  // namespace txn
