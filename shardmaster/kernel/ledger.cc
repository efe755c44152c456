#include "shardmaster/kernel/ledger.h"

#include <algorithm>
#include <map>

namespace shardmaster {

using paxos::MemberRole;
using runtime::NodeId;

Ledger::Ledger(const Picture* picture) : picture_(*picture), demand_(picture) {
  AddNodes();
  wants_.push_back(MakeWants(picture_.rules));
  for (const Picture::Place& place : picture_.places) wants_.push_back(MakeWants(place.rules));
  const auto first = std::ranges::find(picture_.shards, storage::GroupId(1), &Shard::group);
  if (first != picture_.shards.end()) wants_.push_back(WantsOfFirstShard(*first));
  AddShards();
  AddLeaders();
  for (size_t i = 0; i < nodes_.size(); ++i) {
    const Node& node = nodes_[i];
    if (node.takes()) {
      ++taking_;
      lightest_[node.zone].insert(RankOf(i));
    }
    mean_leads_ += node.leads;
  }
  mean_leads_ /= static_cast<double>(std::max<size_t>(taking_, 1));
  AddMeanLoads();
}

void Ledger::AddMeanLoads() {
  std::vector<double> weights(zones_.size());
  for (const Node& node : nodes_) weights[node.zone] += node.replicas;
  for (Wants& wants : wants_) {
    for (Quota& quota : wants.quotas) {
      size_t taking = 0;
      for (size_t zone = 0; zone < zones_.size(); ++zone) {
        if (!quota.zones[zone]) continue;
        quota.mean_replicas += weights[zone];
        taking += lightest_[zone].size();
      }
      quota.mean_replicas /= static_cast<double>(std::max<size_t>(taking, 1));
    }
  }
}

void Ledger::AddNodes() {
  for (const Picture::Node& node : picture_.nodes) zones_.push_back({node.region, node.zone});
  zones_.emplace_back();  // The zone of unknown nodes.
  std::sort(zones_.begin(), zones_.end());
  zones_.erase(std::unique(zones_.begin(), zones_.end()), zones_.end());
  lightest_.resize(zones_.size());
  for (const Picture::Node& node : picture_.nodes) {
    const auto zone = std::lower_bound(zones_.begin(), zones_.end(), Zone{node.region, node.zone});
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
    while (place < places.size() && !places[place].range.end.empty() &&
           places[place].range.end <= shard.keys.span().start) {
      ++place;
    }
    // A shard that crosses the boundary of a Place keeps the default rules until it is split.
    const bool inside = place < places.size() && places[place].range.Contains(shard.keys.span());
    const size_t outside = shard.group == storage::GroupId(1) ? wants_.size() - 1 : 0;
    const size_t index = wants_of_.size();
    wants_of_.push_back(inside ? place + 1 : outside);
    first_seat_.push_back(seats_.size());
    for (const paxos::Member& member : shard.configuration.members()) {
      const size_t at = IndexOf(member.node);
      Node& node = nodes_[at];
      seats_.push_back({&member, at, wants(index).Find(member.role, node.zone),
                        node.gone() || std::ranges::count(shard.outrun, node.id) > 0});
      node.replicas += Weight(index, member.role);
      Seat& seat = seats_.back();
      seat.copying =
          member.learner() || (std::ranges::count(shard.filling, node.id) > 0 && !Leaving(seat));
      if (!seat.copying) continue;
      ++node.copies_in;
      ++nodes_[IndexOf(shard.leader)].copies_out;
    }
  }
  first_seat_.push_back(seats_.size());
  busy_.resize(picture_.shards.size());
  joining_.resize(picture_.shards.size());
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

const Ledger::Quota* Ledger::Wants::Find(MemberRole role, size_t zone) const {
  const auto found = std::ranges::find_if(
      quotas, [role, zone](const Quota& quota) { return quota.role == role && quota.zones[zone]; });
  return found == quotas.end() ? nullptr : &*found;
}

Ledger::Wants Ledger::MakeWants(const Rules& rules) const {
  Wants wants{.rules = &rules};
  if (rules.placement) {
    WantPlacement(*rules.placement, &wants);
  } else {
    WantReplicas(rules, &wants);
  }
  return wants;
}

void Ledger::WantReplicas(const Rules& rules, Wants* wants) const {
  Quota quota;
  for (const Zone& zone : zones_) {
    quota.zones.push_back(rules.zones.empty() || std::ranges::count(rules.zones, zone.name) > 0);
    const bool preferred = rules.leader_zone.empty() || zone.name == rules.leader_zone;
    wants->leader_ranks.push_back(preferred ? 0 : 1);
  }
  // A preference for a zone without nodes has no effect.
  if (std::ranges::count(wants->leader_ranks, 0) == 0) std::ranges::fill(wants->leader_ranks, 0);
  // Dead nodes count too, so that a failure does not lower the target replica count.
  const auto can_have = [&quota](const Node& node) {
    return !node.drained && quota.zones[node.zone];
  };
  const auto nodes = static_cast<size_t>(std::count_if(nodes_.begin(), nodes_.end(), can_have));
  const size_t most = std::max<size_t>(std::min(rules.replicas, nodes), 1);
  wants->members = wants->votes = quota.count = most % 2 == 1 ? most : most - 1;
  wants->quotas.push_back(std::move(quota));
}

void Ledger::WantPlacement(const NamedPlacement& placement, Wants* wants) const {
  for (const auto& [role, counts] : {std::pair(MemberRole::kFull, &placement.voters),
                                     std::pair(MemberRole::kWitness, &placement.witnesses),
                                     std::pair(MemberRole::kReadOnly, &placement.read_only)}) {
    for (const auto& [region, count] : *counts) WantInRegion(role, region, count, wants);
  }
  const std::vector<std::string>& leaders = placement.leaders;
  for (size_t zone = 0; zone < zones_.size(); ++zone) {
    const auto rank = std::ranges::find(leaders, zones_[zone].region) - leaders.begin();
    const bool outside = wants->Find(MemberRole::kFull, zone) == nullptr;
    wants->leader_ranks.push_back(static_cast<size_t>(rank) + (outside ? 1 : 0));
  }
}

void Ledger::WantInRegion(MemberRole role, const std::string& region, size_t count,
                          Wants* wants) const {
  Quota& quota = wants->quotas.emplace_back(Quota{.role = role, .count = count, .region = region});
  for (const Zone& zone : zones_) quota.zones.push_back(zone.region == region);
  wants->members += count;
  if (role != MemberRole::kReadOnly) wants->votes += count;
}

// Every node reads the first shard. If there are more regions than voters, the regions that lack a
// voter get read-only replicas, as far as the group has room.
Ledger::Wants Ledger::WantsOfFirstShard(const Shard& shard) const {
  Wants wants = default_wants();
  std::map<std::string, bool> has_voter;
  for (const Node& node : nodes_) {
    if (node.drained || node.gone() || zones_[node.zone].region.empty()) continue;
    const paxos::Member* const member = shard.configuration.FindNode(node.id);
    has_voter[zones_[node.zone].region] |= member != nullptr && member->role == MemberRole::kFull;
  }
  if (!picture_.roles || has_voter.size() <= wants.votes) return wants;
  for (const auto& [region, covered] : has_voter) {
    if (covered || wants.members + 1 >= paxos::Configuration::kMembersMax) continue;
    WantInRegion(MemberRole::kReadOnly, region, 1, &wants);
  }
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

size_t Ledger::CountIn(size_t shard, const Quota& quota) const {
  return static_cast<size_t>(std::ranges::count_if(
      seats(shard), [&](const Seat& seat) { return seat.quota == &quota && !Leaving(seat); }));
}

Ledger::Crowd Ledger::CrowdAt(size_t shard, size_t zone) const {
  Crowd crowd;
  for (const Seat& seat : seats(shard)) {
    const size_t other = nodes_[seat.node].zone;
    if (seat.member->role == MemberRole::kReadOnly || Leaving(seat)) continue;
    crowd.first += zones_[other].region == zones_[zone].region ? 1 : 0;
    crowd.second += other == zone ? 1 : 0;
  }
  return crowd;
}

bool Ledger::IsSettled(size_t shard) const {
  const auto is_filled = [&](const Quota& quota) { return CountIn(shard, quota) == quota.count; };
  return seats(shard).size() == wants(shard).members &&
         std::ranges::all_of(wants(shard).quotas, is_filled) &&
         std::ranges::none_of(seats(shard), &Seat::copying);
}

double Ledger::Weight(size_t shard, MemberRole role) const {
  // Its rows, if it has any, are garbage.
  if (picture_.shards[shard].unused) return 0;
  const ShardLoad& load = picture_.shards[shard].load;
  return role == MemberRole::kWitness ? ReplicaWeight({.writes = load.writes})
                                      : ReplicaWeight(load);
}

std::optional<size_t> Ledger::LightestIn(size_t zone, absl::Span<const Seat> without) const {
  for (const Rank& rank : lightest_[zone]) {
    const size_t node = std::get<size_t>(rank);
    if (std::ranges::find(without, node, &Seat::node) == without.end()) return node;
  }
  return std::nullopt;
}

void Ledger::Weigh(size_t node, double change, size_t new_copies) {
  Node& at = nodes_[node];
  if (at.takes()) lightest_[at.zone].erase(RankOf(node));
  at.replicas += change;
  at.copies_in += new_copies;
  if (at.takes()) lightest_[at.zone].insert(RankOf(node));
}

void Ledger::AddReplica(size_t shard, size_t node, MemberRole role) {
  ++nodes_[leaders_[shard]].copies_out;
  Weigh(node, Weight(shard, role), /*new_copies=*/1);
}

void Ledger::SetSpare(size_t shard, const Seat* seat) {
  spares_[shard] = seat;
  RemoveReplica(seat->node, Weight(shard, seat->member->role));
}

bool Ledger::MayHandOver(size_t shard, size_t node) const {
  // A node that returns takes its leaders back from this many others at once.
  constexpr size_t kGivers = 8;
  return MayHandOver(shard) && nodes_[node].leads_in < kGivers * picture_.leads_max;
}

void Ledger::MoveLead(size_t shard, size_t to) {
  ++nodes_[leaders_[shard]].leads_out;
  ++nodes_[to].leads_in;
  const auto shift = [cost = LeadCost(shard)](Node* node, double sign) {
    node->leads += sign;
    node->cpu += sign * cost;
    node->spare -= sign * cost;
  };
  shift(&nodes_[std::exchange(leaders_[shard], to)], -1);
  shift(&nodes_[to], 1);
}

}  // namespace shardmaster
