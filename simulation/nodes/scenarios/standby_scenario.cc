// sql-standby: a second cluster copies a bank and follows it, under all tolerated faults in both
// clusters and broken connections. It is then promoted, in half of the runs with the first one
// dead.
//
// Each transfer takes the next ticket, so a state that the first cluster had holds the tickets from
// 1 on without a gap, and the balances of exactly these. The standby must never show another
// (SB-COPY, SB-WINDOW). It must never take a write, also from a block that began before it became a
// standby (SB-READ-ONLY). Meanwhile indexes and tables come and go, and a late table with its own
// shards must come with its rows (SB-KEYS).
//
// A first cluster that dies is building an index, and one that lives has a commit that the standby
// lacks when the promotion begins. Afterwards the standby has the first cluster's state at the time
// that it names, repeats no value of a sequence, and has nothing left of the build (SB-PROMOTE).
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "simulation/nodes/scenarios/drawn_buckets.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/schema_leftovers.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/nodes/servers/simulated_dialer.h"
#include "simulation/protocol/frame/drawn_options.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "sql/engine/history/snapshot_name.h"
#include "sql/engine/types/error.h"
#include "sql/services/changes/lsn.h"
#include "workload/sql/administration/sql_meddler.h"
#include "workload/sql/sql_trouble.h"

namespace simulation {

using runtime::NodeId;
using runtime::Task;
using namespace std::chrono_literals;

namespace {

constexpr int kStandbyNodes = 3;

// The standby's nodes. Their numbers follow those of the first cluster.
class SecondCluster {
 public:
  SecondCluster(simulated::Universe* universe, ServerCluster* first) : frame_(universe) {
    runtime::Random& random = universe->random();
    cluster::Founding& plan = founding_.plan;
    plan =
        cluster::PlanFounding(&random, kStandbyNodes, OneOf<int>(&random, {1, 2}), kStandbyNodes);
    for (NodeId& node : plan.nodes) node = NodeId(node.value() + first->nodes());
    for (cluster::ShardRecord& shard : plan.shards)
      shard.configuration = paxos::Configuration::Initial(plan.nodes);
    founding_.is_second = true;
    const auto program = [this, universe, first](runtime::World& world) {
      return std::make_unique<ServerNode>(universe, static_cast<simulated::NodeWorld*>(&world),
                                          &founding_, first->node_options());
    };
    for (const NodeId node : plan.nodes) frame_.AddNode(node, {.loops = 2, .program = program});
  }

  ClusterFrame& frame() { return frame_; }

 private:
  ServerFounding founding_;
  ClusterFrame frame_;
};

class StandbyBank {
 public:
  static constexpr int kAccounts = 12;

  StandbyBank(simulated::Universe* universe, int nodes)
      : universe_(*universe), nodes_(nodes), first_(universe), second_(universe) {
    first_.UseNodes(0, nodes);
    second_.UseNodes(nodes, kStandbyNodes);
    second_.BeSteady();
  }

  SessionConnector* first() { return &first_; }
  void Stop() { stopped_ = true; }
  bool started() const { return started_; }
  // While this holds, a promotion would let a write succeed that was meant for the standby.
  bool is_trying_writes() const { return trying_writes_ > 0; }
  int64_t tickets() const { return seen_tickets_; }

  Task<absl::Status> Open();
  // Starts the standby while blocks are open on it. Each tries a write once the copy is complete.
  Task<absl::Status> StartBesideOpenBlocks();
  Task<absl::Status> Transfer();
  Task<absl::Status> ChangeSchema();
  Task<absl::Status> Watch();
  // Creates a table with its own shards, and keeps an index build open until Stop().
  Task<absl::Status> BuildUntilStopped();
  Task<absl::Status> AwaitCopy();
  // Pauses the standby's job, and then commits a change in the first cluster.
  Task<absl::Status> FallBehind();
  Task<absl::Status> ResumeUntilPromoted();
  Task<absl::Status> Promote();
  Task<absl::Status> Compare(bool lost_nothing);

