// Scenarios cycles and wound-wait: many clients transfer money among a few accounts, and lock them
// in any order and mode. The faults and checks are those of bank, and deadlock_watcher.h watches.
//
// cycles: lock waits have no time limit, so only the detector ends a deadlock. In half of the runs,
// shards also split, merge and move.
//
// wound-wait: the leaders are in wound-wait mode.
#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "simulation/protocol/scenarios/scenario_list.h"
#include "simulation/protocol/transactions/deadlock_watcher.h"
#include "simulation/protocol/transactions/transaction_cluster.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

void RunContended(simulated::Universe* universe, bool wound_wait) {
  const auto adjust = [wound_wait](TransactionNodeOptions* node) {
    node->clients = 3;
    node->client.rest = 60ms;
    node->client.timing.patient = true;
    node->shards.participant.wound_wait = wound_wait;
  };
  // A merge waits for younger transactions even under wound-wait.
  const bool reshapes = !wound_wait && universe->random().Chance(0.5);
  DeadlockWatcher watcher(universe, wound_wait);
  TransactionCluster cluster(universe,
                             {.workload = "bank", .reshapes = reshapes, .adjust = adjust});
  cluster.Open();
  cluster.Chaos(AllOf({ProcessHarms(universe), NetworkHarms(universe), LeadHarms(universe),
                       RestlessLeadHarms(universe)}),
                8s);
  cluster.Settle();
  cluster.DemandLife();
  // A request repeats its probe every second, and a node may need as long to find a new leader.
  watcher.DemandProgress(3s);
  universe->RunFor(4s);
  cluster.DemandRest();
  cluster.Judge();
}

void RunCycles(simulated::Universe* universe) { RunContended(universe, /*wound_wait=*/false); }
void RunWoundWait(simulated::Universe* universe) { RunContended(universe, /*wound_wait=*/true); }

}  // namespace

Scenario CyclesScenario() {
  return {"cycles",
          "deadlocks over shards: only the youngest of a cycle aborts, and no cycle lasts",
          RunCycles,
          {"txn.deadlock", "txn.cycle_undone_by_passing", "txn.cycle_was_gone"}};
}

Scenario WoundWaitScenario() {
  return {"wound-wait", "transfers in wound-wait mode: no transactions ever wait in a cycle",
          RunWoundWait};
}

}  // namespace simulation
