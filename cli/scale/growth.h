// Growth: a TenantBank on a simulated cluster that gets more nodes.
//
// Each tenant has one client, which never pauses. So the clients are the same at every size, and
// only the nodes change. Each node serves the clients of one stretch of tenants. Rates come from
// the commits that clients saw, and all else from the cluster's own views.
//
// Concurrency: one thread. Virtual time passes only inside the methods.
#ifndef CLI_SCALE_GROWTH_H_
#define CLI_SCALE_GROWTH_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/scale/tenant_bank.h"
#include "runtime/base/time.h"
#include "simulation/nodes/loaded/loaded_cluster.h"

namespace cli {

struct GrowthInterval {
  // A row of isochron.shard_origins.
  struct Split {
    int64_t shard;
    int64_t parent;
    std::string cause;
    std::string key;
    std::optional<double> share_cut;
    std::string reason;
  };

  double end = 0;  // The seconds since the clients began.
  double rate = 0;
  double cpu = 0;  // The share of all nodes' budgets that was used.
  // For each node, the shards of the bank that it leads at the end.
  std::vector<int> leaders = {};
  int silent = 0;  // The shards whose leader did not answer in time, or that have none.
  std::vector<Split> splits = {};  // Those that no earlier interval has.
  std::string not_split = {};      // Why a busy shard stays whole, if there is one.
};

class Growth {
 public:
  // Each node may use `cores`, which must exceed what an idle node needs.
  Growth(uint64_t seed, int nodes, double cores, TenantBank bank);

  // Creates the tables, and starts the clients.
  absl::Status Start();
  // Adds empty nodes up to that number, and spreads the clients over all.
  absl::Status GrowTo(int nodes);
  // Runs until `end` after Start(), and measures the time since the last call.
  absl::StatusOr<GrowthInterval> RunUntil(runtime::Duration end);
  absl::StatusOr<TenantBank::Audit> Finish();

 private:
  struct Totals {
    runtime::MonotonicTime at;
    int64_t commits = 0;
    runtime::Duration cpu{};
  };

  void StartClients();
  Totals ReadTotals();
  absl::Status AddLeaders(GrowthInterval* interval);
  absl::Status AddSplits(GrowthInterval* interval);

  const double cores_;
  const TenantBank bank_;
  std::vector<runtime::NodeId> nodes_;  // In the order of their tenants.
  runtime::MonotonicTime began_;
  Totals last_;
  std::set<int64_t> reported_;  // The shards whose split an interval has.
  simulation::LoadedCluster cluster_;
};

}  // namespace cli

#endif  // CLI_SCALE_GROWTH_H_