 private:
  static constexpr runtime::Duration kPatience = 150s;
  // This query returns everything that the clients change, as one text.
  static constexpr char kWholeState[] =
      "SELECT string_agg(line, ' ' ORDER BY line) FROM (SELECT a::text FROM accounts a UNION ALL "
      "SELECT t::text FROM transfers t UNION ALL SELECT id || ':' || filler FROM bulk "
      "UNION ALL SELECT indexdef FROM pg_indexes WHERE schemaname = 'public') lines (line)";

  // Returns the first value of the last result, or "".
  static Task<absl::StatusOr<std::string>> Ask(SessionConnector* cluster, std::string text) {
    workload::PatientClient client(cluster, kPatience);
    CO_ASSIGN_OR_RETURN(const auto results, co_await client.Run(std::move(text)));
    co_return results.back().rows.empty() ? "" : results.back().rows[0][0].value_or("");
  }
  static bool IsExpected(const absl::Status& error) {
    return error.ok() || workload::IsPassing(error) || workload::IsBroken(error);
  }
  // A second start replaces the standby's job, while the old job may still be at work.
  Task<absl::Status> Start();
  Task<absl::Status> CheckState(workload::PatientClient* client);
  Task<absl::Status> CheckLateTable();

  simulated::Universe& universe_;
  const int nodes_;
  runtime::Random random_ = universe_.random().Fork();
  SessionConnector first_;
  SessionConnector second_;
  int trying_writes_ = 0;
  bool started_ = false;
  bool stopped_ = false;
  int64_t seen_tickets_ = -1;  // The standby has shown this many tickets, or no state yet.
  std::string paused_job_;
};

// In some runs, the rows of `bulk` fill more than one page of the copy.
Task<absl::Status> StandbyBank::Open() {
  const std::string text = absl::Substitute(
      "DROP TABLE IF EXISTS accounts, transfers, counter, bulk, quiet;"
      "CREATE TABLE quiet AS SELECT generate_series(1, 20) AS id;"
      "CREATE TABLE accounts (id int PRIMARY KEY$2, balance int)$3;"
      "CREATE SEQUENCE IF NOT EXISTS transfers_id_seq; CREATE TABLE transfers (id int "
      "DEFAULT nextval('transfers_id_seq') PRIMARY KEY$2, ticket int, source int, target int);"
      "CREATE TABLE counter AS SELECT 0 AS last; CREATE TABLE bulk (id int, filler text);"
      "INSERT INTO accounts SELECT n, 0 FROM generate_series(1, $0) n;"
      "INSERT INTO bulk SELECT n, 'x' FROM generate_series(1, $1) n",
      kAccounts, OneOf<int>(&random_, {20, 20, 20, 1100}), WithBuckets(universe_),
      WithSplitsUnlessBuckets(universe_, "(6)"));
  co_return (co_await Ask(&first_, text)).status();
}

Task<absl::Status> StandbyBank::Start() {
  std::string hosts = "host=node";
  std::string ports = " port=1";
  for (int node = 2; node <= nodes_; ++node) {
    hosts += ",node";
    absl::StrAppend(&ports, ",", node);
  }
  co_return (co_await Ask(&second_, absl::StrCat("SELECT isochron.start_standby('", hosts, ports,
                                                 " connect_timeout=3')")))
      .status();
}

Task<absl::Status> StandbyBank::StartBesideOpenBlocks() {
  const std::vector<std::string> writes = {"DELETE FROM bulk; COMMIT",
                                           "SELECT lo_create(0); COMMIT",
                                           "SELECT nextval('transfers_id_seq')"};
  std::vector<workload::PatientClient> blocks;
  blocks.reserve(writes.size());
  while (blocks.size() < writes.size())
    CO_RETURN_IF_ERROR((co_await blocks.emplace_back(&second_, kPatience).Run("BEGIN")).status());
  CO_RETURN_IF_ERROR(co_await Start());
  started_ = true;
  while (seen_tickets_ < 0 && !stopped_) CO_RETURN_IF_ERROR(co_await runtime::SleepFor(100ms));
  ++trying_writes_;
  for (size_t i = 0; i < writes.size() && !stopped_; ++i) {
    if ((co_await blocks[i].RunOnce(writes[i])).ok())
      co_return absl::DataLossError("SB-READ-ONLY: the standby has run " + writes[i]);
  }
  --trying_writes_;
  co_return absl::OkStatus();
}

Task<absl::Status> StandbyBank::Transfer() {
  workload::PatientClient client(&first_, kPatience);
  while (!stopped_) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random_.Exponential(250ms)));
    const auto done = co_await client.RunOnce(absl::Substitute(
        "UPDATE counter SET last = last + 1;"
        "UPDATE accounts SET balance = balance - 1 WHERE id = $0;"
        "UPDATE accounts SET balance = balance + 1 WHERE id = $1;"
        "INSERT INTO transfers (ticket, source, target) SELECT last, $0, $1 FROM counter",
        random_.Uniform(1, kAccounts), random_.Uniform(1, kAccounts)));
    if (!IsExpected(done.status())) co_return done.status();
  }
  co_return absl::OkStatus();
}

