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

    bool alive() const { return standing == Picture::Standing::kAlive; }
    bool gone() const { return standing == Picture::Standing::kGone; }
    // Whether the node may receive more replicas or leaders.
    bool takes() const { return alive() && !drained; }
    bool has_room() const { return strain == NodeLoad::Strain::kRoom; }
  };
  // A member of a shard.
  struct Seat {
    const paxos::Member* member;
    size_t node;
  };
  // Placement rules, resolved against the cluster's nodes and zones.
  struct Wants {
    const Rules* rules;
    // The achievable replica count; always odd.
    size_t replicas = 1;
    std::vector<bool> zones = {};  // Whether each zone is allowed, by zone index.
    std::optional<size_t> leader_zone = {};
  };

  explicit Ledger(const Picture* picture);

  const Picture& picture() const { return picture_; }
  const Demand& demand() const { return demand_; }
  size_t nodes() const { return nodes_.size(); }
  const Node& node(size_t index) const { return nodes_[index]; }
  size_t zones() const { return zones_.size(); }
  const std::string& zone_name(size_t zone) const { return zones_[zone]; }
  // The number of nodes that accept replicas, and their mean loads.
  size_t taking() const { return taking_; }
  double mean_replicas() const { return mean_replicas_; }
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
  // Whether the member must leave because its node is dead, drained or in a disallowed zone.
  bool Leaving(size_t shard, const Seat& seat) const;
  // Counts the shard's members in `zone` that are not leaving.
  size_t CountInZone(size_t shard, size_t zone) const;

  // Returns the least loaded node in `zone` that accepts replicas and hosts none of `without`.
  std::optional<size_t> LightestIn(size_t zone, absl::Span<const Seat> without) const;

  // The number of replica copies in progress, including those ordered in this round.
  size_t copies() const { return copies_; }
  void AddReplica(size_t node, double weight);
  void RemoveReplica(size_t node, double weight) { Weigh(node, -weight); }
  // The member that will be removed once its replacement votes. Its weight is already subtracted
  // from its node; otherwise balancing would copy too many replicas.
  const Seat* spare(size_t shard) const { return spares_[shard]; }
  void SetSpare(size_t shard, const Seat* seat);
  size_t leads_moved() const { return leads_moved_; }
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
  Wants MakeWants(const Rules& rules) const;
  void Weigh(size_t node, double change);

  const Picture& picture_;
  const Demand demand_;
  std::vector<std::string> zones_;  // Sorted by name.
  std::vector<Node> nodes_;         // Sorted by id.
  // For each zone, the nodes that accept replicas, ordered by load.
  std::vector<std::set<std::pair<double, size_t>>> lightest_;
  std::vector<Seat> seats_;  // The members of all shards, in shard order.
  std::vector<size_t> first_seat_;
  std::vector<Wants> wants_;  // The default rules, then one entry per Picture::Place.
  std::vector<size_t> wants_of_;
  std::vector<bool> busy_;
  std::vector<size_t> leaders_;
  std::vector<double> lead_costs_;
  std::vector<const Seat*> spares_;
  size_t taking_ = 0;
  double mean_replicas_ = 0;
  double mean_leads_ = 0;
  size_t copies_ = 0;
  size_t leads_moved_ = 0;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_LEDGER_H_
