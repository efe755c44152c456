// sql-replay: clients that never retry, while leaders are killed, shards split and merge, and the
// schema changes (TX-REPLAY). Their own node stays up.
//
// A transfer changes two balances in any order, rolls a third change back, and adds a row of drawn
// values to the history. No transfer may fail, and the history holds exactly what clients were
// told. Each change of a balance also adds an entry, whose id and time the client does not see. In
// the order of either, an account's entries must add up to the balances that they note.
// An increment loads a counter and saves the next number. It may fail, but only because the value
// that it saw has changed, or because it has lost the lock of FOR UPDATE, and another has held its
// row or its table. In the end each counter equals its committed increments.
// One more client gives up its lock waits within a savepoint (TX-WITHDRAW), and commits nothing.
#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/nodes/servers/session_connection.h"
#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/frame/steering.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "sql/engine/types/error.h"

namespace simulation {

namespace {

// The requests that may commit while they hold one lock.
struct Holders {
  bool WereActiveSince(runtime::MonotonicTime time) const {
    // A holder counts even if it came just before, within the uncertainty of the clocks.
    constexpr auto kUncertainty = std::chrono::milliseconds(50);
    return running > 0 || (last_commit.has_value() && *last_commit + kUncertainty >= time);
  }

  int running = 0;
  std::optional<runtime::MonotonicTime> last_commit;
};

class ClientsWithoutRetries {
 public:
  explicit ClientsWithoutRetries(simulated::Universe* universe)
      : universe_(*universe), random_(universe->random().Fork()) {}

  runtime::Task<absl::Status> Open() {
    CO_ASSIGN_OR_RETURN(const auto connection, co_await Connect());
    const auto created = co_await connection->Run(absl::StrCat(
        "CREATE TABLE accounts (id int PRIMARY KEY, balance int, counter int) "
        "WITH (split_at = '(3)'); INSERT INTO accounts SELECT generate_series(0, ",
        2 * kRows - 1,
        "), 0, 0; CREATE TABLE history (id bigserial PRIMARY KEY, amount int, at timestamptz "
        "DEFAULT now(), tick timestamptz DEFAULT clock_timestamp(), token uuid DEFAULT "
        "gen_random_uuid()); CREATE TABLE entries (id bigserial PRIMARY KEY, account int, "
        "amount int, balance int, tick timestamptz DEFAULT clock_timestamp())"));
    co_return created.status();
  }

  runtime::Task<absl::Status> Work() {
    CO_ASSIGN_OR_RETURN(const auto connection, co_await Connect());
    while (!stopped_) {
      const bool transfers = random_.Chance(0.6);
      CO_RETURN_IF_ERROR(
          co_await (transfers ? Transfer(connection.get()) : Increment(connection.get())));
      CO_RETURN_IF_ERROR(co_await Think());
    }
    co_return absl::OkStatus();
  }

  runtime::Task<absl::Status> GiveUpWaits() {
    CO_ASSIGN_OR_RETURN(const auto connection, co_await Connect());
    while (!stopped_) {
      const auto lock = [this](int64_t first) {
        return absl::StrCat("SELECT FROM accounts WHERE id = ", first + random_.Uniform(0, 1),
                            " FOR UPDATE");
      };
      const std::array<std::string, 3> texts = {
          absl::StrCat("BEGIN; ", lock(kRows + 2), "; SAVEPOINT s; SET LOCAL lock_timeout = ",
                       random_.Uniform(1, 30), "; ", lock(0)),
          "ROLLBACK TO s; " + lock(kRows + 2), "ROLLBACK"};
      for (const std::string& text : texts) {
        (co_await connection->Run(text)).IgnoreError();
        CO_RETURN_IF_ERROR(co_await Think());
      }
    }
    co_return absl::OkStatus();
  }

  // Refusals are expected.
  runtime::Task<absl::Status> Meddle() {
    CO_ASSIGN_OR_RETURN(const auto connection, co_await Connect());
    while (!stopped_) {
      const std::string key = absl::StrCat("('accounts', '", random_.Uniform(1, kRows), "')");
      const std::array<std::string, 6> orders = {"SELECT isochron.split_at" + key,
                                                 "SELECT isochron.merge_at" + key,
                                                 "ALTER TABLE accounts ADD spare int",
                                                 "ALTER TABLE accounts DROP spare",
                                                 "CREATE INDEX by_amount ON history (amount)",
                                                 "DROP INDEX by_amount"};
      const std::string& order = orders.at(random_.Next() % orders.size());
      const int alters = order.starts_with("ALTER") ? 1 : 0;
      table_holders_.running += alters;
      const auto done = co_await connection->Run(order);
      table_holders_.running -= alters;
      if (alters > 0 && done.ok()) table_holders_.last_commit = universe_.now();
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(std::chrono::milliseconds(500)));
    }
    co_return absl::OkStatus();
  }