Task<absl::Status> StandbyBank::ChangeSchema() {
  workload::PatientClient client(&first_, kPatience);
  while (!stopped_) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random_.Exponential(2s)));
    const auto done = co_await client.RunOnce(OneOf<std::string>(
        &random_, {"CREATE UNIQUE INDEX IF NOT EXISTS by_ticket ON transfers (ticket)" +
                       WithBuckets(universe_),
                   "DROP INDEX IF EXISTS by_ticket",
                   "ALTER TABLE accounts ALTER balance TYPE int USING balance + 0",
                   "UPDATE bulk SET filler = filler || 'y' WHERE id <= 5",
                   "DROP TABLE IF EXISTS extra; CREATE TABLE extra AS TABLE transfers"}));
    if (!IsExpected(done.status())) co_return done.status();
  }
  co_return absl::OkStatus();
}

// The tickets are counted through their index, if there is one.
Task<absl::Status> StandbyBank::CheckState(workload::PatientClient* client) {
  const auto read = co_await client->RunOnce(absl::Substitute(
      "SELECT (SELECT last FROM counter), count(*) = $0 AND bool_and(balance = (SELECT count(*) "
      "FILTER (WHERE target = accounts.id) - count(*) FILTER (WHERE source = accounts.id) FROM "
      "transfers)) AND (SELECT count(*) FROM transfers WHERE ticket BETWEEN 1 AND 1000000) = "
      "(SELECT last FROM counter) AND (SELECT count(*) IN (20, 1100) AND count(DISTINCT filler) "
      "FILTER (WHERE id <= 5) = 1 FROM bulk) FROM accounts",
      kAccounts));
  const bool is_first = seen_tickets_ < 0;
  if (is_first && sql::HasState(read.status(), sql::sqlstate::kUndefinedTable))
    co_return absl::OkStatus();
  if (!read.ok()) co_return IsExpected(read.status()) ? absl::OkStatus() : read.status();
  const auto& row = read->front().rows.front();
  if (row[1] != "t" || std::stol(*row[0]) < seen_tickets_) {
    co_return absl::DataLossError(absl::StrCat(is_first ? "SB-COPY" : "SB-WINDOW",
                                               ": the standby shows a state that never was"));
  }
  seen_tickets_ = std::stol(*row[0]);
  co_return absl::OkStatus();
}

Task<absl::Status> StandbyBank::Watch() {
  while (!stopped_) {
    workload::PatientClient client(&second_, kPatience);
    CO_RETURN_IF_ERROR(co_await CheckState(&client));
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(seen_tickets_ < 0 ? 30ms : 600ms));
    if (seen_tickets_ < 0 || random_.Chance(0.7) || stopped_) continue;
    ++trying_writes_;
    const auto wrote = co_await client.RunOnce(OneOf<const char*>(
        &random_, {"DELETE FROM bulk", "SELECT nextval('transfers_id_seq')", "DROP TABLE bulk"}));
    if (wrote.ok()) co_return absl::DataLossError("SB-READ-ONLY: the standby has taken a write");
    if (random_.Chance(0.2)) CO_RETURN_IF_ERROR(co_await Start());
    --trying_writes_;
  }
  co_return absl::OkStatus();
}

