// sql-bulk: commit timestamp columns, bulk DML and expiry, while shards split and merge and nodes
// fail.
//
// Each stamped row has the timestamp of its commit (TX-STAMP). Each bulk UPDATE changes each row
// once (BULK-ONCE). No row is deleted before it has expired, although clients renew rows just as
// the job reaches them (EXPIRY-CURRENT), and in the end the expired rows are gone.
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "workload/sql/sql_trouble.h"

namespace simulation {

using runtime::Task;
using namespace std::chrono_literals;

namespace {

class BulkClients {
 public:
  explicit BulkClients(simulated::Universe* universe) : universe_(*universe) {
    connector_.BeSteady();
  }

  Task<absl::Status> Create() {
    workload::PatientClient client(&connector_, 30s);
    co_return (co_await client.Run(absl::Substitute(
                   "CREATE TABLE counters (k int PRIMARY KEY, n int);"
                   "INSERT INTO counters SELECT k, 0 FROM generate_series(1, $0) k;"
                   "CREATE TABLE stamps (k int, id int, touched int DEFAULT 0, PRIMARY KEY (k, id),"
                   " at timestamptz DEFAULT isochron.pending_commit_timestamp())"
                   " WITH (split_at = '(30)');"
                   "CREATE TABLE leases (id int PRIMARY KEY, ends timestamptz)"
                   " WITH (expire_column = 'ends', expire_every = '1 second')",
                   kCounters)))
        .status();
  }

  // Writes in one shard or in two. Then another column of one of the rows changes.
  Task<void> Stamp() {
    const int id = ++last_id_;
    const auto connection = co_await connector_.Connect();
    if (!connection.ok()) co_return;
    const Answer written = co_await (*connection)
                               ->Run(absl::Substitute("INSERT INTO stamps VALUES (1, $0), ($1, $0)",
                                                      id, random_.Uniform(2, 60)));
    if (!written.ok()) co_return;
    const Answer shown = co_await (*connection)->Run("SHOW isochron.commit_timestamp");
    if (!shown.ok()) co_return;
    commits_[absl::StrCat(id)] = absl::StrCat(sql::ToTimestamptz(*sql::ParseExactTime(One(shown))));
    std::ignore =
        co_await Run(absl::StrCat("UPDATE stamps SET touched = 1 WHERE k = 1 AND id = ", id));
  }

  Task<void> StartBulkUpdate() {
    const Answer running = co_await Run(kUnfinishedJobs);
    if (!running.ok() || One(running) != "0") co_return;
    std::ignore =
        co_await Run("SELECT isochron.start_bulk_dml('UPDATE counters SET n = n + 1', 3)");
  }

  // Adds a row that has expired. For half of them, a slow transaction then puts the end off.
  Task<void> AddLease() {
    const int id = ++last_id_;
    const Answer added =
        co_await Run(absl::Substitute("INSERT INTO leases VALUES ($0, '2000-01-01')", id));
    const auto connection = co_await connector_.Connect();
    if (!added.ok() || !connection.ok() || random_.Chance(0.5)) co_return;
    const Answer renewed = co_await (*connection)
                               ->Run(absl::Substitute("BEGIN; UPDATE leases SET ends = '9999-01-01'"
                                                      " WHERE id = $0 RETURNING id",
                                                      id));
    if (!renewed.ok() || renewed->back().rows.empty()) co_return;
    std::ignore = co_await runtime::SleepFor(1500ms);
    if ((co_await (*connection)->Run("COMMIT")).ok()) renewed_.insert(absl::StrCat(id));
  }

  Task<void> Reshape() {
    const char* const function = random_.Chance(0.6) ? "split_at" : "merge_at";
    std::ignore = co_await Run(absl::StrCat("SELECT isochron.", function, "('counters', '",
                                            15 * random_.Uniform(1, 3), "')"));
  }

