// Scenario sql-regions: the bank with its accounts partitioned by region, under all tolerated
// faults and the loss of whole regions.
//
// Each region's partition has a placement of its own, with witnesses and read-only replicas among
// its members. Accounts move between the partitions with their interleaved rows and index entries
// (SC-FAMILY). The checks are those of sql-bank and of workload/sql/transactions/sql_moves.h, and
// these:
//
// - While a region stays lost, placements that should survive that go on serving.
// - The placements are altered under faults. Once those have healed, all are met (SH-PLACE).
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "runtime/base/status_macros.h"
#include "runtime/metrics/metrics.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/schema_leftovers.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/nodes/servers/session_connection.h"
#include "simulation/protocol/frame/drawn_options.h"
#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/frame/region_harms.h"
#include "simulation/protocol/frame/steering.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "simulation/protocol/story/testimony.h"
#include "sql/engine/types/error.h"
#include "workload/sql/transactions/sql_bank.h"
#include "workload/sql/transactions/sql_moves.h"

namespace simulation {

namespace {

using runtime::Task;
using namespace std::chrono_literals;

// Clients retry long enough to outlast the faults and the clocks' recovery.
constexpr runtime::Duration kRegionsPatience = 150s;

// The arguments of a placement. $0 is its home region, and $1 and $2 are the next two.
struct PlacementShape {
  const char* arguments;
  int regions;  // The number of regions that it needs,
  int nodes;    // and of nodes in each.
  bool survives_region;
};

constexpr PlacementShape kPlacementShapes[] = {
    {"voters => '$0, $1, $2'", 3, 1, true},
    {"voters => '$0, $1', witnesses => '$2'", 3, 1, true},
    {"voters => '$0, $2', witnesses => '$1', read_only => '$1'", 3, 2, true},
    {"voters => '$0=2, $1=2', witnesses => '$2', read_only => '$2'", 3, 2, true},
    {"voters => '$0=2', witnesses => '$1', read_only => '$1'", 2, 2, false},
    {"voters => '$0', read_only => '$1', survive => 'nothing'", 2, 1, false},
    {"voters => '$0', survive => 'nothing'", 1, 1, false},
};

// Gives each region a placement with its name, and changes those at random.
class RegionPlacer {
 public:
  RegionPlacer(simulated::Universe* universe, SessionConnector* connector,
               runtime::Duration copying_max)
      : universe_(*universe), client_(connector, kRegionsPatience), copying_max_(copying_max) {
    std::map<std::string, int> nodes;
    for (const auto& [id, world] : universe->nodes())
      ++nodes[std::string(universe->wire().links().RegionOf(id))];
    for (const auto& [region, count] : nodes) {
      regions_.push_back(region);
      nodes_each_ = regions_.size() == 1 ? count : std::min(nodes_each_, count);
    }
  }

  const std::vector<std::string>& regions() const { return regions_; }
  // Whether the placements of Create() survive the loss of a region.
  bool can_survive() const { return regions_.size() >= 3; }

  Task<absl::Status> Create() {
    CO_RETURN_IF_ERROR(co_await AwaitNoRow(
        "SELECT 'a node has no region' FROM isochron.nodes WHERE region IS NULL"));
    for (size_t home = 0; home < regions_.size(); ++home)
      CO_RETURN_IF_ERROR(co_await Place("create_placement", home, can_survive()));
    co_return absl::OkStatus();
  }

  Task<absl::Status> Alter(int times) {
    for (int i = 0; i < times; ++i) {
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random_.Exponential(3s)));
      const auto home = static_cast<size_t>(random_.Uniform(0, std::ssize(regions_) - 1));
      CO_RETURN_IF_ERROR(co_await Place("alter_placement", home, /*must_survive=*/false));
    }
    co_return absl::OkStatus();
  }

  Task<absl::Status> AwaitMet() {
    CO_RETURN_IF_ERROR(co_await AwaitNoRow(
        "SELECT name || ': ' || unmet FROM isochron.named_placements WHERE NOT met"));
    CO_ASSIGN_OR_RETURN(const auto roles, co_await client_.Run(R"(
        SELECT FROM isochron.shards WHERE cardinality(witnesses) > 0;
        SELECT FROM isochron.shards WHERE cardinality(read_only) > 0)"));
    if (!roles.front().rows.empty()) universe_.experiments().Probe("simulation.placed_witness");
    if (!roles.back().rows.empty()) universe_.experiments().Probe("simulation.placed_read_only");
    co_return absl::OkStatus();
  }

 private:
  Task<absl::Status> Place(std::string function, size_t home, bool must_survive) {
    std::vector<const char*> fitting;
    for (const PlacementShape& shape : kPlacementShapes) {
      if (shape.regions <= std::ssize(regions_) && shape.nodes <= nodes_each_ &&
          (shape.survives_region || !must_survive)) {
        fitting.push_back(shape.arguments);
      }
    }
    const auto region = [&](size_t step) { return regions_[(home + step) % regions_.size()]; };
    const std::string arguments =
        absl::Substitute(fitting[static_cast<size_t>(random_.Uniform(0, std::ssize(fitting) - 1))],
                         region(0), region(1), region(2));
    const auto done = co_await client_.Run(
        absl::StrCat("SELECT isochron.", function, "('", region(0), "', ", arguments, ")"));
    // An earlier attempt may have committed.
    if (done.ok() || sql::HasState(done.status(), sql::sqlstate::kDuplicateObject))
      co_return absl::OkStatus();
    co_return done.status();
  }

  double SnapshotBytesReceived() {
    double bytes = 0;
    for (const auto& [id, world] : universe_.nodes()) {
      if (!world->running()) continue;
      bytes += world->metrics().GetCounter("isochron_paxos_snapshot_bytes_total", "", {}).value();
    }
    return bytes;
  }

  // The query's rows say what is still missing. With tiny chunks, a copy between regions takes
  // hundreds of round trips. So seconds in which chunks arrive do not count, up to `copying_max_`.
  Task<absl::Status> AwaitNoRow(std::string query) {
    constexpr runtime::Duration kWaitMax = 50s;
    runtime::Duration waited{};
    runtime::Duration copying{};
    while (true) {
      const double received = SnapshotBytesReceived();
      CO_ASSIGN_OR_RETURN(const auto found, co_await client_.Run(query));
      if (found.front().rows.empty()) co_return absl::OkStatus();
      if (waited >= kWaitMax + std::min(copying, copying_max_))
        co_return absl::DataLossError("SH-PLACE: " + found.front().rows[0][0].value_or(""));
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(1s));
      waited += 1s;
      if (SnapshotBytesReceived() > received) copying += 1s;
    }
  }

