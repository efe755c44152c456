// Scenarios bank, append, register, write-skew, long-fork, phantom, external, rebalance and
// txn-liar: multi-shard transactions under all tolerated faults.
//
// Nodes crash (singly or all at once), pause and suspend. The network partitions, drops, duplicates
// and reorders. Disks stall, fill, fail and lose unsynced data. Clocks err within their bounds,
// leaders hand over, and clients vanish. After healing, every node must commit a transaction over
// all shards. Once the clients stop, no locks or prepared transactions may remain, every outcome
// must be known, and the replicas must converge. The history must satisfy the workload's invariants
// and be strictly serializable, judged both by the values read and by the timestamps.
//
// rebalance: bank, append or phantom, chosen at random, while shards split, merge and move.
//
// witnesses: the same with witnesses and read-only replicas. Before the chaos, the two full voters
// are lost in turn.
//
// reference, large, huge, hot-row: the workloads of these names, also while shards change.
//
// drop: tables are loaded and deleted as ranges, also while shards change. Once the cluster is
// idle, every replica must erase them.
//
// thresholds: one of several workloads, while shards change and the limits of size are small.
//
// hand-over: shards change and leaders hand over, but nothing fails.
//
// txn-liar: a random workload with clocks beyond their bounds. Only real-time order may be lost,
// and in that case the nodes must have detected that their clocks contradict each other.
#include <array>
#include <optional>
#include <utility>

#include "runtime/base/threshold.h"
#include "simulation/protocol/frame/drawn_options.h"
#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "simulation/protocol/scenarios/scenario_list.h"
#include "simulation/protocol/transactions/transaction_cluster.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

using Sizes = TransactionClusterOptions::Sizes;

constexpr runtime::Duration kTransactionChaos = 20s;

void Run(simulated::Universe* universe, TransactionClusterOptions options,
         std::vector<Harm> harms) {
  const bool has_witnesses = options.roles;
  TransactionCluster cluster(universe, std::move(options));
  cluster.Open();
  if (has_witnesses) cluster.LoseEachDataCentre();
  cluster.Chaos(std::move(harms), kTransactionChaos);
  cluster.Settle();
  cluster.DemandLife();
  cluster.DemandRest();
  cluster.DemandErasure();
  cluster.Judge();
}

void RunReshaped(simulated::Universe* universe, TransactionClusterOptions options) {
  options.reshapes = true;
  Run(universe, std::move(options),
      AllOf({ProcessHarms(universe), ClockHarms(universe), NetworkHarms(universe),
             DiskHarms(universe), LeadHarms(universe)}));
}

void RunWorkload(simulated::Universe* universe, absl::string_view workload) {
  Run(universe, {.workload = workload},
      AllOf({ProcessHarms(universe), ClockHarms(universe), NetworkHarms(universe),
             DiskHarms(universe), LeadHarms(universe), RestlessLeadHarms(universe),
             RestlessLeadHarms(universe)}));
}

}  // namespace

void RunBankScenario(simulated::Universe* universe) { RunWorkload(universe, "bank"); }
void RunAppendScenario(simulated::Universe* universe) { RunWorkload(universe, "append"); }
void RunRegisterScenario(simulated::Universe* universe) { RunWorkload(universe, "register"); }
void RunWriteSkewScenario(simulated::Universe* universe) { RunWorkload(universe, "write-skew"); }
void RunLongForkScenario(simulated::Universe* universe) { RunWorkload(universe, "long-fork"); }
void RunPhantomScenario(simulated::Universe* universe) { RunWorkload(universe, "phantom"); }
void RunExternalScenario(simulated::Universe* universe) { RunWorkload(universe, "external"); }

void RunTransactionLiarScenario(simulated::Universe* universe) {
  static constexpr std::array<absl::string_view, 7> kWorkloads = {
      "bank", "append", "register", "write-skew", "long-fork", "phantom", "external"};
  const auto drawn = universe->random().Uniform(0, static_cast<int64_t>(kWorkloads.size()) - 1);
  Run(universe, {.workload = kWorkloads[static_cast<size_t>(drawn)], .clocks_lie = true},
      AllOf({ProcessHarms(universe), NetworkHarms(universe), LyingHarms(universe),
             LyingHarms(universe), LeadHarms(universe)}));
}

void RunRebalanceScenario(simulated::Universe* universe) {
  static constexpr std::array<absl::string_view, 3> kWorkloads = {"bank", "append", "phantom"};
  const auto drawn = universe->random().Uniform(0, static_cast<int64_t>(kWorkloads.size()) - 1);
  RunReshaped(universe, {.workload = kWorkloads[static_cast<size_t>(drawn)]});
}

void RunWitnessesScenario(simulated::Universe* universe) {
  const bool bank = universe->random().Chance(0.5);
  RunReshaped(universe, {.workload = bank ? "bank" : "append", .roles = true});
}

void RunReferenceScenario(simulated::Universe* universe) {
  RunReshaped(universe, {.workload = "reference"});
}

void RunHotRowScenario(simulated::Universe* universe) {
  RunReshaped(universe, {.workload = "hot-row"});
}

void RunLargeScenario(simulated::Universe* universe) {
  RunReshaped(universe, {.workload = "large", .sizes = Sizes::kSmallBuffers});
}

void RunHugeScenario(simulated::Universe* universe) {
  RunReshaped(universe, {.workload = "huge", .sizes = Sizes::kDefault});
}

void RunDropScenario(simulated::Universe* universe) {
  runtime::Random& random = universe->random();
  std::optional<runtime::SmallThresholds> thresholds;
  if (random.Chance(0.3)) thresholds.emplace(random.Next());
  const auto adjust = [&random](TransactionNodeOptions* node) {
    node->shards.machine.version_retention = random.Uniform(3s, 15s);
  };
  RunReshaped(universe, {.workload = "drop",
                         .roles = random.Chance(0.2),
                         .together = random.Chance(0.7),
                         .sizes = random.Chance(0.5) ? Sizes::kSmallBuffers : Sizes::kDrawn,
                         .adjust = adjust});
}

void RunThresholdsScenario(simulated::Universe* universe) {
  static constexpr std::array<absl::string_view, 6> kWorkloads = {
      "large", "hot-row", "large", "phantom", "mixed", "reference"};
  runtime::Random& random = universe->random();
  const runtime::SmallThresholds thresholds(random.Next());
  const absl::string_view workload = kWorkloads[universe->seed() % kWorkloads.size()];
  const auto adjust = [&random](TransactionNodeOptions* node) {
    DrawSmallLimits(&random, &node->of_host.host, &node->shards, &node->gateway);
  };
  // With the smallest thresholds, a page has two rows and a slice has 16 bytes. The 100 rows of
  // `large` and its two values of 700 bytes then take about 150 round trips, or 300 messages.
  const bool large = workload == "large";
  RunReshaped(universe, {.workload = workload,
                         .together = true,
                         .sizes = large ? Sizes::kSmallBuffers : Sizes::kDrawn,
                         .full_read_messages = large ? 300 : 0,
                         .adjust = adjust});
}

void RunHandOverScenario(simulated::Universe* universe) {
  TransactionCluster cluster(
      universe,
      {.workload = "hand-over", .reshapes = true, .faultless = true, .sizes = Sizes::kDefault});
  cluster.Open();
  universe->RunFor(kTransactionChaos);
  cluster.Settle();
  cluster.DemandRest();
  cluster.Judge();
}

}  // namespace simulation
