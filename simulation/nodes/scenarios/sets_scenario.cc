// sql-sets: another SQL scenario, with its own faults and checks, while the shards of its tables
// are split into sets of ranges. The seeds take these scenarios in turn. A run fails without such a
// split. Those of a standby are split too, and at other keys than the first cluster's.
#include <array>
#include <chrono>
#include <cstdint>
#include <iterator>

#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/server_node.h"
#include "simulation/nodes/servers/set_splitter.h"

namespace simulation {
namespace {

constexpr char kSplitTables[] = "simulation.tables_split_into_sets";
constexpr char kSplitStandby[] = "simulation.standby_split_into_sets";
constexpr uint64_t kSetSplitsMax = 12;

uint64_t CountSetSplits(const simulated::Universe& universe) {
  const auto found = universe.probes().find(kSplitTables);
  return found == universe.probes().end() ? 0 : found->second;
}

// Faults and other changes of the shards explain the refusals.
runtime::Task<void> TrySplitIntoSets(server::Node* node, const char* probe) {
  if ((co_await SplitIntoSets(node)).ok()) node->world().experiments().Probe(probe);
}

runtime::Task<void> KeepSplittingIntoSets(simulated::Universe* universe, runtime::Random random) {
  while (CountSetSplits(*universe) < kSetSplitsMax) {
    // The first copy of a standby or a subscription comes early, and is short.
    const runtime::Duration pause =
        std::chrono::milliseconds(CountSetSplits(*universe) < 2 ? 300 : 1500);
    if (!(co_await runtime::SleepFor(random.Exponential(pause))).ok()) co_return;
    const auto& nodes = universe->nodes();
    if (nodes.empty()) continue;
    ServerNode* const server =
        FindServerNode(*std::next(nodes.begin(), random.Uniform(0, std::ssize(nodes) - 1))->second);
    if (server == nullptr || server->node() == nullptr) continue;
    server->SpawnWhileOpen(TrySplitIntoSets(
        server->node(), server->founding().is_second ? kSplitStandby : kSplitTables));
  }
}

void RunSqlSets(simulated::Universe* universe) {
  // Their number is prime, because some choose their own variants by a remainder of the seed.
  static constexpr std::array kScenarios = {"sql-backup", "sql-standby", "sql-subscription",
                                            "sql-stream", "sql-load"};
  universe->Spawn(KeepSplittingIntoSets(universe, universe->random().Fork()));
  FindScenario(kScenarios[universe->seed() % kScenarios.size()])->run(universe);
  if (CountSetSplits(*universe) == 0) universe->Fail("SH-SPLIT: no shard was split into sets");
}

}  // namespace

Scenario SqlSetsScenario() {
  return {"sql-sets",
          "standbys, subscriptions, streams, backups and loads across splits into sets",
          RunSqlSets,
          {kSplitTables, kSplitStandby}};
}

}  // namespace simulation
