// SaturatedCluster: a model of a cluster whose clients send as much as its busiest loop can serve.
// It has the real NodeMeter, SplitTrials and Decide(). Orders take effect at once.
#ifndef TESTS_SHARDMASTER_SATURATED_CLUSTER_H_
#define TESTS_SHARDMASTER_SATURATED_CLUSTER_H_

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "shardmaster/kernel/order.h"
#include "shardmaster/kernel/picture.h"
#include "shardmaster/kernel/splits/trials.h"
#include "shardmaster/node_meter.h"
#include "tests/shardmaster/tenant_work.h"

namespace shardmaster {

class SaturatedCluster {
 public:
  SaturatedCluster(uint32_t nodes, Work work)
      : picture(WithTenantTables(nodes)), work_(std::move(work)), meters_(nodes) {}

  // Runs a round of the master every two seconds, and returns the orders.
  std::vector<Order> Run(int seconds);
  // Transactions a second, against those that a leader's work alone would allow.
  double rate() const { return rate_; }
  void ChangeMaster() { trials_ = {}; }

  Picture picture;
  // The work of a commit in several shards, against that in one.
  double two_phase_cost = 2.5;
  // What a remote leader adds to the work of the client's node.
  double call_cost = 0;

 private:
  using Loop = std::pair<runtime::NodeId, int>;
  struct Tally {
    std::map<Loop, double> work;
    std::map<runtime::NodeId, txn::ShardUses> uses;
  };

  void Serve(const txn::LoadSample& transaction, Tally* tally);
  void Measure();

  const Work work_;
  std::vector<NodeMeter> meters_;
  SplitTrials trials_;
  int now_ = 0;
  double rate_ = 0;
  std::map<storage::GroupId, int> changed_at_;
};

}  // namespace shardmaster

#endif  // TESTS_SHARDMASTER_SATURATED_CLUSTER_H_
