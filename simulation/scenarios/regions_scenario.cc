// Scenario sql-regions: the bank with its accounts partitioned by region, under all tolerated
// faults and the loss of whole regions.
//
// Each region's partition has a placement of its own. Accounts move between the partitions with
// their interleaved rows and index entries (SC-FAMILY). The checks are those of sql-bank and of
// workload/sql_moves.h.
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "simulation/frame/drawn_options.h"
#include "simulation/frame/nemesis.h"
#include "simulation/frame/region_harms.h"
#include "simulation/frame/steering.h"
#include "simulation/paxos/paxos_harms.h"
#include "simulation/scenarios/scenario_list.h"
#include "simulation/servers/schema_leftovers.h"
#include "simulation/servers/session_connection.h"
#include "simulation/story/testimony.h"
#include "simulation/transactions/server_cluster.h"
#include "workload/sql_bank.h"
#include "workload/sql_moves.h"

namespace simulation {

namespace {

using namespace std::chrono_literals;

// Clients retry long enough to outlast the faults and the clocks' recovery.
constexpr runtime::Duration kRegionsPatience = 150s;

std::vector<std::string> DistinctRegions(const simulated::Universe& universe) {
  const std::vector<std::string>& dealt = universe.options().geography.regions();
  const std::set<std::string> distinct(dealt.begin(), dealt.end());
  return {distinct.begin(), distinct.end()};
}

void RunRegions(simulated::Universe* universe) {
  ServerCluster cluster(universe);
  SessionConnector connector(universe);
  checker::HistoryRecorder history = TimedRecorder(universe);
  runtime::Random& random = universe->random();
  const std::vector<std::string> regions = DistinctRegions(*universe);
  workload::SqlBankOptions options{.accounts = OneOf<int>(&random, {6, 20}),
                                   .clients = 2,
                                   .auditors = 1,
                                   .patience = kRegionsPatience,
                                   .history = &history};
  for (const std::string& region : regions)
    options.regions[region] = absl::StrCat("leader_zone = '", region, "'");
  workload::SqlBank bank(random.Fork(), &connector, options);
  workload::SqlMoves moves(
      random.Fork(), &connector,
      {.accounts = options.accounts, .regions = regions, .patience = kRegionsPatience});
  cluster.Open();
  cluster.Begin(bank.Open());
  cluster.DemandEnd("the accounts cannot be made although nothing has happened");
  cluster.Begin(moves.Open());
  cluster.DemandEnd("the cards cannot be made although nothing has happened");
  cluster.Begin(bank.Work(3600s));
  cluster.Begin(moves.Work());
  // Faults stall the clients, so most races between them happen before the first fault.
  universe->RunFor(10s);
  // The only harms of this phase strike whole regions.
  cluster.Chaos(
      Only({"crash-region", "cut-off-region"},
           WithRegionHarms(universe, AllOf({ProcessHarms(universe), NetworkHarms(universe)}))),
      10s);
  cluster.Chaos(AllOf({ProcessHarms(universe), ClockHarms(universe), NetworkHarms(universe),
                       DiskHarms(universe), LeadHarms(universe)}),
                10s);
  cluster.Settle();
  bank.Stop();
  moves.Stop();
  cluster.DemandEnd("a client waits for an answer long after all has healed");
  cluster.Begin(bank.Close());
  cluster.Begin(moves.Close());
  cluster.DemandEnd("what was written cannot be read");
  DemandNoLeftovers(universe);
  cluster.DemandRest();
  universe->Note(bank.figures().transfers);
  universe->Note(moves.moves());
  universe->Note(moves.payments());
  if (moves.moves() > 0) universe->experiments().Probe("workload.account_moved");
  if (moves.too_late() > 0) universe->experiments().Probe("workload.payment_too_late");
  if (bank.figures().transfers > 0 && universe->violation().ok())
    JudgeSqlHistory(universe, history.Take());
}

}  // namespace

Scenario SqlRegionsScenario() {
  return {"sql-regions",
          "accounts move between regions with their children, while regions are lost",
          RunRegions,
          {"workload.account_moved", "workload.payment_too_late", "simulation.region_crashed",
           "simulation.region_cut_off"},
          {"us", "eu", "asia"}};
}

}  // namespace simulation
