#include "shardmaster/kernel/ledger.h"

#include <algorithm>

namespace shardmaster {

using runtime::NodeId;

Ledger::Ledger(const Picture* picture) : picture_(*picture), demand_(picture) {
  AddNodes();
  wants_.push_back(MakeWants(picture_.rules));
  for (const Picture::Place& place : picture_.places) wants_.push_back(MakeWants(place.rules));
  AddShards();
  AddLeaders();
  for (size_t i = 0; i < nodes_.size(); ++i) {
    const Node& node = nodes_[i];
    if (node.takes()) {
      ++taking_;
      lightest_[node.zone].emplace(node.replicas, i);
    }
    mean_replicas_ += node.replicas;
    mean_leads_ += node.leads;
  }
  mean_replicas_ /= static_cast<double>(std::max<size_t>(taking_, 1));
  mean_leads_ /= static_cast<double>(std::max<size_t>(taking_, 1));
}

void Ledger::AddNodes() {
  for (const Picture::Node& node : picture_.nodes) zones_.push_back(node.zone);
  zones_.emplace_back();  // The zone of unknown nodes.
  std::sort(zones_.begin(), zones_.end());
  zones_.erase(std::unique(zones_.begin(), zones_.end()), zones_.end());
  lightest_.resize(zones_.size());
  for (const Picture::Node& node : picture_.nodes) {
    const auto zone = std::lower_bound(zones_.begin(), zones_.end(), node.zone);
    nodes_.push_back({.id = node.node,
                      .zone = static_cast<size_t>(zone - zones_.begin()),
                      .standing = node.standing,
                      .drained = node.drained,
                      .can_lead = node.can_lead,
                      .cpu = node.load.cpu,
                      .spare = node.load.spare,
                      .strain = node.load.strain});
  }
  // A member's node counts as dead if the picture has no record of it.
  std::vector<NodeId> members;
  for (const Shard& shard : picture_.shards) {
    if (shard.configuration.FindNode(shard.leader) == nullptr) members.push_back(shard.leader);
    for (const paxos::Member& member : shard.configuration.members()) {
      if (members.empty() || members.back() != member.node) members.push_back(member.node);
    }
  }
  std::sort(nodes_.begin(), nodes_.end(), [](const Node& a, const Node& b) { return a.id < b.id; });
  std::sort(members.begin(), members.end());
  members.erase(std::unique(members.begin(), members.end()), members.end());
  std::vector<Node> unknown;
  for (const NodeId id : members) {
    if (FindNode(id) == nullptr)
      unknown.push_back({.id = id, .standing = Picture::Standing::kGone});
  }
  nodes_.insert(nodes_.end(), unknown.begin(), unknown.end());
  std::sort(nodes_.begin(), nodes_.end(), [](const Node& a, const Node& b) { return a.id < b.id; });
}

void Ledger::AddShards() {
  const std::vector<Picture::Place>& places = picture_.places;
  size_t place = 0;
  for (const Shard& shard : picture_.shards) {
    first_seat_.push_back(seats_.size());
    const double weight = ReplicaWeight(shard.load);
    for (const paxos::Member& member : shard.configuration.members()) {
      seats_.push_back({&member, IndexOf(member.node)});
      nodes_[seats_.back().node].replicas += weight;
      copies_ += member.voter ? 0 : 1;
    }
    while (place < places.size() && !places[place].range.end.empty() &&
           places[place].range.end <= shard.range.start) {
      ++place;
    }
    // A shard that crosses the boundary of a Place keeps the default rules until it is split.
    const bool inside = place < places.size() && places[place].range.Contains(shard.range);
    wants_of_.push_back(inside ? place + 1 : 0);
  }
  first_seat_.push_back(seats_.size());
  busy_.resize(picture_.shards.size());
  spares_.resize(picture_.shards.size());
}

void Ledger::AddLeaders() {
  std::vector<double> requests(nodes_.size());
  for (const Shard& shard : picture_.shards) {
    leaders_.push_back(IndexOf(shard.leader));
    ++nodes_[leaders_.back()].leads;
    requests[leaders_.back()] += shard.load.requests;
  }
  for (size_t i = 0; i < leaders_.size(); ++i) {
    const double share = shard(i).load.requests / std::max(requests[leaders_[i]], 1.0);
    lead_costs_.push_back(share * nodes_[leaders_[i]].cpu);
  }
}

Ledger::Wants Ledger::MakeWants(const Rules& rules) const {
  Wants wants{.rules = &rules, .replicas = 1, .zones = std::vector<bool>(zones_.size())};
  for (size_t zone = 0; zone < zones_.size(); ++zone) {
    const auto named = std::find(rules.zones.begin(), rules.zones.end(), zones_[zone]);
    wants.zones[zone] = rules.zones.empty() || named != rules.zones.end();
    if (!rules.leader_zone.empty() && zones_[zone] == rules.leader_zone) wants.leader_zone = zone;
  }
  // Dead nodes count too, so that a failure does not lower the target replica count.
  const auto can_have = [&wants](const Node& node) {
    return !node.drained && wants.zones[node.zone];
  };
  const auto nodes = static_cast<size_t>(std::count_if(nodes_.begin(), nodes_.end(), can_have));
  const size_t most = std::max<size_t>(std::min(rules.replicas, nodes), 1);
  wants.replicas = most % 2 == 1 ? most : most - 1;
  return wants;
}

size_t Ledger::IndexOf(NodeId id) const {
  const auto found = std::lower_bound(nodes_.begin(), nodes_.end(), id,
                                      [](const Node& node, NodeId key) { return node.id < key; });
  return static_cast<size_t>(found - nodes_.begin());
}

const Ledger::Node* Ledger::FindNode(NodeId id) const {
  const size_t index = IndexOf(id);
  return index < nodes_.size() && nodes_[index].id == id ? &nodes_[index] : nullptr;
}

bool Ledger::Leaving(size_t shard, const Seat& seat) const {
  const Node& at = nodes_[seat.node];
  return at.gone() || at.drained || !wants(shard).zones[at.zone];
}

size_t Ledger::CountInZone(size_t shard, size_t zone) const {
  const absl::Span<const Seat> all = seats(shard);
  return static_cast<size_t>(std::count_if(all.begin(), all.end(), [&](const Seat& seat) {
    return nodes_[seat.node].zone == zone && !Leaving(shard, seat);
  }));
}

std::optional<size_t> Ledger::LightestIn(size_t zone, absl::Span<const Seat> without) const {
  for (const std::pair<double, size_t>& node : lightest_[zone]) {
    const bool has = std::any_of(without.begin(), without.end(),
                                 [&node](const Seat& seat) { return seat.node == node.second; });
    if (!has) return node.second;
  }
  return std::nullopt;
}

void Ledger::Weigh(size_t node, double change) {
  Node& at = nodes_[node];
  if (at.takes()) lightest_[at.zone].erase({at.replicas, node});
  at.replicas += change;
  if (at.takes()) lightest_[at.zone].emplace(at.replicas, node);
}

void Ledger::AddReplica(size_t node, double weight) {
  ++copies_;
  Weigh(node, weight);
}

void Ledger::SetSpare(size_t shard, const Seat* seat) {
  spares_[shard] = seat;
  RemoveReplica(seat->node, ReplicaWeight(picture_.shards[shard].load));
}

void Ledger::MoveLead(size_t shard, size_t to) {
  ++leads_moved_;
  const auto shift = [cost = LeadCost(shard)](Node* node, double sign) {
    node->leads += sign;
    node->cpu += sign * cost;
    node->spare -= sign * cost;
  };
  shift(&nodes_[std::exchange(leaders_[shard], to)], -1);
  shift(&nodes_[to], 1);
}

}  // namespace shardmaster