  simulated::Universe& universe_;
  runtime::Random random_ = universe_.random().Fork();
  workload::PatientClient client_;
  const runtime::Duration copying_max_;
  std::vector<std::string> regions_;
  int nodes_each_ = 0;
};

std::vector<Harm> HarmsOfRegions(simulated::Universe* universe) {
  return Only({"crash-region", "cut-off-region"},
              WithRegionHarms(universe, AllOf({ProcessHarms(universe), NetworkHarms(universe)})));
}

// Crashes a region, and restarts it only after the others have committed transfers and moves. Each
// of those locks rows in all partitions.
void OutliveRegion(simulated::Universe* universe, const workload::SqlBank& bank,
                   const workload::SqlMoves& moves) {
  const runtime::NodeId victim(
      static_cast<uint32_t>(universe->random().Uniform(1, std::ssize(universe->nodes()))));
  const auto restart = HarmsOfRegions(universe).front().inflict(&universe->node(victim));
  // Commits that were under way prove nothing.
  universe->RunFor(3s);
  const auto transfers = bank.figures().transfers;
  const uint64_t moved = moves.moves();
  const auto served = [&] { return bank.figures().transfers > transfers && moves.moves() > moved; };
  if (!universe->RunUntil(served, 90s) && universe->violation().ok())
    universe->Fail("SH-PLACE: placements that should survive a region do not serve without one");
  restart();
}

void RunRegions(simulated::Universe* universe) {
  ServerCluster cluster(universe);
  SessionConnector connector(universe);
  checker::HistoryRecorder history = TimedRecorder(universe);
  runtime::Random& random = universe->random();
  // A shard changes one member at a time, and each node may need a copy.
  const runtime::Duration copying_max = cluster.nodes() * cluster.LongestCopy();
  RegionPlacer placer(universe, &connector, copying_max);
  workload::SqlBankOptions options{.accounts = OneOf<int>(&random, {6, 20}),
                                   .clients = 2,
                                   .auditors = 1,
                                   .patience = kRegionsPatience,
                                   .history = &history};
  for (const std::string& region : placer.regions())
    options.regions[region] = absl::StrCat("placement = '", region, "'");
  workload::SqlBank bank(random.Fork(), &connector, options);
  workload::SqlMoves moves(
      random.Fork(), &connector,
      {.accounts = options.accounts, .regions = placer.regions(), .patience = kRegionsPatience});
  const auto run = [&cluster](Task<absl::Status> step, const char* complaint) {
    cluster.Begin(std::move(step));
    cluster.DemandEnd(complaint);
  };
  const auto meet_placements = [&](const char* complaint) {
    cluster.Begin(placer.AwaitMet());
    cluster.DemandEnd(complaint, copying_max);
  };
  cluster.Open();
  run(placer.Create(), "the placements cannot be made although nothing has happened");
  run(bank.Open(), "the accounts cannot be made although nothing has happened");
  run(moves.Open(), "the cards cannot be made although nothing has happened");
  meet_placements("the placements are not met although nothing has happened");
  cluster.Begin(bank.Work(3600s));
  cluster.Begin(moves.Work());
  // Faults stall the clients, so most races between them happen before the first fault.
  universe->RunFor(10s);
  if (placer.can_survive()) OutliveRegion(universe, bank, moves);
  cluster.Begin(placer.Alter(/*times=*/4));
  cluster.Chaos(HarmsOfRegions(universe), 10s);
  cluster.Chaos(AllOf({ProcessHarms(universe), ClockHarms(universe), NetworkHarms(universe),
                       DiskHarms(universe), LeadHarms(universe)}),
                10s);
  cluster.Settle();
  bank.Stop();
  moves.Stop();
  cluster.DemandEnd("a client waits for an answer long after all has healed");
  meet_placements("the placements are not met long after all has healed");
  cluster.Begin(bank.Close());
  run(moves.Close(), "what was written cannot be read");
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
          "accounts move between placements with their children, while regions are lost",
          RunRegions,
          {"workload.account_moved", "workload.payment_too_late", "simulation.region_crashed",
           "simulation.region_cut_off", "simulation.placed_witness", "simulation.placed_read_only"},
          {"us", "eu", "asia", "us", "eu", "asia"}};
}

}  // namespace simulation
