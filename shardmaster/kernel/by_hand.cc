#include "shardmaster/kernel/by_hand.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "shardmaster/kernel/ledger.h"
#include "shardmaster/kernel/members.h"

namespace shardmaster {

using runtime::NodeId;
using storage::GroupId;
using storage::Key;

namespace {

constexpr char kByHand[] = "it was asked for";

absl::Status Refuse(const std::string& why) { return absl::InvalidArgumentError(why); }

// Formats a list like "1, 2 and 5".
template <typename Names>
std::string List(const Names& names) {
  const std::vector<std::string> all(names.begin(), names.end());
  if (all.size() < 2) return absl::StrJoin(all, "");
  return absl::StrCat(absl::StrJoin(all.begin(), all.end() - 1, ", "), " and ", all.back());
}

std::string ListNodes(const std::vector<NodeId>& nodes) {
  std::vector<std::string> names;
  for (const NodeId node : nodes) names.push_back(absl::StrCat(node.value()));
  return absl::StrCat(nodes.size() == 1 ? "node " : "nodes ", List(names));
}

std::string Name(const Picture::Shard& shard) {
  return absl::StrCat("shard ", shard.group.value());
}

absl::StatusOr<const Picture::Node*> FindNode(const Picture& picture, NodeId id) {
  const auto found = std::ranges::find(picture.nodes, id, &Picture::Node::node);
  if (found != picture.nodes.end()) return &*found;
  std::vector<NodeId> all;
  for (const Picture::Node& node : picture.nodes) all.push_back(node.node);
  return Refuse(absl::StrCat("there is no node ", id.value(), ": there are ", ListNodes(all)));
}

absl::StatusOr<const Picture::Shard*> FindShard(const Picture& picture, GroupId group) {
  const auto found = std::ranges::find(picture.shards, group, &Picture::Shard::group);
  if (found != picture.shards.end()) return &*found;
  return absl::UnavailableError(absl::StrCat("nobody leads shard ", group.value()));
}

absl::StatusOr<const Picture::Shard*> FindKey(const Picture& picture, const Key& key) {
  const auto found = std::ranges::find_if(
      picture.shards, [&key](const Picture::Shard& shard) { return shard.keys.Contains(key); });
  if (found != picture.shards.end()) return &*found;
  return absl::UnavailableError("the shard of this key has no leader");
}

std::vector<NodeId> MembersOf(const Picture::Shard& shard) {
  std::vector<NodeId> nodes;
  for (const paxos::Member& member : shard.configuration.members()) nodes.push_back(member.node);
  std::sort(nodes.begin(), nodes.end());
  return nodes;
}

std::set<std::string> ZonesOf(const Picture& picture) {
  std::set<std::string> zones;
  for (const Picture::Node& node : picture.nodes) zones.insert(node.zone);
  return zones;
}

absl::Status CheckZone(const Picture& picture, const std::string& zone) {
  const std::set<std::string> zones = ZonesOf(picture);
  if (zones.contains(zone)) return absl::OkStatus();
  return Refuse(absl::StrCat("there is no zone \"", zone, "\": the nodes are in ", List(zones)));
}

// Whether shards with these rules can do without the zone whose last node is `last`.
absl::Status CheckZoneCanGo(const Picture& picture, const Picture::Node& last, const Rules& rules) {
  const auto allowed = [&rules](const std::string& zone) {
    return rules.zones.empty() || std::ranges::find(rules.zones, zone) != rules.zones.end();
  };
  std::set<std::string> left;
  for (const Picture::Node& node : picture.nodes) {
    const bool stays = !node.drained && node.standing != Picture::Standing::kGone;
    if (stays && node.zone != last.zone && allowed(node.zone)) left.insert(node.zone);
  }
  const std::string is_last =
      absl::StrCat("node ", last.node.value(), " is the last one of zone \"", last.zone, "\"");
  if (!rules.leader_zone.empty() && rules.leader_zone == last.zone) {
    return Refuse(is_last + ", the leader_zone of a table: change that, or add a node there first");
  }
  if (!allowed(last.zone) || left.size() >= rules.replicas) return absl::OkStatus();
  return Refuse(absl::StrCat(is_last, ", which would leave ", left.size(),
                             left.size() == 1 ? " zone for " : " zones for ", rules.replicas,
                             " replicas: add a node there first"));
}

// Refuses a move that the master would undo.
absl::Status CheckMoveLasts(const Picture& picture, size_t shard, const Picture::Move& move) {
  const Ledger ledger(&picture);
  const Picture::Shard& moved = picture.shards[shard];
  const size_t from = ledger.FindNode(move.from)->zone;
  const size_t to = ledger.FindNode(move.to)->zone;
  const paxos::MemberRole role = moved.configuration.FindNode(move.from)->role;
  const Ledger::Quota* const quota = ledger.wants(shard).Find(role, from);
  const bool far = ledger.zone(from).region != ledger.zone(to).region;
  const std::string in_region =
      absl::StrCat("take a node of region \"", ledger.zone(from).region, "\"");
  if (far && quota != nullptr && !quota->region.empty())
    return Refuse(absl::StrCat(Name(moved), " needs this replica in its region: ", in_region));
  if (role == paxos::MemberRole::kReadOnly || from == to) return absl::OkStatus();
  // Counts the other votes in a zone's region, and in the zone itself.
  const auto others_at = [&](size_t zone) {
    Ledger::Crowd crowd;
    for (const Ledger::Seat& seat : ledger.seats(shard)) {
      if (seat.member->node == move.from || seat.member->role == paxos::MemberRole::kReadOnly)
        continue;
      const size_t at = ledger.node(seat.node).zone;
      crowd.first += ledger.zone(at).region == ledger.zone(zone).region ? 1 : 0;
      crowd.second += at == zone ? 1 : 0;
    }
    return crowd;
  };
  if (others_at(to) <= others_at(from)) return absl::OkStatus();
  const std::string back =
      absl::StrCat("\" has a replica of ", Name(moved), " already, so it would be moved back: ");
  if (others_at(to).first > others_at(from).first)
    return Refuse(absl::StrCat("region \"", ledger.zone(to).region, back, in_region));
  return Refuse(absl::StrCat("zone \"", ledger.zone(to).name, back, "take a node of zone \"",
                             ledger.zone(from).name, "\""));
}

// The number of nodes that are not drained, by region and zone.
using NodeCounts = std::map<std::string, std::map<std::string, size_t>>;

absl::Status CheckRegion(const NodeCounts& nodes, const NamedPlacement& placement,
                         const std::string& region) {
  const auto zones = nodes.find(region);
  if (zones == nodes.end()) {
    std::vector<std::string> known;
    for (const auto& other : nodes) known.push_back(other.first);
    return Refuse(absl::StrCat(
        "there is no region \"", region,
        "\": ", known.empty() ? "start nodes with --region" : "the nodes are in " + List(known)));
  }
  size_t all = 0;
  size_t spread = 0;  // The most votes that leave no zone with a majority.
  for (const auto& [zone, count] : zones->second) {
    all += count;
    spread += std::min(count, placement.Votes() / 2);
  }
  if (all < placement.MembersIn(region)) {
    return Refuse(absl::StrCat("region \"", region, "\" has ", all, all == 1 ? " node" : " nodes",
                               " for ", placement.MembersIn(region),
                               " replicas: add nodes there, or put replicas in other regions"));
  }
  if (placement.survive < NamedPlacement::Survive::kZone || spread >= placement.VotesIn(region)) {
    return absl::OkStatus();
  }
  return Refuse(absl::StrCat("one zone of region \"", region, "\" would have a majority of the ",
                             placement.Votes(),
                             " votes: add nodes in other zones, or take survive => 'node'"));
}

// Whether the placements that the cluster can give remain possible without a node.
absl::Status CheckPlacementsCanSpare(const Picture& picture, NodeId id) {
  Picture without{.nodes = picture.nodes};
  std::ranges::find(without.nodes, id, &Picture::Node::node)->drained = true;
  for (const Picture::Place& place : picture.places) {
    const std::optional<NamedPlacement>& placement = place.rules.placement;
    if (!placement || CheckPlacement(without, *placement).ok() ||
        !CheckPlacement(picture, *placement).ok()) {
      continue;
    }
    return Refuse(absl::StrCat("placement \"", placement->name, "\" needs node ", id.value(),
                               ": add a node in its zone first, or alter the placement"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Order> SplitAt(const Picture& picture, const Key& key) {
  ASSIGN_OR_RETURN(const Picture::Shard* const shard, FindKey(picture, key));
  if (key == shard->keys.span().start) {
    return Refuse(
        absl::StrCat(Name(*shard), " begins at this key already: split it at a later one"));
  }
  return Order{.kind = Order::Kind::kSplit,
               .group = shard->group,
               .at = key,
               .cause = Order::Cause::kByHand,
               .reason = kByHand,
               .generation = shard->generation,
               .configured_at = shard->configured_at};
}

absl::StatusOr<Order> MergeAt(const Picture& picture, const Key& key) {
  ASSIGN_OR_RETURN(const Picture::Shard* const right, FindKey(picture, key));
  if (right->keys.UnitedAt(key)) {
    return Order{.kind = Order::Kind::kUnite,
                 .group = right->group,
                 .at = key,
                 .reason = kByHand,
                 .generation = right->generation,
                 .configured_at = right->configured_at};
  }
  if (std::ranges::count(right->keys, key, &storage::KeyRange::start) == 0) {
    return Refuse(absl::StrCat("no shard begins at this key, which is inside of ", Name(*right),
                               ": name the key where the second of the two begins"));
  }
  const auto left = std::ranges::find_if(picture.shards, [&key](const Picture::Shard& shard) {
    return std::ranges::count(shard.keys, key, &storage::KeyRange::end) > 0;
  });
  if (key.empty()) {
    return Refuse(absl::StrCat("there is no shard before ", Name(*right), " to merge it with"));
  }
  if (left == picture.shards.end()) {
    return absl::UnavailableError(
        absl::StrCat("the shard before ", Name(*right), " has no leader"));
  }
  if (right->group == GroupId(1)) return Refuse("shard 1 cannot give its keys to another shard");
  if (MembersOf(*left) != MembersOf(*right)) {
    return Refuse(absl::StrCat(Name(*left), " is on ", ListNodes(MembersOf(*left)), " and ",
                               Name(*right), " on ", ListNodes(MembersOf(*right)),
                               ": isochron.move_replica() brings them together"));
  }
  if (RolesOf(left->configuration) != RolesOf(right->configuration)) {
    return Refuse(absl::StrCat(Name(*left), " and ", Name(*right),
                               " have other roles on their nodes: give them the same placement"));
  }
  return Order{.kind = Order::Kind::kMerge,
               .group = left->group,
               .other = right->group,
               .other_generation = right->generation,
               .reason = kByHand,
               .generation = left->generation,
               .configured_at = left->configured_at};
}

absl::StatusOr<Order> ChangeLoop(const Picture& picture, GroupId group, int loop) {
  if (group == GroupId(1)) return Refuse("shard 1 stays on loop 0");
  ASSIGN_OR_RETURN(const Picture::Shard* const shard, FindShard(picture, group));
  int loops = 1;
  for (const NodeId member : MembersOf(*shard)) {
    ASSIGN_OR_RETURN(const Picture::Node* const node, FindNode(picture, member));
    if (node->standing != Picture::Standing::kAlive) {
      return Refuse(absl::StrCat("node ", member.value(), " does not answer, and ", Name(*shard),
                                 " needs it while another replica restarts"));
    }
    loops = std::max(loops, node->loops);
  }
  if (loop < 0 || loop >= loops) {
    return Refuse(absl::StrCat("there is no loop ", loop, ": the last one is ", loops - 1,
                               " (see --shard-loops)"));
  }
  return Order{.kind = Order::Kind::kChangeLoop, .group = group, .loop = loop, .reason = kByHand};
}

absl::StatusOr<Order> TransferLeader(const Picture& picture, GroupId group, NodeId to) {
  ASSIGN_OR_RETURN(const Picture::Node* const node, FindNode(picture, to));
  ASSIGN_OR_RETURN(const Picture::Shard* const shard, FindShard(picture, group));
  if (shard->leader == to) {
    return Refuse(absl::StrCat("node ", to.value(), " leads ", Name(*shard), " already"));
  }
  const paxos::Member* const member = shard->configuration.FindNode(to);
  if (member == nullptr || !member->voter) {
    return Refuse(absl::StrCat("node ", to.value(), " has no replica of ", Name(*shard),
                               " that votes: it is on ", ListNodes(MembersOf(*shard))));
  }
  if (!member->may_lead()) {
    return Refuse(absl::StrCat("node ", to.value(), " has only a witness of ", Name(*shard),
                               ", which stores no rows and cannot lead"));
  }
  if (node->standing != Picture::Standing::kAlive) {
    return Refuse(absl::StrCat("node ", to.value(), " does not answer, and could not lead"));
  }
  if (!node->can_lead) {
    return absl::UnavailableError(
        absl::StrCat("node ", node->node.value(),
                     " cannot lead: it does not answer, or its clock is not time-safe"));
  }
  return Order{.kind = Order::Kind::kLead,
               .group = group,
               .node = to,
               .replica = member->replica,
               .reason = kByHand,
               .generation = shard->generation,
               .configured_at = shard->configured_at};
}

absl::Status CheckMove(const Picture& picture, const Picture::Move& move) {
  RETURN_IF_ERROR(FindNode(picture, move.from).status());
  ASSIGN_OR_RETURN(const Picture::Node* const to, FindNode(picture, move.to));
  ASSIGN_OR_RETURN(const Picture::Shard* const shard, FindShard(picture, move.group));
  if (shard->configuration.FindNode(move.from) == nullptr) {
    return Refuse(absl::StrCat("node ", move.from.value(), " has no replica of ", Name(*shard),
                               ": it is on ", ListNodes(MembersOf(*shard))));
  }
  if (shard->configuration.FindNode(move.to) != nullptr) {
    std::vector<NodeId> others;
    for (const Picture::Node& node : picture.nodes) {
      if (shard->configuration.FindNode(node.node) == nullptr) others.push_back(node.node);
    }
    return Refuse(absl::StrCat("node ", move.to.value(), " has a replica of ", Name(*shard),
                               " already: ",
                               others.empty() ? "all nodes have, so there is none to move it to"
                                              : ListNodes(others) + " could take it"));
  }
  RETURN_IF_ERROR(
      CheckMoveLasts(picture, static_cast<size_t>(shard - picture.shards.data()), move));
  if (to->standing != Picture::Standing::kAlive || to->drained) {
    return Refuse(absl::StrCat("node ", move.to.value(),
                               to->drained ? " is drained" : " does not answer",
                               ", and takes no replicas"));
  }
  return absl::OkStatus();
}

absl::Status CheckDrain(const Picture& picture, NodeId id) {
  ASSIGN_OR_RETURN(const Picture::Node* const node, FindNode(picture, id));
  if (node->drained) return Refuse(absl::StrCat("node ", id.value(), " is drained already"));
  size_t in_zone = 0;
  size_t others = 0;
  for (const Picture::Node& other : picture.nodes) {
    if (other.node == id || other.drained || other.standing == Picture::Standing::kGone) continue;
    ++others;
    in_zone += other.zone == node->zone ? 1 : 0;
  }
  if (others < picture.rules.replicas) {
    return Refuse(absl::StrCat("without node ", id.value(), " there are ", others,
                               " nodes for shards with ", picture.rules.replicas,
                               " replicas: add a node first, or lower the number with "
                               "isochron.set_replicas()"));
  }
  RETURN_IF_ERROR(CheckPlacementsCanSpare(picture, id));
  if (in_zone > 0) return absl::OkStatus();
  RETURN_IF_ERROR(CheckZoneCanGo(picture, *node, picture.rules));
  for (const Picture::Place& place : picture.places) {
    if (!place.rules.placement) RETURN_IF_ERROR(CheckZoneCanGo(picture, *node, place.rules));
  }
  return absl::OkStatus();
}

absl::Status CheckRemoveNode(const Picture& picture, NodeId id) {
  ASSIGN_OR_RETURN(const Picture::Node* const node, FindNode(picture, id));
  if (node->standing != Picture::Standing::kAlive) return absl::OkStatus();
  return Refuse(absl::StrCat("node ", id.value(),
                             " is running: stop it first, after isochron.drain(", id.value(),
                             ") has given its replicas away"));
}

absl::Status CheckPlacement(const Picture& picture, const NamedPlacement& placement) {
  NodeCounts nodes;
  for (const Picture::Node& node : picture.nodes) {
    if (!node.region.empty()) nodes[node.region][node.zone] += node.drained ? 0 : 1;
  }
  for (const std::string& region : placement.Regions())
    RETURN_IF_ERROR(CheckRegion(nodes, placement, region));
  return absl::OkStatus();
}

absl::Status CheckRules(const Picture& picture, const Rules& rules) {
  for (const std::string& zone : rules.zones) RETURN_IF_ERROR(CheckZone(picture, zone));
  if (!rules.leader_zone.empty()) {
    RETURN_IF_ERROR(CheckZone(picture, rules.leader_zone));
    const auto named = std::ranges::find(rules.zones, rules.leader_zone);
    if (!rules.zones.empty() && named == rules.zones.end()) {
      return Refuse(absl::StrCat("the leader cannot be in zone \"", rules.leader_zone,
                                 "\" while replicas are only in ", List(rules.zones)));
    }
  }
  if (rules.replicas % 2 == 0) {
    return Refuse(
        absl::StrCat(rules.replicas,
                     " replicas tolerate no more failures than one fewer: ", "take an odd number"));
  }
  const auto nodes = std::ranges::count_if(picture.nodes, [&rules](const Picture::Node& node) {
    const bool allowed =
        rules.zones.empty() || std::ranges::find(rules.zones, node.zone) != rules.zones.end();
    return allowed && !node.drained;
  });
  if (static_cast<size_t>(nodes) < rules.replicas) {
    return Refuse(absl::StrCat("there are ", nodes, " nodes for ", rules.replicas, " replicas",
                               rules.zones.empty() ? "" : " in zones " + List(rules.zones),
                               ": add nodes, or lower the number of replicas"));
  }
  return absl::OkStatus();
}

}  // namespace shardmaster
