#include "sql/engine/frame/shared/forwarder.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "runtime/base/random.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/executor.h"
#include "sql/engine/frame/features.h"
#include "txn/calls/shard_map.h"

namespace sql {

using runtime::NodeId;

namespace {

constexpr int kMissesTolerated = 1;
constexpr size_t kMissedKindsMax = 1000;
constexpr runtime::Duration kPauseAfterMisses = std::chrono::seconds(10);
constexpr runtime::Duration kPauseAfterSilence = std::chrono::seconds(5);

}  // namespace

void Forwarder::Open(uint32_t loop) {
  loop_ = loop;
  last_ticket_ = world_.random().Next() >> 1;  // News for an earlier process must find no listener.
}

void Forwarder::SetRegions(RegionsOfNodes regions) {
  regions_ = std::move(regions);
  neighbours_.clear();
  std::set<NodeId> distant;
  for (const auto& [node, region] : regions_) {
    if (region != RegionOf(self())) {
      distant.insert(node);
    } else if (node != self()) {
      neighbours_.push_back(node);
    }
  }
  gateway_.SetDistant(std::move(distant));
}

bool Forwarder::active() const {
  return regions_.size() > neighbours_.size() + 1 &&
         world_.level().Allows(runtime::feature::kForwarding);
}

absl::string_view Forwarder::RegionOf(NodeId node) const {
  const auto found = regions_.find(node);
  return found != regions_.end() ? absl::string_view(found->second) : absl::string_view();
}

std::optional<Forwarder::Leader> Forwarder::LeaderOf(const storage::Key& key) const {
  const std::optional<txn::ShardLocation> shard = gateway_.map().Find(key);
  if (!shard) return std::nullopt;
  if (const std::optional<NodeId> node = gateway_.KnownLeader(shard->group))
    return Leader{shard->group, *node};
  // If all replicas are in one region, any of them is near the leader.
  const absl::string_view region = shard->nodes.empty() ? "" : RegionOf(shard->nodes.front());
  const auto is_there = [&](NodeId node) { return RegionOf(node) == region; };
  if (region.empty() || !std::ranges::all_of(shard->nodes, is_there)) return std::nullopt;
  return Leader{shard->group, shard->nodes.front()};
}

void Forwarder::NoteResult(int64_t fingerprint, bool missed) {
  if (!missed) {
    misses_.erase(fingerprint);
    return;
  }
  if (misses_.size() == kMissedKindsMax) misses_.clear();
  Misses& misses = misses_[fingerprint];
  misses = {misses.in_a_row + 1, runtime::Now()};
}

bool Forwarder::KeepsHome(int64_t fingerprint) const {
  const auto found = misses_.find(fingerprint);
  return found != misses_.end() && found->second.in_a_row > kMissesTolerated &&
         runtime::Now() < found->second.last + kPauseAfterMisses;
}

void Forwarder::NoteSilence(NodeId node) { silent_at_[node] = runtime::Now(); }

bool Forwarder::Avoids(NodeId node) const {
  const auto found = silent_at_.find(node);
  return found != silent_at_.end() && runtime::Now() < found->second + kPauseAfterSilence;
}

uint64_t Forwarder::Expect(std::function<void(absl::string_view)> listener) {
  listeners_.emplace(++last_ticket_, std::move(listener));
  return last_ticket_;
}

bool Forwarder::Hear(uint64_t ticket, absl::string_view news) {
  const auto listener = listeners_.find(ticket);
  if (listener == listeners_.end()) return false;
  listener->second(news);
  return true;
}

}  // namespace sql
