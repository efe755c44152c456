// sql-forward: clients in three regions send statements and calls whose rows are led in one of
// them. Nodes crash, freeze or are cut off just when they commit or reply for another.
//
// A statement takes effect once if it succeeds, never if it fails, and at most once if its outcome
// is unknown (TX-FORWARD). A read with bounded staleness sees one snapshot, with every statement
// that had succeeded before its bound (TX-STALE).
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/protocol/frame/steering.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "sql/engine/types/error.h"

namespace simulation {

using runtime::Task;
using namespace std::chrono_literals;

namespace {

// Each statement has a number, and counts its own runs in the row with that number.
class CountedRuns {
 public:
  explicit CountedRuns(simulated::Universe* universe) : universe_(*universe) { steady_.BeSteady(); }

  Task<absl::Status> Create() {
    CO_ASSIGN_OR_RETURN(const auto connection, co_await steady_.Connect());
    const std::string region = universe_.options().geography.regions().back();
    for (const char* const table :
         {"runs (id int PRIMARY KEY, times int)", "steps (id int PRIMARY KEY, step int)"}) {
      CO_RETURN_IF_ERROR(
          (co_await connection->Run(absl::Substitute(
               "CREATE TABLE $0 WITH (leader_zone = '$1', split_at = '(0)')", table, region)))
              .status());
    }
    co_return (co_await connection->Run(kProcedures)).status();
  }

  Task<absl::Status> Work(bool reads) {
    std::unique_ptr<workload::SqlConnection> connection;
    while (!stopped_) {
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(100ms));
      if (connection == nullptr) connection = (co_await fickle_.Connect()).value_or(nullptr);
      if (connection == nullptr) continue;
      if (!co_await (reads ? ReadStale(connection.get()) : RunOne(connection.get())))
        connection.reset();
    }
    co_return absl::OkStatus();
  }
  void Stop() { stopped_ = true; }

  Task<absl::Status> Check() {
    CO_ASSIGN_OR_RETURN(const auto connection, co_await steady_.Connect());
    CO_ASSIGN_OR_RETURN(const auto results, co_await connection->Run("SELECT id, times FROM runs"));
    std::map<std::string, std::string> times;
    for (const auto& row : results.back().rows) times[*row[0]] = *row[1];
    for (const auto& [id, outcome] : outcomes_) {
      const std::string& count = times.try_emplace(id, "0").first->second;
      if (count != (outcome == Outcome::kFailed ? "0" : "1") &&
          (outcome != Outcome::kUnknown || count != "0")) {
        FailWithCount(id, count);
      }
    }
    co_return absl::OkStatus();
  }

 private:
  enum class Outcome : uint8_t { kUnknown, kCommitted, kFailed };

  // The first key of count_run() is in a shard that it only reads. The calls of count_hot_run()
  // conflict, so they need further attempts. They have the even numbers, and step -1 counts them.
  static constexpr char kProcedures[] = R"(
    INSERT INTO steps VALUES (1, 1), (-1, 0);
    CREATE PROCEDURE count_run(number int, INOUT counted int) LANGUAGE plpgsql AS $$
    DECLARE one int := (SELECT step FROM steps WHERE id = 1);
    BEGIN
      INSERT INTO runs VALUES (number, one) ON CONFLICT (id) DO UPDATE SET times = runs.times + one
        RETURNING times INTO counted;
    END $$;
    CREATE PROCEDURE count_hot_run(number int, INOUT counted int) LANGUAGE plpgsql AS $$
    DECLARE old int := (SELECT step FROM steps WHERE id = -1);
    BEGIN
      UPDATE steps SET step = old + 1 WHERE id = -1;
      INSERT INTO runs VALUES (number, 1) ON CONFLICT (id) DO UPDATE SET times = runs.times + 1
        RETURNING times INTO counted;
    END $$)";
  static constexpr const char* kStatements[] = {
      "CALL count_hot_run($0, NULL)",
      ("INSERT INTO runs VALUES ($0, 1) ON CONFLICT (id) DO UPDATE SET times = runs.times + 1 "
       "RETURNING times"),
      "CALL count_run($0, NULL)", "CALL count_run($0, NULL)"};