  void Stop() { stopped_ = true; }
  size_t transfers() const { return told_.size(); }

  runtime::Task<absl::Status> Check() {
    CO_ASSIGN_OR_RETURN(const auto connection, co_await Connect());
    CO_ASSIGN_OR_RETURN(
        auto seen, co_await connection->Run("SELECT balance, counter FROM accounts ORDER BY id;"
                                            "SELECT id, amount, at, tick, token FROM history"));
    for (size_t id = 0; id < expected_.size(); ++id) {
      const TextRow& row = seen.at(0).rows.at(id);
      const auto [balance, counter] = expected_.at(id);
      if (row == TextRow{absl::StrCat(balance), absl::StrCat(counter)}) continue;
      co_return absl::DataLossError(absl::StrCat(
          "TX-REPLAY: row ", id, " holds ", row[0].value_or(""), " and ", row[1].value_or(""),
          ", and the committed blocks add up to ", balance, " and ", counter));
    }
    std::ranges::sort(told_);
    std::ranges::sort(seen.at(1).rows);
    if (told_ == seen.at(1).rows) co_return co_await CheckEntries(connection.get());
    co_return absl::DataLossError("TX-REPLAY: the history differs from what clients were told");
  }

 private:
  using TextRow = std::vector<std::optional<std::string>>;
  // Transfers use the first kRows rows, and increments as many after them.
  static constexpr int64_t kRows = 4;

  runtime::Task<absl::StatusOr<std::unique_ptr<workload::SqlConnection>>> Connect() {
    SessionConnector first_node(&universe_);
    first_node.BeSteady();
    // Each crash holds a schema change up until the node's lease ends (SC-LEASE). Between regions,
    // the replay of a block takes longer than the gap between two such changes.
    constexpr int kTripsOfReplays = 100;
    first_node.WaitLonger(kTripsOfReplays * universe_.options().geography.round_trips().Longest());
    co_return co_await first_node.Connect();
  }
  runtime::Task<absl::Status> Think() {
    co_return co_await runtime::SleepFor(random_.Exponential(std::chrono::milliseconds(20)));
  }
  static absl::Status Lost(const absl::Status& error) {
    const sql::ErrorReport report = sql::ReportOf(error);
    return absl::DataLossError(absl::StrCat("TX-REPLAY: a block was lost: ", report.sqlstate, " ",
                                            report.message, ": ", report.detail));
  }

  static runtime::Task<absl::Status> CheckEntries(workload::SqlConnection* connection) {
    CO_ASSIGN_OR_RETURN(
        const auto wrong,
        co_await connection->Run(
            "SELECT id FROM (SELECT id, balance, sum(amount) OVER (PARTITION BY account ORDER BY "
            "id) AS by_id, sum(amount) OVER (PARTITION BY account ORDER BY tick, id) AS by_time "
            "FROM entries) e WHERE balance <> by_id OR balance <> by_time ORDER BY id"));
    if (wrong.at(0).rows.empty()) co_return absl::OkStatus();
    co_return absl::DataLossError(absl::StrCat("TX-REPLAY: entry ",
                                               wrong.at(0).rows.front().at(0).value_or(""),
                                               " is out of order with the balance that it notes"));
  }

  runtime::Task<absl::Status> Transfer(workload::SqlConnection* connection) {
    const int64_t from = random_.Uniform(0, kRows - 1);
    const int64_t to = random_.Uniform(0, kRows - 1);
    const int64_t amount = random_.Uniform(1, 9);
    const auto add = [](int64_t id, int64_t change) {
      return absl::StrCat("UPDATE accounts SET balance = balance + ", change, " WHERE id = ", id,
                          "; INSERT INTO entries (account, amount, balance) SELECT id, ", change,
                          ", balance FROM accounts WHERE id = ", id);
    };
    const std::array<std::string, 4> texts = {
        absl::StrCat("BEGIN; INSERT INTO history (amount) VALUES (", amount,
                     ") RETURNING id, amount, at, tick, token"),
        absl::StrCat("SAVEPOINT s; ", add(from, 1000), "; ROLLBACK TO s; ", add(from, -amount)),
        add(to, amount), "COMMIT"};
    for (const std::string& text : texts) {
      const auto results = co_await connection->Run(text);
      if (!results.ok()) co_return Lost(results.status());
      if (!results->back().rows.empty()) told_.push_back(results->back().rows.front());
      CO_RETURN_IF_ERROR(co_await Think());
    }
    expected_.at(static_cast<size_t>(from)).first -= amount;
    expected_.at(static_cast<size_t>(to)).first += amount;
    co_return absl::OkStatus();
  }