  Task<absl::Status> Check() {
    while (One(co_await Insist(kUnfinishedJobs)) != "0" ||
           One(co_await Insist("SELECT count(*) FROM leases WHERE ends < '2001-01-01'")) != "0") {
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(1s));
    }
    CheckStamps(co_await Insist(
        "SELECT id, (extract(epoch FROM at) * 1000000 - 946684800000000)::int8 FROM stamps"));
    CheckCounters(co_await Insist("SELECT min(n), max(n) FROM counters"),
                  co_await Insist("SELECT state, done, error FROM isochron.jobs"
                                  " WHERE kind = 'bulk DML'"));
    const Answer leases = co_await Insist("SELECT id FROM leases");
    CO_RETURN_IF_ERROR(leases.status());
    for (const auto& row : leases->back().rows) renewed_.erase(*row[0]);
    if (!renewed_.empty()) {
      universe_.Fail(absl::StrCat("EXPIRY-CURRENT: row ", *renewed_.begin(),
                                  " was deleted although it had been renewed"));
    }
    co_return absl::OkStatus();
  }

 private:
  using Answer = absl::StatusOr<std::vector<workload::SqlResult>>;
  static constexpr int kCounters = 60;
  static constexpr char kUnfinishedJobs[] =
      "SELECT count(*) FROM isochron.jobs WHERE kind = 'bulk DML' AND finished IS NULL";

  static std::string One(const Answer& answer) {
    return answer.ok() ? answer->back().rows[0][0].value_or("") : "";
  }

  void CheckStamps(const Answer& stamps) {
    if (!stamps.ok()) return;
    for (const auto& row : stamps->back().rows) {
      // If the client did not learn the timestamp, the two rows must still agree.
      const std::string& committed = commits_.try_emplace(*row[0], *row[1]).first->second;
      if (*row[1] == committed) continue;
      return universe_.Fail(absl::StrCat("TX-STAMP: a row of transaction ", *row[0], " has ",
                                         *row[1], " in place of ", committed));
    }
  }

  void CheckCounters(const Answer& counters, const Answer& jobs) {
    if (!counters.ok() || !jobs.ok()) return;
    for (const auto& job : jobs->back().rows) {
      if (job[0] != "succeeded")
        return universe_.Fail(absl::StrCat("LIVENESS: a job failed: ", job[2].value_or("")));
      if (job[1] != absl::StrCat(kCounters))
        return universe_.Fail(absl::StrCat("BULK-ONCE: a job reports ", *job[1], " rows"));
    }
    const std::string expected = absl::StrCat(jobs->back().rows.size());
    const auto& found = counters->back().rows[0];
    if (found[0] == expected && found[1] == expected) return;
    universe_.Fail(absl::StrCat("BULK-ONCE: ", expected, " jobs changed the rows from ", *found[0],
                                " to ", *found[1], " times"));
  }

  Task<Answer> Run(std::string text) {
    CO_ASSIGN_OR_RETURN(const auto connection, co_await connector_.Connect());
    co_return co_await connection->Run(text);
  }

  // Fails only if it is cancelled.
  Task<Answer> Insist(std::string text) {
    while (true) {
      Answer answer = co_await Run(text);
      if (answer.ok()) co_return answer;
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(1s));
    }
  }

  simulated::Universe& universe_;
  runtime::Random random_ = universe_.random().Fork();
  SessionConnector connector_{&universe_};
  int last_id_ = 0;
  std::map<std::string, std::string> commits_;  // By id, in microseconds since 2000.
  std::set<std::string> renewed_;
};

}  // namespace

void RunSqlBulkScenario(simulated::Universe* universe) {
  ServerCluster cluster(universe);
  BulkClients clients(universe);
  cluster.Open();
  cluster.Begin(clients.Create());
  cluster.DemandEnd("the tables cannot be made although nothing has happened");
  cluster.Repeat(std::bind_front(&BulkClients::Stamp, &clients), 400ms);
  cluster.Repeat(std::bind_front(&BulkClients::StartBulkUpdate, &clients), 500ms);
  cluster.Repeat(std::bind_front(&BulkClients::AddLease, &clients), 100ms);
  cluster.Repeat(std::bind_front(&BulkClients::Reshape, &clients), 1s);
  universe->RunFor(5s);
  cluster.Chaos(AllOf({ProcessHarms(universe), ClockHarms(universe), NetworkHarms(universe),
                       DiskHarms(universe), LeadHarms(universe)}),
                15s);
  cluster.Settle();
  cluster.StopRepeating();
  cluster.DemandEnd("a client waits for an answer long after all has healed");
  cluster.Begin(clients.Check());
  cluster.DemandEnd("a job does not end, or expired rows stay, long after all has healed");
}

}  // namespace simulation
