// sql-subscription: a subscription copies a bank into another database and follows it, under
// all tolerated faults, broken connections, and splits, merges and moves.
//
// Each transfer also adds a row to a table without a key, so one that is applied twice or never
// stays visible. Whenever all tables are ready, the subscriber's balances must be those of its
// transfers (SUB-ONCE). In the end both databases have the same rows (SUB-COPY). Batches are
// small, so the backlog after a fault is applied side by side (SUB-ORDER).
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/scenarios/drawn_buckets.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/nodes/servers/simulated_dialer.h"
#include "simulation/protocol/frame/drawn_options.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "sql/services/subscriptions/publisher.h"
#include "sql/services/subscriptions/stream_reader.h"
#include "workload/sql/administration/sql_meddler.h"
#include "workload/sql/sql_trouble.h"

namespace simulation {

using runtime::Task;
using namespace std::chrono_literals;

namespace {

// The publisher is the database isochron, and the subscriber the database postgres.
class SubscriptionWorkload {
 public:
  SubscriptionWorkload(simulated::Universe* universe, SessionConnector* connector, int nodes)
      : universe_(*universe),
        connector_(*connector),
        random_(universe->random().Fork()),
        accounts_(OneOf<int>(&random_, {12, 400})) {
    std::string hosts = "host=node";
    std::string ports = " port=1";
    for (int node = 2; node <= nodes; ++node) {
      hosts += ",node";
      absl::StrAppend(&ports, ",", node);
    }
    place_ = hosts + ports + " user=isochron connect_timeout=3";
  }

  void Stop() { stopped_ = true; }
  int accounts() const { return accounts_; }
  size_t checks() const { return checks_; }

  // The rows of `bulk` fill several chunks of a copy. The last one fails until Mend(), so that
  // the copy has to be undone.
  Task<absl::Status> Open() {
    const std::string tables =
        "DROP TABLE IF EXISTS accounts, transfers, bulk;"
        "CREATE TABLE accounts (id int PRIMARY KEY" +
        WithBuckets(universe_) + ", balance int)" + WithSplitsUnlessBuckets(universe_, "(6)") +
        ";"
        "CREATE TABLE transfers (token int, source int, target int);"
        "CREATE TABLE bulk (id int, filler text);";
    const std::string rows = absl::Substitute(
        "INSERT INTO accounts SELECT n, 0 FROM generate_series(1, $0) n;"
        "INSERT INTO bulk SELECT n, repeat('x', 200) FROM generate_series(1, 40) n;"
        "DROP PUBLICATION IF EXISTS bank; CREATE PUBLICATION bank FOR TABLE accounts, transfers, "
        "bulk",
        accounts_);
    CO_RETURN_IF_ERROR((co_await Ask("isochron", tables + rows)).status());
    CO_RETURN_IF_ERROR(
        (co_await Ask("postgres", tables + "ALTER TABLE bulk ADD CONSTRAINT low CHECK (id < 40)"))
            .status());
    // It starts disabled, so that the copy meets the faults.
    co_return (
        co_await Ask("postgres", absl::StrCat("CREATE SUBSCRIPTION bank CONNECTION '", place_,
                                              "' PUBLICATION bank WITH (enabled = false)")))
        .status();
  }

  Task<absl::Status> Write() {
    workload::PatientClient client(&connector_, kPatience);
    while (!stopped_) {
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random_.Exponential(250ms)));
      const auto done = co_await client.RunOnce(absl::Substitute(
          "UPDATE accounts SET balance = balance - 1 WHERE id = $1;"
          "UPDATE accounts SET balance = balance + 1 WHERE id = $2;"
          "INSERT INTO transfers VALUES ($0, $1, $2)",
          ++tokens_, random_.Uniform(1, accounts_), random_.Uniform(1, accounts_)));
      if (!done.ok() && !workload::IsPassing(done.status()) && !workload::IsBroken(done.status()))
        co_return done.status();
    }
    co_return absl::OkStatus();
  }

