// Scenario sql-broken-link: single links between complete nodes fail while SQL transfers run.
//
// First, links fail and heal among crashes and leader changes. Then links stay cut, and NET-RELAY
// requires progress: through every node, a transaction over all shards commits and is read back.
// When the links heal, all routes become direct again. The transfers are strictly serializable
// throughout.
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/metrics/metrics.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/nodes/servers/session_connection.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "simulation/protocol/story/testimony.h"
#include "workload/checker/history_builder.h"
#include "workload/sql/transactions/sql_bank.h"

namespace simulation {
namespace {

using runtime::NodeId;
using runtime::Task;
using simulated::Universe;
using namespace std::chrono_literals;

// Leaves room for an election, and for a client that loses its connection.
constexpr runtime::Duration kProgressWithin = 15s;
constexpr runtime::Duration kDirectWithin = 5s;
constexpr runtime::Duration kLinkChaos = 6s;

// The node `steps` places after `node`, in a circle.
NodeId NodeAfter(const Universe& universe, NodeId node, int64_t steps) {
  const auto count = static_cast<int64_t>(universe.nodes().size());
  return NodeId(static_cast<uint32_t>((node.value() - 1 + steps) % count + 1));
}

NodeId DrawOtherNode(Universe* universe, NodeId node) {
  const auto others = static_cast<int64_t>(universe->nodes().size()) - 1;
  return NodeAfter(*universe, node, universe->random().Uniform(1, others));
}

// Cuts one direction or both, and returns the repair.
std::function<void()> CutLink(Universe* universe, NodeId a, NodeId b) {
  const int64_t directions = universe->random().Uniform(0, 3);
  universe->link(a, b).cut = directions != 0;
  universe->link(b, a).cut = directions != 1;
  universe->Trace(absl::StrCat("cut the link of n", a.value(), " and n", b.value()));
  return [universe, a, b] { universe->link(a, b).cut = universe->link(b, a).cut = false; };
}

std::vector<Harm> LinkHarms(Universe* universe) {
  return {{"cut-link", [universe](simulated::NodeWorld* node) {
             return CutLink(universe, node->node(), DrawOtherNode(universe, node->node()));
           }}};
}

// Cuts links of one node, and leaves at least one. Any two nodes still have a common neighbour.
void CutLinksOfOneNode(Universe* universe) {
  const auto count = static_cast<int64_t>(universe->nodes().size());
  const NodeId node(static_cast<uint32_t>(universe->random().Uniform(1, count)));
  const int64_t first = universe->random().Uniform(0, count - 2);
  const int64_t cuts = universe->random().Uniform(1, count - 2);
  for (int64_t i = first; i < first + cuts; ++i) {
    CutLink(universe, node, NodeAfter(*universe, node, 1 + i % (count - 1)));
  }
}

// Repeats an idempotent statement through one node until it succeeds.
Task<absl::StatusOr<workload::SqlResult>> RunThrough(Universe* universe, int node_index,
                                                     std::string statement) {
  while (true) {
    SessionConnector connector(universe, static_cast<size_t>(node_index));
    if (const auto connection = co_await connector.Connect(); connection.ok()) {
      const auto results = co_await (*connection)->Run(statement);
      if (results.ok()) co_return results->back();
    }
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(50ms));
  }
}

Task<absl::Status> CreateProgressTable(Universe* universe) {
  co_return (co_await RunThrough(universe, 0,
                                 "CREATE TABLE IF NOT EXISTS progress (id int PRIMARY KEY) "
                                 "WITH (split_at = '(100), (200)')"))
      .status();
}

Task<absl::Status> WriteAndReadAllShards(Universe* universe, int node_index, int key,
                                         std::shared_ptr<int> done) {
  const std::string insert = absl::StrCat("INSERT INTO progress VALUES (", key, "), (", key + 100,
                                          "), (", key + 200, ") ON CONFLICT DO NOTHING");
  CO_RETURN_IF_ERROR((co_await RunThrough(universe, node_index, insert)).status());
  const std::string select = absl::StrCat("SELECT id FROM progress WHERE id % 100 = ", key);
  CO_ASSIGN_OR_RETURN(const workload::SqlResult read,
                      co_await RunThrough(universe, node_index, select));
  if (read.rows.size() != 3) co_return absl::DataLossError("a read misses acknowledged rows");
  ++*done;
  co_return absl::OkStatus();
}

void DemandProgress(Universe* universe, ServerCluster* cluster, int round) {
  const auto done = std::make_shared<int>(0);
  for (int i = 0; i < cluster->nodes(); ++i) {
    cluster->Begin(WriteAndReadAllShards(universe, i, round * cluster->nodes() + i, done));
  }
  if (universe->RunUntil([&] { return *done == cluster->nodes(); }, kProgressWithin)) return;
  universe->Fail(absl::StrCat("NET-RELAY: with broken links, only ", *done, " of ",
                              cluster->nodes(), " nodes can write and read all shards"));
}

void DemandDirectRoutes(Universe* universe) {
  universe->RunFor(kDirectWithin);
  for (const auto& [id, node] : universe->nodes()) {
    if (!universe->violation().ok()) return;
    if (node->metrics().GetGauge("isochron_peers_relayed", "", {}).value() == 0) continue;
    universe->Fail(absl::StrCat("NET-RELAY: node ", id.value(), " still avoids a healed link"));
  }
}

}  // namespace

void RunBrokenLinkScenario(Universe* universe) {
  ServerCluster cluster(universe);
  SessionConnector connector(universe);
  checker::HistoryRecorder history = TimedRecorder(universe);
  workload::SqlBank bank(universe->random().Fork(), &connector,
                         {.accounts = 10,
                          .clients = 2,
                          .auditors = 1,
                          .shards = 3,
                          .patience = 150s,
                          .history = &history});
  cluster.Open();
  cluster.Begin(bank.Open());
  cluster.DemandEnd("the bank's tables cannot be created before any fault");
  cluster.Begin(CreateProgressTable(universe));
  cluster.DemandEnd("a table cannot be created before any fault");
  cluster.Begin(bank.Work(1h));
  cluster.Chaos(AllOf({LinkHarms(universe), LinkHarms(universe), LinkHarms(universe),
                       ProcessHarms(universe), LeadHarms(universe)}),
                kLinkChaos);
  cluster.Settle();
  // The second round may cut the link to a relay chosen in the first.
  for (int round = 0; round < 2; ++round) {
    universe->Heal();
    CutLinksOfOneNode(universe);
    DemandProgress(universe, &cluster, round);
  }
  bank.Stop();
  cluster.DemandEnd("NET-RELAY: a transfer does not end while links are broken");
  cluster.Begin(bank.Close());
  cluster.DemandEnd("NET-RELAY: the accounts cannot be read while links are broken");
  cluster.DemandRest();
  universe->Heal();
  DemandDirectRoutes(universe);
  universe->Note(bank.figures().transfers);
  if (bank.figures().transfers == 0 || !universe->violation().ok()) return;
  JudgeSqlHistory(universe, history.Take());
}

}  // namespace simulation