  runtime::Task<absl::Status> Increment(workload::SqlConnection* connection) {
    const int64_t id = kRows + random_.Uniform(0, 1);
    const std::string where = absl::StrCat(" WHERE id = ", id);
    const bool locks = random_.Chance(0.3);
    const char* const lock = locks ? " FOR UPDATE" : "";
    const runtime::MonotonicTime began = universe_.now();
    auto results = co_await connection->Run("BEGIN; SELECT counter FROM accounts" + where + lock);
    if (!results.ok()) co_return Lost(results.status());
    const std::string seen = results->back().rows.at(0).at(0).value_or("");
    CO_RETURN_IF_ERROR(co_await Think());
    Holders& holders = row_holders_.at(static_cast<size_t>(id - kRows));
    ++holders.running;
    results = co_await connection->Run(
        absl::StrCat("UPDATE accounts SET counter = ", seen, " + 1", where, "; COMMIT"));
    --holders.running;
    if (results.ok()) {
      holders.last_commit = universe_.now();
      ++expected_.at(static_cast<size_t>(id)).second;
      co_return absl::OkStatus();
    }
    const bool was_held =
        locks && (holders.WereActiveSince(began) || table_holders_.WereActiveSince(began));
    const std::string detail = sql::ReportOf(results.status()).detail;
    if (!absl::StrContains(detail, "result of \"SELECT counter") &&
        !(was_held && absl::StrContains(detail, "which another has held"))) {
      co_return Lost(results.status());
    }
    co_return (co_await connection->Run("ROLLBACK")).status();
  }

  simulated::Universe& universe_;
  runtime::Random random_;
  bool stopped_ = false;
  Holders table_holders_;
  std::array<Holders, 2> row_holders_;
  std::vector<TextRow> told_;
  std::array<std::pair<int64_t, int64_t>, 2 * kRows> expected_ = {};  // Balances and counters.
};

}  // namespace

void RunSqlReplayScenario(simulated::Universe* universe) {
  using namespace std::chrono_literals;
  ServerCluster cluster(universe);
  ClientsWithoutRetries clients(universe);
  runtime::Random& random = universe->random();
  // As on a real node, a call outlasts an election, and a few clients do not overload a shard.
  const server::NodeOptions usual;
  server::NodeOptions& options = cluster.node_options();
  options.gateway.call_max = usual.gateway.call_max;
  options.host.replica.open_slots_max = usual.host.replica.open_slots_max;
  options.host.replica.open_bytes_max = usual.host.replica.open_bytes_max;
  cluster.Open();
  cluster.Begin(clients.Open());
  cluster.DemandEnd("the tables cannot be made although nothing has happened");
  for (int64_t i = random.Uniform(3, 6); i > 0; --i) cluster.Begin(clients.Work());
  cluster.Begin(clients.Meddle());
  cluster.Begin(clients.GiveUpWaits());
  const Harm crash = Only({"crash"}, ProcessHarms(universe)).front();
  const Harm hand_over = Only({"hand-over"}, LeadHarms(universe)).front();
  // One node at a time is down, so every shard soon has a leader again.
  for (int round = 0; round < 3; ++round) {
    hand_over.inflict(&universe->node(runtime::NodeId(1)));
    universe->RunFor(random.Uniform(runtime::Duration(1s), runtime::Duration(2s)));
    const runtime::NodeId victim(static_cast<uint32_t>(random.Uniform(2, cluster.nodes())));
    const auto restart = crash.inflict(&universe->node(victim));
    universe->RunFor(random.Uniform(runtime::Duration(100ms), runtime::Duration(4s)));
    if (restart != nullptr) restart();
    cluster.Settle();
  }
  clients.Stop();
  cluster.DemandEnd("a client waits for an answer long after all has healed");
  cluster.Begin(clients.Check());
  cluster.DemandEnd("what was written cannot be read");
  universe->Note(clients.transfers());
}

}  // namespace simulation