Task<absl::Status> StandbyBank::BuildUntilStopped() {
  workload::PatientClient client(&first_, kPatience);
  CO_RETURN_IF_ERROR(
      (co_await client.Run("CREATE TABLE IF NOT EXISTS late (id int PRIMARY KEY) WITH (split_at = "
                           "'(2)'); INSERT INTO late VALUES (1), (2) ON CONFLICT DO NOTHING"))
          .status());
  CO_RETURN_IF_ERROR((co_await client.Run("BEGIN; SET LOCAL isochron.online_build_rows = 1;"
                                          "CREATE INDEX unfinished ON quiet (id)"))
                         .status());
  while (!stopped_) CO_RETURN_IF_ERROR(co_await runtime::SleepFor(500ms));
  co_return absl::OkStatus();
}

Task<absl::Status> StandbyBank::FallBehind() {
  CO_ASSIGN_OR_RETURN(paused_job_, co_await Ask(&second_, "SELECT job FROM isochron.standby"));
  CO_RETURN_IF_ERROR(
      (co_await Ask(&second_, "SELECT isochron.pause_job(" + paused_job_ + ")")).status());
  co_return (co_await Ask(&first_, "UPDATE bulk SET filler = 'last' WHERE id <= 5")).status();
}

// The promotion cancels the job, so a resumption may fail.
Task<absl::Status> StandbyBank::ResumeUntilPromoted() {
  for (workload::PatientClient client(&second_, kPatience);;) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(2s));
    CO_ASSIGN_OR_RETURN(const std::string state,
                        co_await Ask(&second_, "SELECT state FROM isochron.standby"));
    if (state == "promoted") co_return absl::OkStatus();
    (co_await client.RunOnce("SELECT isochron.resume_job(" + paused_job_ + ")")).IgnoreError();
  }
}

Task<absl::Status> StandbyBank::AwaitCopy() {
  for (;;) {
    CO_ASSIGN_OR_RETURN(const std::string state,
                        co_await Ask(&second_, "SELECT state FROM isochron.standby"));
    if (state != "copying") co_return absl::OkStatus();
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(500ms));
  }
}

Task<absl::Status> StandbyBank::Promote() {
  co_return (co_await Ask(&second_, "SELECT CASE WHEN pg_is_in_recovery() THEN pg_promote() END"))
      .status();
}

// The standby lacks the table if the first cluster has died before it was sent.
Task<absl::Status> StandbyBank::CheckLateTable() {
  const absl::StatusOr<std::string> rows = co_await Ask(&second_, "SELECT count(*) FROM late");
  if (sql::HasState(rows.status(), sql::sqlstate::kUndefinedTable)) co_return absl::OkStatus();
  if (!rows.ok() || *rows == "2") co_return rows.status();
  co_return absl::DataLossError("SB-KEYS: a table with its own shards has come without its rows");
}

Task<absl::Status> StandbyBank::Compare(bool lost_nothing) {
  CO_RETURN_IF_ERROR(co_await CheckLateTable());
  CO_ASSIGN_OR_RETURN(const std::string position,
                      co_await Ask(&second_, "SELECT pg_last_wal_replay_lsn()"));
  CO_ASSIGN_OR_RETURN(const sql::changes::Lsn lsn, sql::changes::ParseLsn(position));
  const std::string then = absl::StrCat(
      "ROLLBACK; BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET TRANSACTION SNAPSHOT '",
      sql::SnapshotName(sql::changes::TimestampAt(lsn)), "';");
  CO_ASSIGN_OR_RETURN(const std::string expected,
                      co_await Ask(&first_, absl::StrCat(lost_nothing ? "" : then, kWholeState)));
  CO_ASSIGN_OR_RETURN(const std::string found, co_await Ask(&second_, kWholeState));
  if (found != expected)
    co_return absl::DataLossError("SB-PROMOTE: the promoted cluster differs from the first one");
  CO_ASSIGN_OR_RETURN(
      const std::string is_new,
      co_await Ask(&second_,
                   "SELECT nextval('transfers_id_seq') > coalesce(max(id), 0) FROM transfers"));
  if (is_new != "t") co_return absl::DataLossError("SB-PROMOTE: a sequence repeats a value");
  co_return (co_await Ask(&second_,
                          "UPDATE accounts SET balance = 0; DROP TABLE IF EXISTS bulk;"
                          "CREATE TABLE IF NOT EXISTS later (id int PRIMARY KEY)"))
      .status();
}

Task<absl::Status> NoteEndOfPromotion(Task<absl::Status> promotion, bool* ended) {
  const absl::Status status = co_await std::move(promotion);
  *ended = true;
  co_return status;
}