  // This and ReadStale() return false if the connection may be broken.
  Task<bool> RunOne(workload::SqlConnection* connection) {
    const int64_t kind = random_.Uniform(0, std::ssize(kStatements) - 1);
    const std::string id =
        absl::StrCat(random_.Chance(0.5) ? "-" : "", 2 * outcomes_.size() + (kind == 0 ? 2 : 1));
    Outcome& outcome = outcomes_[id];
    const auto results = co_await connection->Run(absl::Substitute(kStatements[kind], id));
    if (results.ok()) {
      outcome = Outcome::kCommitted;
      successes_.push_back(universe_.true_time());
      const auto& rows = results->back().rows;
      if (rows.size() != 1 || rows[0][0] != "1")
        FailWithCount(id, rows.empty() ? "no" : rows[0][0].value_or("no"));
      co_return true;
    }
    if (absl::IsUnavailable(results.status())) co_return false;
    const sql::ErrorReport error = sql::ReportOf(results.status());
    if (error.sqlstate != sql::sqlstate::kUnknownOutcome) outcome = Outcome::kFailed;
    if (absl::StrContains(error.message, "results were lost")) outcome = Outcome::kCommitted;
    co_return true;
  }

  Task<bool> ReadStale(workload::SqlConnection* connection) {
    const std::chrono::milliseconds bound(random_.Uniform(1, 3000));
    if (!(co_await connection->Run(absl::StrCat("SET isochron.max_staleness = ", bound.count())))
             .ok()) {
      co_return false;
    }
    const int64_t due =
        std::ranges::lower_bound(successes_, universe_.true_time() - bound) - successes_.begin();
    const auto results = co_await connection->Run(
        absl::Substitute("SELECT count(*) >= $0, count(*) FILTER (WHERE id % 2 = 0) = "
                         "coalesce((SELECT step FROM steps WHERE id = -1), 0) FROM runs",
                         due));
    if (!results.ok()) co_return !absl::IsUnavailable(results.status());
    const auto& row = results->back().rows.front();
    if (row[0] != "t") universe_.Fail("TX-STALE: a read saw data older than its bound");
    if (row[1] != "t") universe_.Fail("TX-STALE: a read saw a part of a transaction");
    co_return true;
  }

  void FailWithCount(const std::string& id, const std::string& count) {
    const Outcome outcome = outcomes_.at(id);
    universe_.Fail(absl::StrCat("TX-FORWARD: statement ", id, " took effect ", count, " times",
                                outcome == Outcome::kFailed ? ", although it failed" : ""));
  }

  simulated::Universe& universe_;
  runtime::Random random_ = universe_.random().Fork();
  SessionConnector steady_{&universe_};
  SessionConnector fickle_{&universe_};
  std::map<std::string, Outcome> outcomes_;    // By the statement's number.
  std::vector<runtime::Timestamp> successes_;  // When each was reported, in true time.
  bool stopped_ = false;
};

void RunSqlForwardScenario(simulated::Universe* universe) {
  constexpr int kWriters = 6;
  constexpr int kReaders = 2;
  ServerCluster cluster(universe);
  cluster.node_options().master.look_every = 1s;
  CountedRuns runs(universe);
  cluster.Open();
  cluster.Begin(runs.Create());
  cluster.DemandEnd("the tables cannot be made although nothing has happened");
  for (int i = 0; i < kWriters + kReaders; ++i) cluster.Begin(runs.Work(/*reads=*/i >= kWriters));
  universe->RunFor(5s);
  const std::vector<Harm> harms =
      AllOf({ProcessHarms(universe), NetworkHarms(universe), LeadHarms(universe)});
  const std::vector<Harm> losses = Only({"crash", "pause", "partition"}, harms);
  Steering steering(universe, {{{"sql.wait.forward_reply"}, losses, /*every=*/4s, /*lasts=*/2s},
                               {{"txn.wait.commit_reply"}, losses, /*every=*/10s, /*lasts=*/2s}});
  universe->RunFor(20s);
  steering.Stop();
  cluster.Chaos(harms, 8s);
  cluster.Settle();
  runs.Stop();
  cluster.DemandEnd("a client waits for an answer long after all has healed");
  cluster.DemandRest();
  cluster.Begin(runs.Check());
  cluster.DemandEnd("the table cannot be read although all has healed");
}

}  // namespace

Scenario SqlForwardScenario() {
  return {"sql-forward",
          "statements run in the region of their rows, and take effect once",
          RunSqlForwardScenario,
          {"sql.forwarded", "sql.forward_called_off", "sql.forward_found_committed"},
          {"us", "us-west", "eu"}};
}

}  // namespace simulation
