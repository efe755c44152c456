#include "txn/gateway/unlocked_reads.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "runtime/cluster_level.h"
#include "runtime/experiments.h"
#include "runtime/status_macros.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/gateway_core.h"
#include "txn/gateway/snapshot_reads.h"

namespace txn {
namespace {

// The more keys a statement reads, the more likely it is that one of them changes.
constexpr size_t kUnlockedKeysMax = 64;
// The safe time of an idle shard's followers lags by up to a second.
constexpr runtime::Duration kUnlockedStalenessMax = std::chrono::seconds(3);
constexpr runtime::Duration kContendedFor = std::chrono::seconds(10);

}  // namespace

// FNV-1a, because a simulation must give the same slots in every build.
size_t ContendedKeys::SlotOf(const Key& key) {
  uint64_t hash = 0xcbf29ce484222325;
  for (const char byte : key) hash = (hash ^ static_cast<uint8_t>(byte)) * 0x100000001b3;
  return hash % kSlots;
}

void ContendedKeys::Add(const Key& key, runtime::MonotonicTime now) {
  until_[SlotOf(key)] = now + kContendedFor;
}

bool ContendedKeys::Contains(const Key& key, runtime::MonotonicTime now) const {
  return now < until_[SlotOf(key)];
}

// A leader of release 0.1.0 would commit without the check.
void UnlockedReads::Allow() {
  allowed_ = core_.world().level().Allows(runtime::feature::kReadAhead);
}

bool UnlockedReads::Wants(const std::vector<Key>& keys) {
  if (!allowed_) return false;
  const runtime::NodeId self = core_.world().node();
  const runtime::MonotonicTime now = GatewayCore::Now();
  bool saves_a_trip = !empty();
  allowed_ = locks_.size() + keys.size() <= kUnlockedKeysMax;
  for (size_t i = 0; allowed_ && i < keys.size(); ++i) {
    const std::optional<ShardLocation> shard = core_.map().Find(keys[i]);
    allowed_ = shard && shard->nodes.size() > 1 && std::ranges::count(shard->nodes, self) > 0 &&
               !core_.contended_keys().Contains(keys[i], now);
    saves_a_trip = saves_a_trip || (shard && !core_.caller().LeadsHere(shard->group));
  }
  allowed_ = allowed_ && saves_a_trip;
  return allowed_;
}

runtime::Task<absl::StatusOr<Values>> UnlockedReads::Read(std::vector<Key> keys, LockMode mode,
                                                          const WriteBuffer* writes) {
  core_.world().experiments().Probe("txn.read_ahead");
  std::map<storage::GroupId, std::vector<size_t>> positions;
  for (size_t i = 0; i < keys.size(); ++i) {
    const std::optional<ShardLocation> shard = core_.map().Find(keys[i]);
    positions[shard ? shard->group : storage::GroupId()].push_back(i);
  }
  Values values(keys.size());
  std::vector<runtime::Task<absl::Status>> reads;
  reads.reserve(positions.size());
  for (auto& [group, its] : positions) {
    reads.push_back(ReadInShard(&keys, std::move(its), writes, &values));
  }
  CO_RETURN_IF_ERROR(co_await AllOrFirstError(std::move(reads)));
  for (Key& key : keys) locks_.push_back({PointRange(std::move(key)), mode});
  co_return values;
}

// Each shard is read at its own safe time, so that no read waits.
runtime::Task<absl::Status> UnlockedReads::ReadInShard(const std::vector<Key>* keys,
                                                       std::vector<size_t> positions,
                                                       const WriteBuffer* writes, Values* values) {
  std::vector<Key> its;
  its.reserve(positions.size());
  for (const size_t i : positions) its.push_back((*keys)[i]);
  SnapshotReads snapshot(&core_, ReadBound::Bounded(kUnlockedStalenessMax), writes);
  CO_ASSIGN_OR_RETURN(Values found, co_await snapshot.Get(std::move(its)));
  for (size_t i = 0; i < positions.size(); ++i) (*values)[positions[i]] = std::move(found[i]);
  if (const std::optional<runtime::Timestamp> at = snapshot.timestamp()) {
    since_ = std::min(since_, *at);
    through_ = std::max(through_, *at);
  }
  co_return absl::OkStatus();
}

void UnlockedReads::Failed() {
  for (const Lock& lock : locks_) {
    // Many statements share a referenced row, and it is seldom the one that has changed.
    if (lock.mode == LockMode::kExistence) continue;
    core_.contended_keys().Add(lock.range.start, GatewayCore::Now());
  }
}

}  // namespace txn