// The first cluster is down during the promotion, and returns afterwards.
void PromoteWithoutFirstCluster(simulated::Universe* universe, ServerCluster* first,
                                SecondCluster* standby, StandbyBank* bank) {
  standby->frame().Demand([bank] { return !bank->is_trying_writes(); }, 60s,
                          "a write on the standby gets no answer");
  universe->experiments().Probe("simulation.first_cluster_lost");
  for (const NodeId node : first->founding().plan.nodes) universe->node(node).Crash();
  bool promoted = false;
  first->Begin(NoteEndOfPromotion(bank->Promote(), &promoted));
  standby->frame().Demand([&promoted] { return promoted; }, 60s, "the promotion does not end");
  for (const NodeId node : first->founding().plan.nodes) universe->node(node).Restart();
  first->Settle();
}

void RunSqlStandby(simulated::Universe* universe) {
  runtime::Random& random = universe->random();
  double breaks = 0;
  ServerCluster cluster(universe);
  cluster.node_options().front.database.dial = SimulatedDialer(universe, &breaks);
  // A standby writes the whole catalog at once, and tiny parts would only make that slow.
  txn::GatewayOptions& gateway = cluster.node_options().gateway;
  gateway.write_bytes_max = std::max<size_t>(gateway.write_bytes_max, 2000);
  gateway.part_bytes = std::max<size_t>(gateway.part_bytes, 2000);
  SecondCluster standby(universe, &cluster);
  StandbyBank bank(universe, cluster.nodes());
  workload::SqlMeddler meddler(
      random.Fork(), bank.first(),
      {.table = "accounts", .keys = StandbyBank::kAccounts, .nodes = cluster.nodes()});
  const auto finish = [&cluster](Task<absl::Status> work, const char* complaint) {
    cluster.Begin(std::move(work));
    cluster.DemandEnd(complaint);
  };
  cluster.Open();
  standby.frame().Open();
  finish(bank.Open(), "the bank cannot be made although nothing has happened");
  cluster.Begin(bank.StartBesideOpenBlocks());
  standby.frame().Demand([&bank] { return bank.started(); }, 60s,
                         "the standby cannot be started although nothing has happened");
  breaks = 0.05;  // The first copy is short, and must meet broken connections.
  for (int i = 0; i < 2; ++i) cluster.Begin(bank.Transfer());
  cluster.Begin(bank.ChangeSchema());
  cluster.Begin(meddler.Work());
  cluster.Begin(bank.Watch());
  universe->RunFor(1s);
  breaks = OneOf<double>(&random, {0.005, 0.02});
  universe->RunFor(OneOf<runtime::Duration>(&random, {0s, 4s, 4s}));
  cluster.Chaos(AllOf({ProcessHarms(universe), ClockHarms(universe), NetworkHarms(universe),
                       DiskHarms(universe), LeadHarms(universe)}),
                10s);
  cluster.Settle();
  standby.frame().Settle();
  breaks = 0;
  meddler.Stop();
  cluster.Begin(bank.BuildUntilStopped());
  universe->RunFor(5s);
  bank.Stop();
  const bool dies = bank.tickets() >= 0 && random.Chance(0.5);
  if (dies) PromoteWithoutFirstCluster(universe, &cluster, &standby, &bank);
  cluster.DemandEnd("a client waits for an answer long after all has healed");
  finish(bank.AwaitCopy(), "the first copy does not end");
  if (!dies) {
    finish(bank.FallBehind(), "the standby's job cannot be paused");
    cluster.Begin(bank.ResumeUntilPromoted());
  }
  finish(bank.Promote(), "the standby does not catch up");
  finish(bank.Compare(/*lost_nothing=*/!dies), "the promoted cluster does not answer");
  DemandNoLeftovers(universe, standby.frame().nodes().front());
  universe->Note(static_cast<uint64_t>(bank.tickets()));
}

}  // namespace

Scenario SqlStandbyScenario() {
  return {"sql-standby",
          "a standby shows only states of the first cluster, and takes over from it",
          RunSqlStandby,
          {"standby.copy_resumed", "standby.schema_changed", "simulation.first_cluster_lost"}};
}

}  // namespace simulation
