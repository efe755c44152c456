// Scenarios sql-constraints and sql-levels: what SQL clients are shown, under all tolerated faults.
//
// sql-constraints: no result or error comes from a state that never existed, also in a transaction
// that fails or rolls back (TX-TRUE-READS). Unique and foreign keys hold.
//
// sql-levels: the same while each block draws its isolation level, beside appends to lists. The
// checker gives each transaction of their history the guarantees of its own level.
#include <optional>

#include "simulation/nodes/scenarios/drawn_buckets.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/nodes/servers/session_connection.h"
#include "simulation/protocol/frame/drawn_options.h"
#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "simulation/protocol/story/testimony.h"
#include "workload/sql/transactions/sql_appends.h"
#include "workload/sql/transactions/sql_constraints.h"

namespace simulation {

namespace {

using namespace std::chrono_literals;

// Clients retry long enough to outlast the faults and the clocks' recovery.
constexpr runtime::Duration kIsolationPatience = 150s;

void RunAtLevels(simulated::Universe* universe, workload::SqlLevels levels) {
  ServerCluster cluster(universe);
  SessionConnector connector(universe);
  checker::HistoryRecorder history = TimedRecorder(universe);
  runtime::Random& random = universe->random();
  workload::SqlConstraints constraints(random.Fork(), &connector,
                                       {.clients = static_cast<int>(random.Uniform(3, 5)),
                                        .levels = levels,
                                        .buckets = DrawnBuckets(*universe),
                                        .patience = kIsolationPatience});
  // Wounds take locks away without any fault.
  cluster.node_options().shards.participant.wound_wait = random.Chance(0.4);
  std::optional<workload::SqlAppends> appends;
  if (levels == workload::SqlLevels::kMixed) {
    appends.emplace(random.Fork(), &connector, &history,
                    workload::SqlAppendsOptions{.lists = OneOf<int>(&random, {3, 6}),
                                                .shards = static_cast<int>(random.Uniform(1, 3)),
                                                .patience = kIsolationPatience,
                                                .levels = levels});
  }
  cluster.Open();
  cluster.Begin(constraints.Open());
  if (appends) cluster.Begin(appends->Open());
  cluster.DemandEnd("the tables cannot be made although nothing has happened");
  cluster.Begin(constraints.Work());
  if (appends) cluster.Begin(appends->Work());
  // Faults stall the clients, so most races between them happen before the first fault.
  universe->RunFor(4s);
  cluster.Chaos(AllOf({ProcessHarms(universe), ClockHarms(universe), NetworkHarms(universe),
                       DiskHarms(universe), LeadHarms(universe)}),
                10s);
  cluster.Settle();
  constraints.Stop();
  if (appends) appends->Stop();
  cluster.DemandEnd("a client waits for an answer long after all has healed");
  cluster.Begin(constraints.Close());
  if (appends) cluster.Begin(appends->Close());
  cluster.DemandEnd("what was written cannot be read");
  cluster.DemandRest();
  const workload::SqlConstraintsFigures& figures = constraints.figures();
  universe->Note(figures.committed);
  if (figures.committed > 0) universe->experiments().Probe("workload.block_committed");
  if (figures.refused > 0) universe->experiments().Probe("workload.constraint_refused");
  if (appends && universe->violation().ok()) JudgeSqlHistory(universe, history.Take());
}

}  // namespace

Scenario SqlConstraintsScenario() {
  return {"sql-constraints",
          "blocks that fail or roll back: no false total or error, and constraints hold",
          [](simulated::Universe* universe) {
            RunAtLevels(universe, workload::SqlLevels::kSerializable);
          },
          {"workload.block_committed", "workload.constraint_refused"}};
}

Scenario SqlLevelsScenario() {
  return {"sql-levels",
          "blocks at three isolation levels: each gets its guarantees, and constraints hold",
          [](simulated::Universe* universe) { RunAtLevels(universe, workload::SqlLevels::kMixed); },
          {"workload.block_committed", "workload.constraint_refused"}};
}

}  // namespace simulation
