// Ledger: tracks each node's load while orders are computed, so that each order takes the effects
// of the earlier ones into account.
//
// Place:       made for one Decide(); the picture outlives it.
// Cost:        references are resolved to indexes once, since a picture may have 100,000 shards.
#ifndef SHARDMASTER_KERNEL_LEDGER_H_
#define SHARDMASTER_KERNEL_LEDGER_H_

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/types/span.h"
#include "shardmaster/kernel/demand.h"
#include "shardmaster/kernel/picture.h"

namespace shardmaster {

class Ledger {
 public:
  using Shard = Picture::Shard;

  struct Node {
    runtime::NodeId id;
    size_t zone = 0;
    Picture::Standing standing = Picture::Standing::kAlive;
    bool drained = false;
    bool can_lead = true;
    double replicas = 0;  // The total weight of its replicas; see shard_load.h.
    double leads = 0;     // The number of shards that it leads.
    // See NodeLoad. A hand-over shifts the first two by its estimated cost.
    double cpu = 0;
    double spare = 0;
    NodeLoad::Strain strain = NodeLoad::Strain::kRoom;
    // The copies in progress, including those ordered in this round. A shard's leader sends them.
    size_t copies_in = 0;
    size_t copies_out = 0;
    // The hand-overs of this round.
    size_t leads_in = 0;
    size_t leads_out = 0;

    bool alive() const { return standing == Picture::Standing::kAlive; }
    bool gone() const { return standing == Picture::Standing::kGone; }
    // Whether the node may receive more replicas or leaders.
    bool takes() const { return alive() && !drained; }
    bool has_room() const { return strain == NodeLoad::Strain::kRoom; }
  };
  // Zones of different regions are different, even if they have the same name.
  struct Zone {
    std::string region;
    std::string name;

    friend auto operator<=>(const Zone&, const Zone&) = default;
  };
  // How many members of one role a shard needs among some zones.
  struct Quota {
    paxos::MemberRole role = paxos::MemberRole::kFull;
    size_t count = 0;
    std::vector<bool> zones = {};  // By zone index.
    std::string region = {};       // Set if the zones are those of one region.
    double mean_replicas = 0;      // The mean load of the nodes there that accept replicas.
  };
  // A member of a shard.
  struct Seat {
    const paxos::Member* member;
    size_t node;
    const Quota* quota = nullptr;  // The one for its role and zone, if any.
    bool gone = false;             // Its node is dead, or it lags beyond the witnesses' logs.
    bool copying = false;  // It is a learner, or a read-only replica that waits for its rows.
  };
  // A number of a shard's votes in a region, and in one of its zones. Fewer is better.
  using Crowd = std::pair<size_t, size_t>;
  // Placement rules, resolved against the cluster's nodes and zones.
  struct Wants {
    const Rules* rules;
    // Voters come first, then witnesses, then read-only replicas. No two of a role share a zone.
    // Without a named placement, the first has the achievable number of voters, which is odd.
    std::vector<Quota> quotas = {};
    size_t members = 0;  // The sum of their counts.
    size_t votes = 0;
    // By zone index: 0 for the best zones for a leader, 1 for the next best, and so on.
    std::vector<size_t> leader_ranks = {};

    // Returns null if no member of this role may be in the zone.
    const Quota* Find(paxos::MemberRole role, size_t zone) const;
  };

  explicit Ledger(const Picture* picture);

  const Picture& picture() const { return picture_; }
  const Demand& demand() const { return demand_; }
  size_t nodes() const { return nodes_.size(); }
  const Node& node(size_t index) const { return nodes_[index]; }
  size_t zones() const { return zones_.size(); }
  const Zone& zone(size_t index) const { return zones_[index]; }
  bool spans_regions() const { return !zones_.back().region.empty(); }
  // The number of nodes that accept replicas, and the mean of the shards that they lead.
  size_t taking() const { return taking_; }
  double mean_leads() const { return mean_leads_; }
  // The node must be in the ledger.
  size_t IndexOf(runtime::NodeId id) const;
  // Returns null for an unknown node.
  const Node* FindNode(runtime::NodeId id) const;

