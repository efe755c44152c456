// sql-ids: blocks that lock rows and take tracked transaction ids, in any order (TX-INNER,
// TX-LAST-LOCK). An inner transaction draws each id, and the commit takes the ledger's last lock.
//
// Some commits need further locks: those of a table with local_reads, and after a failover all.
// When the faults are over, one client dawdles with a locked row. The others must get through their
// blocks, without a standstill (standstill_watcher.h). In the end the accounts count the outbox.
#include <array>
#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/nodes/servers/session_connection.h"
#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "workload/sql/sql_trouble.h"

namespace simulation {

namespace {

using namespace std::chrono_literals;

class ClientsWithIds {
 public:
  explicit ClientsWithIds(simulated::Universe* universe)
      : connector_(universe), random_(universe->random().Fork()) {
    connector_.BeSteady();
    connector_.WaitLonger(60s);  // A client that hangs up would end a deadlock.
  }

  runtime::Task<absl::Status> Open() {
    CO_ASSIGN_OR_RETURN(const auto connection, co_await connector_.Connect());
    for (const char* const text :
         {"ALTER DATABASE isochron SET isochron.track_transactions = on",
          "CREATE TABLE accounts (id int PRIMARY KEY, n int) WITH (split_at = '(2)');"
          "CREATE TABLE config (id int PRIMARY KEY, n int) WITH (local_reads);"
          "CREATE TABLE outbox (id serial, tx xid8 DEFAULT pg_current_xact_id());"
          "INSERT INTO accounts VALUES (1, 0), (2, 0); INSERT INTO config VALUES (1, 0), (2, 0)"}) {
      CO_RETURN_IF_ERROR((co_await connection->Run(text)).status());
    }
    co_return absl::OkStatus();
  }

  runtime::Task<absl::Status> Work() {
    std::unique_ptr<workload::SqlConnection> connection;
    while (!stopped_) {
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random_.Exponential(100ms)));
      if (connection == nullptr) connection = (co_await connector_.Connect()).value_or(nullptr);
      if (connection == nullptr) continue;
      const absl::Status ran = co_await RunBlock(connection.get());
      if (ran.ok()) continue;
      if (!workload::IsPassing(ran) && !workload::IsBroken(ran)) co_return ran;
      connection.reset();
    }
    co_return absl::OkStatus();
  }

  // The next block that changes the configuration first holds its row for some seconds.
  void Dawdle() { dawdles_ = true; }
  void Stop() { stopped_ = true; }
  int commits() const { return commits_; }

  runtime::Task<absl::Status> Check() {
    workload::PatientClient client(&connector_, 50s);
    CO_ASSIGN_OR_RETURN(const auto seen,
                        co_await client.Run("SELECT (SELECT sum(n) FROM accounts), count(*), "
                                            "count(DISTINCT tx::text) FROM outbox"));
    const auto& row = seen.at(0).rows.at(0);
    if (row.at(0) == row.at(1) && row.at(1) == row.at(2)) co_return absl::OkStatus();
    co_return absl::DataLossError(absl::StrCat(
        "TX-ID-LEDGER: the accounts count ", row[0].value_or(""), " blocks, and the outbox has ",
        row[1].value_or(""), " rows with ", row[2].value_or(""), " ids"));
  }

 private:
  runtime::Task<absl::Status> RunBlock(workload::SqlConnection* connection) {
    using Block = std::array<const char*, 2>;
    constexpr std::array<Block, 3> kBlocks = {{
        {"UPDATE config SET n = n + 1 WHERE id = {g}", "SELECT pg_current_xact_id()"},
        {"SELECT pg_current_xact_id(); SELECT FROM config WHERE id = {g}",
         "UPDATE config SET n = n + 1 WHERE id = {h}"},
        {"UPDATE accounts SET n = n + 1 WHERE id = {g}",
         "INSERT INTO outbox DEFAULT VALUES; NOTIFY outbox"},
    }};
    const size_t kind = random_.Next() % kBlocks.size();
    const int64_t g = random_.Uniform(1, 2);
    const auto fill = [g](const char* text) {
      return absl::StrReplaceAll(text, {{"{g}", absl::StrCat(g)}, {"{h}", absl::StrCat(3 - g)}});
    };
    CO_RETURN_IF_ERROR((co_await connection->Run("BEGIN; " + fill(kBlocks.at(kind)[0]))).status());
    const bool dawdles = kind == 0 && std::exchange(dawdles_, false);
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(dawdles ? 6s : random_.Exponential(50ms)));
    CO_RETURN_IF_ERROR((co_await connection->Run(fill(kBlocks.at(kind)[1]))).status());
    CO_RETURN_IF_ERROR((co_await connection->Run("COMMIT")).status());
    ++commits_;
    co_return absl::OkStatus();
  }

  SessionConnector connector_;
  runtime::Random random_;
  bool dawdles_ = false;
  bool stopped_ = false;
  int commits_ = 0;
};

void RunSqlIdsScenario(simulated::Universe* universe) {
  constexpr int kIdClients = 5;
  constexpr int kCommitsAfterFaults = 30;
  ServerCluster cluster(universe);
  ClientsWithIds clients(universe);
  cluster.Open();
  cluster.Begin(clients.Open());
  cluster.DemandEnd("the tables cannot be made although nothing has happened");
  for (int i = 0; i < kIdClients; ++i) cluster.Begin(clients.Work());
  cluster.Chaos(AllOf({ProcessHarms(universe), NetworkHarms(universe), LeadHarms(universe)}), 5s);
  cluster.Settle();
  clients.Dawdle();
  const int enough = clients.commits() + kCommitsAfterFaults;
  cluster.Demand([&] { return clients.commits() >= enough; }, 300s,
                 "the clients do not get through their blocks");
  clients.Stop();
  cluster.DemandEnd("a client waits for an answer long after all has healed");
  cluster.Begin(clients.Check());
  cluster.DemandEnd("what was written cannot be read");
  universe->Note(static_cast<uint64_t>(clients.commits()));
}

}  // namespace

Scenario SqlIdsScenario() {
  return {"sql-ids",
          "blocks lock rows and take tracked ids in any order, and never stand still",
          RunSqlIdsScenario,
          {"txn.promised_read_locked"}};
}

}  // namespace simulation
