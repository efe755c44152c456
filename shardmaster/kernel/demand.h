// Demand: the nodes' reports of their clients' transactions, arranged by shard.
//
// Place:       part of a Ledger; the picture outlives it.
// Cost:        proportional to the number of shards, plus the entries of the reports.
#ifndef SHARDMASTER_KERNEL_DEMAND_H_
#define SHARDMASTER_KERNEL_DEMAND_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "shardmaster/kernel/picture.h"

namespace shardmaster {

class Demand {
 public:
  using Use = NodeLoad::Use;

  explicit Demand(const Picture* picture);

  // Whether all live nodes have reported. Otherwise a shard's main clients may be missing here.
  bool complete() const { return complete_; }
  bool InUse(size_t shard) const;
  // The transactions of all nodes.
  Use Total(size_t shard) const;
  // The transactions of one node.
  Use From(size_t shard, runtime::NodeId node) const;
  // What a leader at `node` is worth: the transactions of that node, and a part of those of the
  // other nodes in its region. Without a region, its zone counts as one.
  Use Near(size_t shard, runtime::NodeId node, const std::string& region,
           const std::string& zone) const;
  // Whether the node runs most of the transactions of a shard that is in use.
  bool IsMainClient(size_t shard, runtime::NodeId node) const;
  // The shard's commits with other shards, in about the last minute.
  double Shared(size_t shard) const;
  // The same for one other shard.
  double Shared(size_t shard, size_t partner) const;
  // Returns the teams: sets of two or more shards that are connected by frequent common commits.
  std::vector<std::vector<size_t>> FindTeams() const;

 private:
  struct Client {
    const Picture::Node* node;
    const Use* use;
  };
  struct Used {
    std::vector<Client> clients;
    std::map<size_t, double> partners;  // The common commits, by shard.
  };

  // Sums the uses of the shard, each multiplied by `weight(node)`.
  template <typename Weight>
  Use Sum(size_t shard, Weight weight) const;

  const Picture& picture_;
  bool complete_ = true;
  std::vector<Used> used_;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_DEMAND_H_
