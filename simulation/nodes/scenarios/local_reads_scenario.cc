// sql-local-reads: a price list with local_reads, while nodes fail, its shards split and merge, and
// the parameter is turned off and on.
//
// TX-LOCAL-READS: the list has one price in two rows. A reader gets both alike, and never an older
// price than one that any client has been told.
// TX-PROMISED-ROWS: that also holds at a node without a replica, which reads its own copy.
// TX-PROMISED-READS: an order copies the price. The transaction that raises the price counts the
// orders at the old one, and no other may follow.
#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/node_client.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/frame/steering.h"
#include "simulation/protocol/paxos/paxos_harms.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

class PriceList {
 public:
  explicit PriceList(simulated::Universe* universe)
      : universe_(*universe), random_(universe->random().Fork()) {}

  runtime::Task<absl::Status> Open() {
    NodeClient client(&universe_, 0);
    co_await client.Insist(
        "CREATE TABLE IF NOT EXISTS prices (id int PRIMARY KEY, price int) WITH (local_reads);"
        "CREATE TABLE IF NOT EXISTS orders (price int, id uuid DEFAULT gen_random_uuid(), "
        "item int REFERENCES prices, PRIMARY KEY (price, id));"
        "CREATE TABLE IF NOT EXISTS closed (price int PRIMARY KEY, orders int);"
        "INSERT INTO prices VALUES (1, 0), (9, 0) ON CONFLICT DO NOTHING");
    co_await client.Insist("SELECT count(*) FROM isochron.shards WHERE tables = 'prices'", 1);
    co_return absl::OkStatus();
  }

  runtime::Task<absl::Status> Read(size_t node) {
    const std::array<std::string, 3> texts = {
        "SELECT price FROM prices WHERE id = 9", "SELECT price FROM prices",
        "BEGIN; SELECT price FROM prices WHERE id = 9; SELECT price FROM prices WHERE id = 1; END"};
    for (NodeClient client(&universe_, node); co_await Pause(150ms);) {
      const int64_t told = told_;
      const auto prices = co_await client.Ask(texts.at(random_.Next() % texts.size()));
      if (!prices) continue;
      if (prices->front() < told || prices->front() != prices->back()) {
        co_return absl::DataLossError(absl::StrCat("TX-LOCAL-READS: a read finds ", prices->front(),
                                                   " and ", prices->back(), " after price ", told));
      }
      told_ = std::max(told_, prices->front());
    }
    co_return absl::OkStatus();
  }

  runtime::Task<absl::Status> Order(size_t node) {
    const std::string order =
        "INSERT INTO orders (price, item) SELECT price, 9 FROM prices WHERE id = 1";
    for (NodeClient client(&universe_, node); co_await Pause(150ms);) {
      if (random_.Chance(0.5)) {
        co_await client.Ask(order);
      } else if (co_await client.Ask("BEGIN; " + order) && co_await Pause(200ms)) {
        co_await client.Ask("COMMIT");
      }
    }
    co_return absl::OkStatus();
  }

  runtime::Task<absl::Status> Raise() {
    while (co_await Pause(700ms)) {
      NodeClient client(&universe_, random_.Next());
      const auto raised = co_await client.Ask(
          "WITH raised AS (UPDATE prices SET price = price + 1 RETURNING id, price - 1 AS old) "
          "INSERT INTO closed SELECT old, (SELECT count(*) FROM orders WHERE price = old) "
          "FROM raised WHERE id = 1 RETURNING price + 1");
      if (raised) told_ = std::max(told_, raised->front());
    }
    co_return absl::OkStatus();
  }

  runtime::Task<absl::Status> Meddle() {
    const std::array<std::string, 5> orders = {
        "SELECT isochron.split_at('prices', '5')", "SELECT isochron.merge_at('prices', '5')",
        "ALTER TABLE prices RESET (local_reads)", "ALTER TABLE prices SET (local_reads = on)",
        "ALTER TABLE prices SET (local_reads = on)"};
    for (NodeClient client(&universe_, 0); co_await Pause(3s);) {
      co_await client.Ask(orders.at(random_.Next() % orders.size()));
    }
    co_return absl::OkStatus();
  }

  void Stop() { stopped_ = true; }

  runtime::Task<absl::Status> Check() {
    NodeClient client(&universe_, 0);
    const std::vector<int64_t> wrong = co_await client.Insist(
        "SELECT price FROM closed c WHERE orders <> "
        "(SELECT count(*) FROM orders o WHERE o.price = c.price)");
    universe_.Note(static_cast<uint64_t>(told_));
    if (wrong.empty()) co_return absl::OkStatus();
    co_return absl::DataLossError(absl::StrCat("TX-PROMISED-READS: an order has price ",
                                               wrong.front(), ", which had been raised before"));
  }

 private:
  // Returns whether the clients go on.
  runtime::Task<bool> Pause(runtime::Duration mean) {
    co_return (co_await runtime::SleepFor(random_.Exponential(mean))).ok() && !stopped_;
  }

  simulated::Universe& universe_;
  runtime::Random random_;
  int64_t told_ = 0;  // The highest price that a client has seen or set.
  bool stopped_ = false;
};

void RunSqlLocalReads(simulated::Universe* universe) {
  ServerCluster cluster(universe);
  cluster.node_options().host = {};  // A short lease would leave no room for a promise.
  PriceList list(universe);
  cluster.Open();
  cluster.Begin(list.Open());
  cluster.DemandEnd("the price list does not get a shard of its own");
  // One node has no replica. It keeps a copy only if it reads often.
  constexpr int kReaders = 4;
  for (size_t node = 0; node < universe->nodes().size(); ++node) {
    for (int i = 0; i < kReaders; ++i) cluster.Begin(list.Read(node));
    cluster.Begin(list.Order(node));
  }
  cluster.Begin(list.Raise());
  universe->RunFor(8s);
  cluster.Begin(list.Meddle());
  cluster.Chaos(AllOf({Only({"crash", "pause"}, ProcessHarms(universe)), ClockHarms(universe),
                       NetworkHarms(universe), Only({"hand-over"}, LeadHarms(universe))}),
                15s);
  cluster.Settle();
  list.Stop();
  cluster.DemandEnd("a client waits for an answer long after all has healed");
  cluster.Begin(list.Check());
  cluster.DemandEnd("what was written cannot be read");
  cluster.DemandRest();
}

}  // namespace

Scenario SqlLocalReadsScenario() {
  return {.name = "sql-local-reads",
          .summary = "a table is read at every replica under promises: no read is stale",
          .run = RunSqlLocalReads,
          .required_probes = {"txn.promised_ahead", "txn.promised_read", "txn.promised_read_locked",
                              "txn.promised_read_changed", "txn.promised_row"},
          .regions = {"us", "eu", "asia", "us"}};
}

}  // namespace simulation
