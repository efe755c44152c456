// Scenario sql-across: the two features that save trips between regions, under all tolerated
// faults and the loss of whole regions.
//
// - Rows with a key across partitions move between regions (SC-ACROSS). The checks are those of
//   workload/sql/transactions/sql_addresses.h.
// - The nodes take turns at an advisory lock, and store its releases late (AL-LATE). Until the
//   first fault, each try must get the lock that the last holder has released. A try must never
//   get a lock that another session holds.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/scenarios/drawn_buckets.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/node_client.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/nodes/servers/session_connection.h"
#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "workload/sql/transactions/sql_addresses.h"

namespace simulation {

namespace {

using namespace std::chrono_literals;

// Clients retry long enough to outlast the faults and the clocks' recovery.
constexpr runtime::Duration kAcrossPatience = 150s;

// In each turn, one session takes an advisory lock, and a session on the next node tries it in
// vain. The first session then releases the lock, and the second is the holder of the next turn.
class LockTurns {
 public:
  explicit LockTurns(simulated::Universe* universe) : universe_(*universe) {}

  runtime::Task<absl::Status> Work() {
    const size_t nodes = universe_.nodes().size();
    for (size_t turn = 0; !stopped_; ++turn) {
      NodeClient holder(&universe_, turn % nodes);
      NodeClient rival(&universe_, (turn + 1) % nodes);
      if (co_await TakeTurn(&holder, &rival)) continue;
      // After an error, a session may hold the lock until its node's lease ends.
      ++lock_;
      if (!(co_await runtime::SleepFor(200ms)).ok()) break;
    }
    co_return absl::OkStatus();
  }

  // From now on a node may fail to report its release, so a try may find a free lock held.
  void ExpectFaults() { faultless_ = false; }
  void Stop() { stopped_ = true; }

 private:
  // Returns whether the lock was taken and released without an error.
  runtime::Task<bool> TakeTurn(NodeClient* holder, NodeClient* rival) {
    const std::string attempt = absl::StrCat("SELECT pg_try_advisory_xact_lock(", lock_, ")::int");
    const auto taken = co_await holder->Ask("BEGIN; " + attempt);
    if (!taken) co_return false;
    if (taken->front() == 0) {
      if (faultless_) universe_.Fail("AL-LATE: a try fails after the holder's COMMIT has returned");
      co_return false;
    }
    const auto also_taken = co_await rival->Ask(attempt);
    // The holder can commit a write only while its lock is valid.
    if (!co_await holder->Ask(absl::StrCat("INSERT INTO turns VALUES (", lock_, "); COMMIT")))
      co_return false;
    if (also_taken && also_taken->front() == 1)
      universe_.Fail("AL-LATE: a try gets a lock whose holder commits later");
    co_return also_taken.has_value();
  }

  simulated::Universe& universe_;
  int64_t lock_ = 1;
  bool faultless_ = true;
  bool stopped_ = false;
};

// Gives each region a placement with its name, and the leader. Each region has one of its voters.
runtime::Task<absl::Status> PlaceAcross(simulated::Universe* universe,
                                        std::vector<std::string> regions) {
  NodeClient client(universe, 0);
  co_await client.Insist("SELECT count(*) FROM isochron.nodes WHERE region IS NULL", 0);
  for (size_t home = 0; home < regions.size(); ++home) {
    std::vector<std::string> voters(regions.size() < 3 ? 1 : 3);
    for (size_t step = 0; step < voters.size(); ++step)
      voters[step] = regions[(home + step) % regions.size()];
    co_await client.Insist(absl::StrCat(
        "SELECT isochron.create_placement('", regions[home], "', voters => '",
        absl::StrJoin(voters, ", "), voters.size() == 1 ? "', survive => 'nothing" : "",
        "') WHERE NOT EXISTS (SELECT FROM isochron.named_placements WHERE name = '", regions[home],
        "')"));
  }
  co_await client.Insist("CREATE TABLE IF NOT EXISTS turns (lock bigint)");
  co_return absl::OkStatus();
}

runtime::Task<absl::Status> AwaitPlacedAcross(simulated::Universe* universe) {
  NodeClient client(universe, 0);
  co_await client.Insist("SELECT count(*) FROM isochron.named_placements WHERE NOT met", 0);
  co_return absl::OkStatus();
}

void RunAcross(simulated::Universe* universe) {
  ServerCluster cluster(universe);
  SessionConnector connector(universe);
  std::set<std::string> names;
  for (const auto& [id, world] : universe->nodes())
    names.insert(universe->wire().links().RegionOf(id));
  const std::vector<std::string> regions(names.begin(), names.end());
  workload::SqlAddresses addresses(
      universe->random().Fork(), &connector,
      {.regions = regions, .buckets = DrawnBuckets(*universe), .patience = kAcrossPatience});
  LockTurns turns(universe);
  cluster.Open();
  cluster.Begin(PlaceAcross(universe, regions));
  cluster.DemandEnd("the placements cannot be made although nothing has happened");
  cluster.Begin(addresses.Open());
  cluster.DemandEnd("the table cannot be made although nothing has happened");
  cluster.Begin(AwaitPlacedAcross(universe));
  cluster.DemandEnd("the placements are not met although nothing has happened");
  cluster.Begin(addresses.Work());
  cluster.Begin(turns.Work());
  // Faults stall the clients, so most races between them happen before the first fault.
  universe->RunFor(12s);
  turns.ExpectFaults();
  cluster.Chaos(AllOf({ProcessHarms(universe), ClockHarms(universe), NetworkHarms(universe),
                       DiskHarms(universe), LeadHarms(universe)}),
                10s);
  cluster.Settle();
  addresses.Stop();
  turns.Stop();
  cluster.DemandEnd("a client waits for an answer long after all has healed");
  cluster.Begin(addresses.Close());
  cluster.DemandEnd("what was written cannot be read");
  const workload::SqlAddressesFigures& figures = addresses.figures();
  universe->Note(figures.moved);
  universe->Note(figures.taken);
  if (figures.moved > 0) universe->experiments().Probe("workload.address_moved");
  if (figures.taken > 0) universe->experiments().Probe("workload.address_taken");
  if (figures.at_home > 0) universe->experiments().Probe("workload.address_at_home");
  if (figures.refused > 0) universe->experiments().Probe("workload.address_refused");
}

}  // namespace

Scenario SqlAcrossScenario() {
  return {.name = "sql-across",
          .summary = "far nodes share a unique key and an advisory lock: each has one owner",
          .run = RunAcross,
          .required_probes = {"workload.address_moved", "workload.address_taken",
                              "workload.address_refused", "workload.address_at_home",
                              "sql.advisory_release_learned"},
          .regions = {"us", "us-west", "eu"}};
}

}  // namespace simulation
