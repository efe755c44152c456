// LoadedCluster: a model of a cluster under load, with the real NodeMeter and Decide().
//
// Each node is in a zone of its own. Each table starts as one shard on the first three nodes.
// Orders take effect at once, and all counts are noisy.
#ifndef TESTS_SHARDMASTER_LOADED_CLUSTER_H_
#define TESTS_SHARDMASTER_LOADED_CLUSTER_H_

#include <cstdint>
#include <map>
#include <vector>

#include "runtime/base/random.h"
#include "shardmaster/kernel/order.h"
#include "shardmaster/kernel/picture.h"
#include "shardmaster/kernel/splits/trials.h"
#include "shardmaster/node_meter.h"

namespace shardmaster {

class LoadedCluster {
 public:
  // The requests a second that take all of a leader's CPU. They take a fifth of that at their
  // client's node.
  static constexpr double kCapacity = 10'000;
  // Transactions at one node. Each uses one random row of each table from `first` to before `end`.
  struct Flow {
    uint32_t node;
    uint64_t first;
    uint64_t end;
    double rate;
  };

  LoadedCluster(uint32_t nodes, uint64_t tables, uint64_t seed = 1);

  // Runs a round of the master each second, and returns the orders.
  std::vector<Order> Run(int seconds);
  // The leader of each shard, in key order.
  std::vector<uint32_t> Leaders() const;

  Picture picture;
  std::vector<Flow> flows;
  // The share of their rate that clients reach if any of their leaders is remote.
  double remote_speed = 1;

 private:
  void Tick();
  // Adds the flow's requests to the shards, and its transactions to its node's meter.
  void Serve(const Flow& flow, std::vector<double>* cpu);
  // Returns the orders of one round.
  std::vector<Order> Plan();

  const uint64_t tables_;
  runtime::Random random_;
  std::vector<NodeMeter> meters_;
  SplitTrials trials_;
  int now_ = 0;
  std::map<storage::GroupId, int> changed_at_;
};

}  // namespace shardmaster

#endif  // TESTS_SHARDMASTER_LOADED_CLUSTER_H_
