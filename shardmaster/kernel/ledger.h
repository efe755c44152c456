// Ledger: who carries what, kept up to date while orders are being made of a picture, so that each one knows what
// those before it will change.
//
// Place:       made for one Decide(); the picture outlives it.
// Cost:        everything is looked up once and then found by number: a picture may have 100,000 shards.
#ifndef SHARDMASTER_KERNEL_LEDGER_H_
#define SHARDMASTER_KERNEL_LEDGER_H_

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/types/span.h"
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
    // Weights: see shard_load.h.
    double replicas = 0;
    double leads = 0;

    bool alive() const { return standing == Picture::Standing::kAlive; }
    bool gone() const { return standing == Picture::Standing::kGone; }
    // Whether it may get something new.
    bool takes() const { return alive() && !drained; }
  };
  // A member of a shard.
  struct Seat {
    const paxos::Member* member;
    size_t node;
  };
  // Rules, looked up.
  struct Wants {
    const Rules* rules;
    // Replicas that there can be, an odd number.
    size_t replicas = 1;
    std::vector<bool> zones = {};  // Allowed; by zone.
    std::optional<size_t> leader_zone = {};
  };

  explicit Ledger(const Picture* picture);

  const Picture& picture() const { return picture_; }
  const Node& node(size_t index) const { return nodes_[index]; }
  size_t zones() const { return zones_.size(); }
  const std::string& zone_name(size_t zone) const { return zones_[zone]; }
  // Nodes that take replicas, and what each of them carries on average.
  size_t taking() const { return taking_; }
  double mean_replicas() const { return mean_replicas_; }
  double mean_leads() const { return mean_leads_; }
  // Of a node that is there.
  size_t IndexOf(runtime::NodeId id) const;
  // Null: nobody knows the node.
  const Node* FindNode(runtime::NodeId id) const;

  const Shard& shard(size_t index) const { return picture_.shards[index]; }
  absl::Span<const Seat> seats(size_t shard) const {
    return {seats_.data() + first_seat_[shard], first_seat_[shard + 1] - first_seat_[shard]};
  }
  const Wants& wants(size_t shard) const { return wants_[wants_of_[shard]]; }
  const Wants& default_wants() const { return wants_.front(); }
  // None: the shard has no order yet in this round.
  bool busy(size_t shard) const { return busy_[shard]; }
  void SetBusy(size_t shard) { busy_[shard] = true; }
  // Whether the member is to go: its node is gone, drained, or where the shard may not be.
  bool Leaving(size_t shard, const Seat& seat) const;
  // Members that stay, in that zone.
  size_t CountInZone(size_t shard, size_t zone) const;

  // The lightest node of a zone that takes replicas and has none of these seats.
  std::optional<size_t> LightestIn(size_t zone, absl::Span<const Seat> without) const;

  // Copies under way, with those that are ordered.
  size_t copies() const { return copies_; }
  void AddReplica(size_t node, double weight);
  void RemoveReplica(size_t node, double weight) { Weigh(node, -weight); }
  // The member that goes when the one that was copied for it votes. Its node is as light already as it will be, or
  // else more would be copied than makes nodes level.
  const Seat* spare(size_t shard) const { return spares_[shard]; }
  void SetSpare(size_t shard, const Seat* seat);
  size_t leads_moved() const { return leads_moved_; }
  void MoveLead(size_t from, size_t to, double weight);

 private:
  void AddNodes();
  void AddShards();
  Wants MakeWants(const Rules& rules) const;
  void Weigh(size_t node, double change);

  const Picture& picture_;
  std::vector<std::string> zones_;                             // Ascending.
  std::vector<Node> nodes_;                                    // Ascending by id.
  std::vector<std::set<std::pair<double, size_t>>> lightest_;  // By zone; those that take replicas.
  std::vector<Seat> seats_;                                    // Of all shards, in their order.
  std::vector<size_t> first_seat_;
  std::vector<Wants> wants_;  // The first is the picture's, then those of its places.
  std::vector<size_t> wants_of_;
  std::vector<bool> busy_;
  std::vector<const Seat*> spares_;
  size_t taking_ = 0;
  double mean_replicas_ = 0;
  double mean_leads_ = 0;
  size_t copies_ = 0;
  size_t leads_moved_ = 0;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_LEDGER_H_