  const Shard& shard(size_t index) const { return picture_.shards[index]; }
  absl::Span<const Seat> seats(size_t shard) const {
    return {seats_.data() + first_seat_[shard], first_seat_[shard + 1] - first_seat_[shard]};
  }
  const Wants& wants(size_t shard) const { return wants_[wants_of_[shard]]; }
  const Wants& default_wants() const { return wants_.front(); }
  // A busy shard gets no further order in this round.
  bool busy(size_t shard) const { return busy_[shard]; }
  void SetBusy(size_t shard) { busy_[shard] = true; }
  // A shard that is about to be joined with its team is not moved for the sake of balance.
  bool joining(size_t shard) const { return joining_[shard]; }
  void SetJoining(size_t shard) { joining_[shard] = true; }
  // Whether the shard is a part of a split that is to be led by this node.
  bool IsHome(size_t index, runtime::NodeId node) const {
    return shard(index).parts.size() == 1 && shard(index).parts.front().node == node;
  }
  // Whether the shard has several ranges, and more bytes than one may have.
  bool IsLarge(size_t index) const {
    return shard(index).keys.size() > 1 && shard(index).load.bytes > wants(index).rules->bytes_max;
  }
  // Whether the member must leave, because it is gone, its node is drained, or no quota is for it.
  bool Leaving(const Seat& seat) const {
    return seat.gone || nodes_[seat.node].drained || seat.quota == nullptr;
  }
  // These count only members that are not leaving. Learners count too.
  size_t CountIn(size_t shard, const Quota& quota) const;
  Crowd CrowdAt(size_t shard, size_t zone) const;
  // Whether the shard has exactly the members of its quotas, and none is still copying.
  bool IsSettled(size_t shard) const;
  size_t LeaderRank(size_t shard, size_t node) const {
    return wants(shard).leader_ranks[nodes_[node].zone];
  }
  // The load that a member puts on its node; see shard_load.h.
  double Weight(size_t shard, paxos::MemberRole role) const;

  // Returns the least loaded node in `zone` that accepts replicas and hosts none of `without`.
  // Nodes that can receive no further copy in this round come last.
  std::optional<size_t> LightestIn(size_t zone, absl::Span<const Seat> without) const;

  // SH-PACE: whether the shard's leader may send another copy, and `node` receive it.
  bool MayCopy(size_t shard) const {
    return nodes_[leaders_[shard]].copies_out < picture_.copies_max;
  }
  bool MayCopy(size_t shard, size_t node) const { return MayCopy(shard) && !IsSaturated(node); }
  void AddReplica(size_t shard, size_t node, paxos::MemberRole role);
  void RemoveReplica(size_t node, double weight) { Weigh(node, -weight); }
  // The member that will be removed once its replacement votes. Its weight is already subtracted
  // from its node; otherwise balancing would copy too many replicas.
  const Seat* spare(size_t shard) const { return spares_[shard]; }
  void SetSpare(size_t shard, const Seat* seat);
  // SH-PACE: whether the shard's leader may hand over another shard, and `node` take it.
  bool MayHandOver(size_t shard) const {
    return nodes_[leaders_[shard]].leads_out < picture_.leads_max;
  }
  bool MayHandOver(size_t shard, size_t node) const;
  // The index of the node that leads the shard after the orders so far.
  size_t leader(size_t shard) const { return leaders_[shard]; }
  // The share of its leader's CPU that the shard takes, at most: all of that CPU is divided among
  // the node's leaders by their requests.
  double LeadCost(size_t shard) const { return lead_costs_[shard]; }
  void MoveLead(size_t shard, size_t to);

 private:
  void AddNodes();
  void AddShards();
  void AddLeaders();
  void AddMeanLoads();
  Wants MakeWants(const Rules& rules) const;
  void WantReplicas(const Rules& rules, Wants* wants) const;
  void WantPlacement(const NamedPlacement& placement, Wants* wants) const;
  void WantInRegion(paxos::MemberRole role, const std::string& region, size_t count,
                    Wants* wants) const;
  Wants WantsOfFirstShard(const Shard& shard) const;
  bool IsSaturated(size_t node) const { return nodes_[node].copies_in >= picture_.copies_max; }
  using Rank = std::tuple<bool, double, size_t>;
  Rank RankOf(size_t node) const { return {IsSaturated(node), nodes_[node].replicas, node}; }
  void Weigh(size_t node, double change, size_t new_copies = 0);

  const Picture& picture_;
  const Demand demand_;
  std::vector<Zone> zones_;  // Sorted.
  std::vector<Node> nodes_;  // Sorted by id.
  // For each zone, the nodes that accept replicas, ordered by load.
  std::vector<std::set<Rank>> lightest_;
  std::vector<Seat> seats_;  // The members of all shards, in shard order.
  std::vector<size_t> first_seat_;
  // The default rules, then one entry per Picture::Place, then those of the first shard.
  std::vector<Wants> wants_;
  std::vector<size_t> wants_of_;
  std::vector<bool> busy_;
  std::vector<bool> joining_;
  std::vector<size_t> leaders_;
  std::vector<double> lead_costs_;
  std::vector<const Seat*> spares_;
  size_t taking_ = 0;
  double mean_leads_ = 0;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_LEDGER_H_
