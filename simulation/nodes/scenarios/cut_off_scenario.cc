// sql-cut-off: the last node's region is cut off for longer than a schema lease (SC-REGION).
//
// Its clients insert into a home table, whose default says which edition of the table they have
// used. A client on the other side keeps making new editions. No insert may use an older one than
// was acknowledged before it began, and no count may lack an acknowledged insert.
//
// In the first cut, each of the region's nodes must go on, and so must changes of another table.
// Before the second, one of them may miss a change. In it, that node may restart.
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/node_client.h"
#include "simulation/nodes/servers/server_cluster.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

class HomeClients {
 public:
  explicit HomeClients(simulated::Universe* universe)
      : universe_(*universe), random_(universe->random().Fork()) {}

  runtime::Task<absl::Status> Open(std::string region, size_t replicas) {
    NodeClient client(&universe_, 0);
    co_await client.Insist(absl::StrCat(
        "CREATE TABLE IF NOT EXISTS home (id serial PRIMARY KEY, edition int DEFAULT 0) "
        "WITH (zones = '",
        region, "', replicas = ", replicas, "); CREATE TABLE IF NOT EXISTS other (edition int)"));
    co_await client.Insist("SELECT count(*) FROM isochron.shards WHERE tables = 'home'", 1);
    co_await client.Insist("SELECT count(*) FROM isochron.placements WHERE unmet <> ''", 0);
    co_return absl::OkStatus();
  }

  runtime::Task<absl::Status> Insert(size_t node) {
    for (NodeClient client(&universe_, node); co_await Pause(400ms);) {
      const int64_t edition = edition_;
      const int64_t rows = rows_;
      const auto used = co_await client.Ask("INSERT INTO home DEFAULT VALUES RETURNING edition");
      if (!used) continue;
      ++rows_;
      inserted_at_[node] = universe_.now();
      if (used->front() < edition) {
        co_return absl::DataLossError(absl::StrCat("SC-REGION: an insert uses edition ",
                                                   used->front(), " after edition ", edition));
      }
      if (!random_.Chance(0.2)) continue;
      const auto count = co_await client.Ask("SELECT count(*) FROM home");
      if (count && count->front() <= rows) {
        co_return absl::DataLossError("TX-EXTERNAL: a count lacks an acknowledged insert");
      }
    }
    co_return absl::OkStatus();
  }

  runtime::Task<absl::Status> Change(std::string table) {
    int64_t next = 0;
    for (NodeClient client(&universe_, 0); co_await Pause(1s);) {
      const std::string text =
          absl::StrCat("ALTER TABLE ", table, " ALTER edition SET DEFAULT ", ++next);
      if (!co_await client.Ask(text)) continue;
      if (table == "home") edition_ = next;
      if (table != "home") other_changed_at_ = universe_.now();
    }
    co_return absl::OkStatus();
  }

  void DemandProgressSince(runtime::MonotonicTime since, size_t nodes) {
    const auto is_recent = [since](const auto& one) { return one.second > since; };
    if (static_cast<size_t>(std::ranges::count_if(inserted_at_, is_recent)) < nodes) {
      universe_.Fail("SC-REGION: a node that is cut off does not serve its region's table");
    } else if (other_changed_at_ < since) {
      universe_.Fail("SC-REGION: a change of another table waits for a region that is cut off");
    }
  }
  void Stop() { stopped_ = true; }

 private:
  // Returns whether the clients go on.
  runtime::Task<bool> Pause(runtime::Duration longest) {
    const runtime::Duration length = random_.Uniform(runtime::Duration(0), longest);
    co_return (co_await runtime::SleepFor(length)).ok() && !stopped_;
  }

  simulated::Universe& universe_;
  runtime::Random random_;
  int64_t edition_ = 0;  // These two count what has been acknowledged.
  int64_t rows_ = 0;
  std::map<size_t, runtime::MonotonicTime> inserted_at_;  // By node.
  runtime::MonotonicTime other_changed_at_;
  bool stopped_ = false;
};

void RunSqlCutOff(simulated::Universe* universe) {
  ServerCluster cluster(universe);
  // As on a real node, a call outlasts an election.
  cluster.node_options().host = {};
  cluster.node_options().gateway.call_max = server::NodeOptions().gateway.call_max;
  const runtime::Geography& geography = universe->options().geography;
  const runtime::NodeId last = universe->nodes().rbegin()->first;
  std::vector<runtime::NodeId> inside;
  std::vector<runtime::NodeId> outside;
  std::vector<runtime::NodeId> all_but_last;
  for (const auto& [id, node] : universe->nodes()) {
    (geography.RegionOf(id) == geography.RegionOf(last) ? inside : outside).push_back(id);
    if (id != last) all_but_last.push_back(id);
  }
  HomeClients clients(universe);
  cluster.Open();
  cluster.Begin(clients.Open(geography.RegionOf(last), inside.size() < 3 ? 1 : 3));
  cluster.DemandEnd("the table does not reach its region");
  for (const runtime::NodeId id : inside) cluster.Begin(clients.Insert(id.value() - 1));
  universe->RunFor(10s);

  universe->Partition({inside, outside});
  cluster.Begin(clients.Change("home"));
  cluster.Begin(clients.Change("other"));
  universe->RunFor(28s);
  clients.DemandProgressSince(universe->now() - 8s, inside.size());
  universe->Partition({});
  universe->RunFor(10s);

  runtime::Random& random = universe->random();
  if (random.Chance(0.5)) {
    universe->Partition({{last}, all_but_last});
    universe->RunFor(12s);
  }
  universe->Partition({inside, outside});
  universe->RunFor(random.Uniform(runtime::Duration(1s), runtime::Duration(8s)));
  if (random.Chance(0.5)) {
    universe->node(last).Crash();
    universe->node(last).Restart();
  }
  universe->RunFor(10s);
  universe->Partition({});
  universe->RunFor(5s);
  cluster.Settle();
  clients.Stop();
  cluster.DemandEnd("a client waits for an answer long after all has healed");
}

}  // namespace

Scenario SqlCutOffScenario() {
  return {.name = "sql-cut-off",
          .summary = "a region is cut off: it serves its tables, and never with an old schema",
          .run = RunSqlCutOff,
          .required_probes = {"sql.region_lease_renewed"},
          .regions = {"us", "asia", "eu", "eu", "eu"}};
}

}  // namespace simulation