  // Each ENABLE replaces the job, while the old one may still be at work.
  Task<absl::Status> Watch() {
    for (bool first = true; !stopped_; first = false) {
      if (first || random_.Chance(0.15))
        CO_RETURN_IF_ERROR((co_await Ask("postgres", "ALTER SUBSCRIPTION bank ENABLE")).status());
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random_.Exponential(1s)));
      CO_ASSIGN_OR_RETURN(const bool ready, co_await Holds("tables_ready = 3"));
      if (ready) CO_RETURN_IF_ERROR(co_await CheckBalances());
      if (mended_) continue;
      CO_ASSIGN_OR_RETURN(mended_, co_await Holds("state = 'failing'"));
      if (mended_) CO_RETURN_IF_ERROR(co_await Mend());
    }
    co_return absl::OkStatus();
  }

  Task<absl::Status> Close() {
    CO_RETURN_IF_ERROR(co_await Mend());
    CO_ASSIGN_OR_RETURN(const std::string end,
                        co_await Ask("isochron", "SELECT pg_current_wal_lsn()"));
    for (bool reached = false; !reached;) {
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(500ms));
      CO_ASSIGN_OR_RETURN(reached,
                          co_await Holds("state = 'following' AND applied_lsn >= '" + end + "'"));
    }
    CO_RETURN_IF_ERROR(co_await CheckBalances());
    const std::string all =
        "SELECT string_agg(line, ' ' ORDER BY line) FROM (SELECT a::text FROM accounts a UNION ALL "
        "SELECT t::text FROM transfers t UNION ALL SELECT id || ':' || length(filler) FROM bulk) "
        "lines (line)";
    CO_ASSIGN_OR_RETURN(const std::string published, co_await Ask("isochron", all));
    CO_ASSIGN_OR_RETURN(const std::string applied, co_await Ask("postgres", all));
    if (published == applied) co_return absl::OkStatus();
    co_return absl::DataLossError("SUB-ONCE: the subscriber's rows differ from the publisher's");
  }

 private:
  static constexpr runtime::Duration kPatience = 150s;

  // Returns the only value of the result, if any. The statements must be idempotent.
  Task<absl::StatusOr<std::string>> Ask(std::string database, std::string text) {
    CO_ASSIGN_OR_RETURN(sql::subscriptions::PublisherAddress address,
                        sql::subscriptions::AddressOf(&universe_.node(runtime::NodeId(1)),
                                                      SimulatedDialer(&universe_),
                                                      place_ + " dbname=" + database, "", ""));
    address.replication = false;
    const runtime::MonotonicTime end = runtime::Now() + kPatience;
    while (true) {
      address.first_host = ++asked_;
      absl::StatusOr<std::string> answer =
          co_await runtime::WithTimeout(20s, AskOnce(address, text));
      if (answer.ok() || !sql::subscriptions::IsPassing(answer.status())) co_return answer;
      if (runtime::Now() > end) co_return absl::UnavailableError(answer.status().message());
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(200ms));
    }
  }

  static Task<absl::StatusOr<std::string>> AskOnce(sql::subscriptions::PublisherAddress address,
                                                   std::string text) {
    CO_ASSIGN_OR_RETURN(const auto connection,
                        co_await sql::subscriptions::Publisher::Connect(std::move(address)));
    CO_RETURN_IF_ERROR((co_await connection->Query("SET search_path = public")).status());
    CO_ASSIGN_OR_RETURN(const auto rows, co_await connection->Query(std::move(text), 1));
    co_return rows.empty() ? "" : rows[0][0].value_or("");
  }

  // No transaction of the publisher conflicts with the subscriber's rows.
  Task<absl::StatusOr<bool>> Holds(std::string condition) {
    CO_ASSIGN_OR_RETURN(
        const std::string answer,
        co_await Ask("postgres",
                     absl::StrCat("SELECT CASE WHEN conflict_lsn IS NULL THEN (", condition,
                                  ")::text ELSE error END FROM isochron.subscriptions")));
    if (answer.size() > 5) co_return absl::DataLossError("SUB-ONCE: " + answer);
    co_return answer == "true";
  }

  Task<absl::Status> Mend() {
    co_return (co_await Ask("postgres", "ALTER TABLE bulk DROP CONSTRAINT IF EXISTS low")).status();
  }

  Task<absl::Status> CheckBalances() {
    CO_ASSIGN_OR_RETURN(
        const std::string right,
        co_await Ask(
            "postgres",
            absl::Substitute(
                "SELECT count(*) = $0 AND sum(balance) = 0 AND bool_and(balance = (SELECT "
                "count(*) FILTER (WHERE target = id) - count(*) FILTER (WHERE source = id) "
                "FROM transfers)) FROM accounts",
                accounts_)));
    ++checks_;
    if (right == "t") co_return absl::OkStatus();
    co_return absl::DataLossError(
        "SUB-ONCE: the subscriber's balances are not those of its transfers");
  }

  simulated::Universe& universe_;
  SessionConnector& connector_;
  runtime::Random random_;
  const int accounts_;  // Only in a large table do updates pass those of an earlier batch.
  std::string place_;
  bool stopped_ = false;
  bool mended_ = false;
  int64_t tokens_ = 0;
  size_t asked_ = 0;
  size_t checks_ = 0;
};

}  // namespace

void RunSqlSubscriptionScenario(simulated::Universe* universe) {
  double breaks = 0;
  ServerCluster cluster(universe);
  cluster.node_options().front.database.dial = SimulatedDialer(universe, &breaks);
  cluster.node_options().gateway.write_bytes_max = 2000;  // It makes chunks and batches small.
  cluster.node_options().gateway.part_bytes = 2000;
  SessionConnector connector(universe);
  runtime::Random& random = universe->random();
  SubscriptionWorkload bank(universe, &connector, cluster.nodes());
  workload::SqlMeddler meddler(
      random.Fork(), &connector,
      {.table = "accounts", .keys = bank.accounts(), .nodes = cluster.nodes()});
  cluster.Open();
  cluster.Begin(bank.Open());
  cluster.DemandEnd("the subscription cannot be made although nothing has happened");
  breaks = OneOf<double>(&random, {0.005, 0.02});
  for (int i = 0; i < 2; ++i) cluster.Begin(bank.Write());
  cluster.Begin(meddler.Work());
  cluster.Begin(bank.Watch());
  universe->RunFor(OneOf<runtime::Duration>(&random, {0s, 5s, 5s}));
  cluster.Chaos(AllOf({ProcessHarms(universe), ClockHarms(universe), NetworkHarms(universe),
                       DiskHarms(universe), LeadHarms(universe)}),
                12s);
  cluster.Settle();
  universe->RunFor(5s);
  breaks = 0;
  bank.Stop();
  meddler.Stop();
  cluster.DemandEnd("a client waits for an answer long after all has healed");
  if (!universe->violation().ok()) return;
  cluster.Begin(bank.Close());
  cluster.DemandEnd("the subscription does not catch up");
  universe->Note(bank.checks());
}

}  // namespace simulation
