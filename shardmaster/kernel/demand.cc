#include "shardmaster/kernel/demand.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/container/flat_hash_map.h"

namespace shardmaster {

namespace {

// A shard is in use from this many transactions a minute. That is well below kEvidenceMin, so a
// leader that has followed its clients does not count as idle.
constexpr double kUsedMinuteMin = 5;
// A shard is also in use from this many requests a second at its leader. That covers long
// transactions, and clients whose node sends no report.
constexpr double kUsedRequestsMin = 10;
// The worth of a leader in a client's region or zone, relative to one at its node.
constexpr double kZoneWorth = 0.25;
// A shard joins a team if this share of its transactions use other shards too.
constexpr double kSharedShare = 0.2;
// It is then tied to the partners with at least this share of the commits of its closest partner.
constexpr double kPartnerShare = 0.25;

}  // namespace

Demand::Demand(const Picture* picture) : picture_(*picture), used_(picture->shards.size()) {
  absl::flat_hash_map<uint64_t, size_t> indexes;
  if (std::ranges::any_of(picture_.nodes, [](const auto& one) { return !one.load.uses.empty(); })) {
    for (size_t i = 0; i < used_.size(); ++i) indexes.emplace(picture_.shards[i].group.value(), i);
  }
  for (const Picture::Node& node : picture_.nodes) {
    if (node.standing == Picture::Standing::kAlive && !node.load.counted) complete_ = false;
    for (const Use& use : node.load.uses) {
      const auto shard = indexes.find(use.group.value());
      if (shard != indexes.end()) used_[shard->second].clients.push_back({&node, &use});
    }
    for (const NodeLoad::Pair& pair : node.load.pairs) {
      const auto first = indexes.find(pair.first.value());
      const auto second = indexes.find(pair.second.value());
      if (first == indexes.end() || second == indexes.end()) continue;
      used_[first->second].partners[second->second] += pair.minute;
      used_[second->second].partners[first->second] += pair.minute;
    }
  }
}

template <typename Weight>
Demand::Use Demand::Sum(size_t shard, Weight weight) const {
  Use sum{.group = picture_.shards[shard].group};
  for (const Client& client : used_[shard].clients) {
    const double share = weight(*client.node);
    sum.recent += share * client.use->recent;
    sum.minute += share * client.use->minute;
    if (share > 0) sum.seconds = std::max(sum.seconds, client.use->seconds);
  }
  return sum;
}

Demand::Use Demand::Total(size_t shard) const {
  return Sum(shard, [](const Picture::Node&) { return 1.0; });
}

Demand::Use Demand::From(size_t shard, runtime::NodeId node) const {
  return Sum(shard, [node](const Picture::Node& one) { return one.node == node ? 1.0 : 0.0; });
}

Demand::Use Demand::Near(size_t shard, runtime::NodeId node, const std::string& region,
                         const std::string& zone) const {
  return Sum(shard, [&](const Picture::Node& one) {
    if (one.node == node) return 1.0;
    return one.region == region && (one.zone == zone || !region.empty()) ? kZoneWorth : 0.0;
  });
}

bool Demand::InUse(size_t shard) const {
  return picture_.shards[shard].load.requests >= kUsedRequestsMin ||
         Total(shard).minute >= kUsedMinuteMin;
}

bool Demand::IsMainClient(size_t shard, runtime::NodeId node) const {
  if (used_[shard].clients.empty()) return false;
  const double total = Total(shard).minute;
  return total >= kUsedMinuteMin && 2 * From(shard, node).minute > total;
}

double Demand::Shared(size_t shard) const {
  double shared = 0;
  for (const auto& [partner, commits] : used_[shard].partners) shared += commits;
  return shared;
}

double Demand::Shared(size_t shard, size_t partner) const {
  const auto found = used_[shard].partners.find(partner);
  return found == used_[shard].partners.end() ? 0 : found->second;
}

std::vector<std::vector<size_t>> Demand::FindTeams() const {
  // Union-find, with path halving.
  std::vector<size_t> parents(used_.size());
  std::iota(parents.begin(), parents.end(), 0);
  const auto root = [&parents](size_t shard) {
    while (parents[shard] != shard) shard = parents[shard] = parents[parents[shard]];
    return shard;
  };
  for (size_t shard = 0; shard < used_.size(); ++shard) {
    if (used_[shard].partners.empty()) continue;
    if (Shared(shard) < std::max(kEvidenceMin, kSharedShare * Total(shard).minute)) continue;
    double closest = 0;
    for (const auto& [partner, commits] : used_[shard].partners) {
      closest = std::max(closest, commits);
    }
    for (const auto& [partner, commits] : used_[shard].partners) {
      if (commits < kPartnerShare * closest) continue;
      const size_t joined = root(partner);
      parents[joined] = root(shard);
    }
  }
  std::map<size_t, std::vector<size_t>> by_root;
  for (size_t shard = 0; shard < used_.size(); ++shard) {
    if (!used_[shard].partners.empty()) by_root[root(shard)].push_back(shard);
  }
  std::vector<std::vector<size_t>> teams;
  for (auto& [first, team] : by_root) {
    if (team.size() > 1) teams.push_back(std::move(team));
  }
  return teams;
}

}  // namespace shardmaster
