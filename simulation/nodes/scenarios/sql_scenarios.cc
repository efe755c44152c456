// The SQL scenarios: workloads on complete nodes, under all tolerated faults.
//
// Clients connect to all nodes. A connection may break, with or without a node crash. The client
// then does not know its statement's outcome, and retries on another node.
//
// sql-bank: every snapshot has the exact total. At the end, the balances match the ledger and no
// transfer is missing or duplicated. The history is strictly serializable. A read of the past is no
// older than it asked for (TX-STALE).
//
// sql-rebalance: sql-bank under constant splits, merges and moves, both automatic and manual.
//
// sql-replace: a node loses its disk and rejoins at its address. Its replicas are rebuilt, and the
// bank then survives the failure of another node.
//
// sql-recover: two of three nodes are lost while some replicas of the third lag. After recovery the
// total is exact and the balances match the ledger. If the third had caught up, nothing is missing.
//
// sql-append: transactions of every form append to and read lists. The history is strictly
// serializable.
//
// sql-schema: indexes and a column are added and dropped during writes. In every snapshot the rows
// and indexes agree, and no column is partly added (SC-VERSIONED).
//
// sql-migrate: transactions add and drop indexes, constraints, columns and tables during writes.
// Each is visible whole or not at all, and no build misses a write (SC-BUILD, SC-CLAIM). Faults
// are aimed at their commits, which become slow or end unknown. In the end nothing is left over.
//
// sql-audit: row, statement and deferred triggers record each committed change exactly once
// (TX-TRIGGERS). So does the audit trail, and each record reaches a file (AUDIT-ATOMIC).
//
// sql-rights: a GRANT or REVOKE that has returned is in force on every node (SC-RIGHTS).
//
// sql-coordinate: sequences yield no value twice, and an advisory lock has one holder, also when
// its node is cut off for longer than its lease. Nobody sees a lock after its release (AL-LATE).
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/scenarios/drawn_buckets.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/loop_shuffler.h"
#include "simulation/nodes/servers/schema_leftovers.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/nodes/servers/session_connection.h"
#include "simulation/protocol/frame/drawn_options.h"
#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/frame/steering.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "simulation/protocol/story/testimony.h"
#include "sql/engine/coordination/advisory_locks.h"
#include "sql/services/audit/audit_trail.h"
#include "storage/file_names.h"
#include "storage/store/guards/whole_file.h"
#include "workload/checker/history_builder.h"
#include "workload/sql/administration/sql_audit.h"
#include "workload/sql/administration/sql_meddler.h"
#include "workload/sql/administration/sql_migrations.h"
#include "workload/sql/administration/sql_rights.h"
#include "workload/sql/administration/sql_schema.h"
#include "workload/sql/transactions/sql_appends.h"
#include "workload/sql/transactions/sql_bank.h"
#include "workload/sql/transactions/sql_coordination.h"
#include "workload/sql/transactions/sql_lock_relay.h"

namespace simulation {

using runtime::Duration;
using runtime::Random;
using namespace std::chrono_literals;
using simulated::Universe;

namespace {

constexpr Duration kChaos = 15s;
constexpr Duration kCalm = 3s;
// Clients retry long enough to outlast the faults and the clocks' recovery.
constexpr Duration kPatience = 150s;

std::vector<Harm> ToleratedHarms(Universe* universe) {
  return AllOf({ProcessHarms(universe), ClockHarms(universe), NetworkHarms(universe),
                DiskHarms(universe), LeadHarms(universe)});
}

// Strikes at commits. Brief faults make them slow, and long ones leave their outcomes unknown.
std::vector<Aim> AimsAtCommits(Universe* universe, const std::vector<const char*>& probes) {
  const std::vector<Harm> harms = ToleratedHarms(universe);
  return {{.probes = probes,
           .harms = Only({"clog", "stalled-disk", "hand-over", "wide-bound"}, harms),
           .every = 3s},
          {.probes = probes,
           .harms = Only({"deaf", "deaf", "mute", "crash", "pause"}, harms),
           .every = 4s,
           .lasts = 8s}};
}

template <typename Workload>
constexpr bool kChangesSchema = std::is_same_v<Workload, workload::SqlSchema> ||
                                std::is_same_v<Workload, workload::SqlMigrations>;

// Takes a running workload, such as SqlBank or SqlSchema, through faults, healing and the final
// checks.
template <typename Workload>
void Live(
    Universe* universe, ServerCluster* cluster, Workload* workload,
    const std::function<void()>& stop_others = [] {}) {
  cluster->Chaos(ToleratedHarms(universe), kChaos);
  cluster->Settle();
  universe->RunFor(kCalm);
  workload->Stop();
  stop_others();
  cluster->DemandEnd("a client waits for an answer long after all has healed");
  cluster->Begin(workload->Close());
  cluster->DemandEnd("what was written cannot be read");
  // The cluster cannot rest while it still removes the entries of dropped indexes.
  if (kChangesSchema<Workload>) DemandNoLeftovers(universe);
  cluster->DemandRest();
}

runtime::Task<absl::Status> OpenAndWork(workload::SqlSchema* schema) {
  CO_RETURN_IF_ERROR(co_await schema->Open());
  // Let all nodes learn of the table, so that a run without SC-VERSIONED shows real inconsistency
  // instead of a missing table.
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(3s));
  co_return co_await schema->Work();
}

// Hands advisory locks from node to node, first without faults and then under them.
void RelayLocks(Universe* universe, ServerCluster* cluster, SessionConnector* connector) {
  workload::SqlLockRelay relay(connector, [universe] {
    const auto hidden = universe->probes().find("sql.advisory_release_hidden");
    return hidden != universe->probes().end() ? hidden->second : uint64_t{0};
  });
  cluster->Begin(relay.Work());
  universe->RunFor(kCalm);
  cluster->Chaos(ToleratedHarms(universe), 2 * kCalm);
  cluster->Settle();
  relay.Stop();
  cluster->DemandEnd("a client waits for an advisory lock long after all has healed");
  universe->Note(relay.locks_found_free());
}

// Splits and merges the accounts, and leaves all replicas where they are. Refusals are expected.
runtime::Task<absl::Status> SplitAndMerge(Random random, SessionConnector* connector,
                                          const bool* stopped) {
  while (!*stopped) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(std::chrono::milliseconds(100)));
    const auto connection = co_await connector->Connect();
    if (!connection.ok()) continue;
    const char* const function = random.Chance(0.5) ? "split_at" : "merge_at";
    const std::string order = absl::StrCat("SELECT isochron.", function, "('bank_accounts', '",
                                           10 * random.Uniform(1, 3), "')");
    (co_await (*connection)->Run(order)).IgnoreError();
  }
  co_return absl::OkStatus();
}

void RunBank(Universe* universe, ServerCluster* cluster, bool meddled_with) {
  SessionConnector connector(universe);
  checker::HistoryRecorder history = TimedRecorder(universe);
  Random& random = universe->random();
  workload::SqlBank bank(random.Fork(), &connector,
                         {.accounts = OneOf<int>(&random, {3, 10, 40}),
                          .clients = static_cast<int>(random.Uniform(2, 5)),
                          .auditors = 1,
                          .shards = static_cast<int>(random.Uniform(1, 3)),
                          .patience = kPatience,
                          .history = &history,
                          .clock_error_max = cluster->node_options().truetime.clock.epsilon_max});
  cluster->Open();
  cluster->Begin(bank.Open());
  cluster->DemandEnd("the tables cannot be made although nothing has happened");
  std::optional<workload::SqlMeddler> meddler;
  if (meddled_with) {
    meddler.emplace(
        random.Fork(), &connector,
        workload::SqlMeddlerOptions{.table = "bank_accounts", .nodes = cluster->nodes()});
    cluster->Begin(meddler->Work());
  }
  cluster->Begin(bank.Work(3600s));
  std::optional<Steering> steering;
  bool stopped = false;
  if (cluster->node_options().shard_loops > 1) {
    const Aim between_logs{.probes = {"paxos.wait.in_two_logs"},
                           .harms = Only({"crash"}, ProcessHarms(universe)),
                           .every = 8s};
    steering.emplace(universe, std::vector{between_logs});
    cluster->Begin(SplitAndMerge(random.Fork(), &connector, &stopped));
  }
  Live(universe, cluster, &bank, [&meddler, &steering, &stopped] {
    stopped = true;
    if (steering) steering->Stop();
    if (meddler) meddler->Stop();
  });
  universe->Note(bank.figures().transfers);
  universe->Note(bank.figures().found_done);
  if (bank.figures().transfers == 0 || !universe->violation().ok()) return;
  JudgeSqlHistory(universe, history.Take());
}

constexpr char kAuditFolder[] = "audit";

std::string AuditLinesOfAllNodes(Universe* universe) {
  std::string lines;
  for (const auto& [id, node] : universe->nodes()) {
    if (!node->running()) continue;
    const auto names = storage::ListNames(&node->files(), kAuditFolder);
    if (!names.ok()) continue;
    for (const std::string& name : *names) {
      const auto file =
          storage::ReadWholeFile(&node->files(), absl::StrCat(kAuditFolder, "/", name));
      if (file.ok()) lines += file->value_or("");
    }
  }
  return lines;
}

// A node finds the record of a commit with an unknown outcome only when it polls, once a minute.
void DemandAuditLines(Universe* universe, std::vector<std::string> ids) {
  for (Duration waited{}; universe->violation().ok(); waited += kCalm) {
    const std::string lines = AuditLinesOfAllNodes(universe);
    std::erase_if(ids, [&lines](const std::string& id) {
      return absl::StrContains(lines, absl::StrCat(id, "\"}\n"));
    });
    if (ids.empty()) return;
    if (waited > kPatience)
      return universe->Fail(absl::StrCat("AUDIT-ATOMIC: no file has the record ", ids.front()));
    universe->RunFor(kCalm);
  }
}

// A fault may prevent the finalize.
runtime::Task<absl::Status> FinalizeAfter(Duration pause, SessionConnector* connector) {
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(pause));
  workload::PatientClient client(connector, {});
  (co_await client.RunOnce("SELECT isochron.finalize()")).IgnoreError();
  co_return absl::OkStatus();
}

}  // namespace

void RunSqlBankScenario(Universe* universe) {
  ServerCluster cluster(universe);
  RunBank(universe, &cluster, /*meddled_with=*/false);
}

void RunSqlRebalanceScenario(Universe* universe) {
  ServerCluster cluster(universe, ServerCluster::Master::kRestless);
  RunBank(universe, &cluster, /*meddled_with=*/true);
}

void RunSqlLoopsScenario(Universe* universe) {
  const int loops = OneOf<int>(&universe->random(), {2, 3});
  ServerCluster cluster(universe, ServerCluster::Master::kRestless, ServerCluster::Copies::kDrawn,
                        loops);
  LoopShuffler shuffler(universe, loops, kChaos + kCalm);
  RunBank(universe, &cluster, /*meddled_with=*/universe->random().Chance(0.5));
}

void RunSqlReplaceScenario(Universe* universe) {
  ServerCluster cluster(universe);
  SessionConnector connector(universe);
  Random& random = universe->random();
  workload::SqlBank bank(
      random.Fork(), &connector,
      {.accounts = 10, .clients = 2, .auditors = 1, .shards = 2, .patience = kPatience});
  const auto lost = static_cast<uint32_t>(random.Uniform(1, cluster.nodes()));
  const runtime::NodeId other(lost % static_cast<uint32_t>(cluster.nodes()) + 1);
  cluster.Open();
  cluster.Begin(bank.Open());
  cluster.DemandEnd("the tables cannot be made although nothing has happened");
  cluster.Begin(bank.Work(kChaos));
  universe->RunFor(random.Uniform(Duration(1s), kCalm));
  cluster.ReplaceDisk(runtime::NodeId(lost));
  cluster.Chaos(AllOf({NetworkHarms(universe), LeadHarms(universe)}), kCalm);
  cluster.DemandFullStrength();
  universe->node(other).Crash();
  cluster.DemandEnd("a client waits although only one node is down");
  cluster.Begin(bank.Close());
  cluster.DemandEnd("what was written cannot be read while one node is down");
  universe->Note(bank.figures().transfers);
}

// SH-RECOVER notices a partial transaction only while a surviving log has it. So no log may lose
// its entries sooner than that of a node with the default options.
void KeepLogs(paxos::HostOptions* host) {
  const paxos::HostOptions usual;
  host->log_idle_after = usual.log_idle_after;
  host->log_idle_bytes = usual.log_idle_bytes;
  host->store.files.erase_period = usual.store.files.erase_period;
}

void RunSqlRecoverScenario(Universe* universe) {
  ServerCluster cluster(universe, ServerCluster::Master::kUsual,
                        ServerCluster::Copies::kEverywhere);
  SessionConnector connector(universe);
  Random& random = universe->random();
  const workload::SqlBankOptions options{
      .accounts = 40, .clients = 4, .auditors = 0, .shards = 3, .patience = kPatience};
  workload::SqlBank bank(random.Fork(), &connector, options);
  // `newcomer` audits like `bank`, but does not expect the acknowledged transfers.
  workload::SqlBank newcomer(random.Fork(), &connector, options);
  bool stopped = false;
  const bool lags = random.Chance(0.8);
  if (lags) KeepLogs(&cluster.node_options().host);
  cluster.Open();
  cluster.Begin(bank.Open());
  cluster.DemandEnd("the tables cannot be made although nothing has happened");
  universe->RunFor(kCalm);
  cluster.Begin(bank.Work(3600s));
  if (random.Chance(0.5)) cluster.Begin(SplitAndMerge(random.Fork(), &connector, &stopped));
  cluster.Chaos(AllOf({NetworkHarms(universe), LeadHarms(universe)}), kCalm);
  if (lags) universe->Clog(runtime::NodeId(2), runtime::NodeId(1), kCalm);
  universe->RunFor(random.Uniform(Duration(0), Duration(1s)));
  bank.Stop();
  stopped = true;
  if (!lags) {
    cluster.DemandEnd("a client waits for an answer long after all has healed");
    universe->RunFor(kChaos);
  }
  cluster.LoseMajority();
  cluster.DemandEnd("a client waits for an answer from the recovered cluster");
  cluster.Begin(lags ? newcomer.Close() : bank.Close());
  cluster.DemandEnd("the recovered rows cannot be read");
  cluster.DemandRest();
  universe->Note(bank.figures().transfers);
}

void RunSqlAppendScenario(Universe* universe) {
  ServerCluster cluster(universe);
  SessionConnector connector(universe);
  checker::HistoryRecorder history = TimedRecorder(universe);
  Random& random = universe->random();
  workload::SqlAppends appends(random.Fork(), &connector, &history,
                               {.lists = OneOf<int>(&random, {3, 10}),
                                .clients = static_cast<int>(random.Uniform(2, 5)),
                                .shards = static_cast<int>(random.Uniform(1, 3)),
                                .patience = kPatience});
  cluster.Open();
  cluster.Begin(appends.Open());
  cluster.DemandEnd("the table cannot be made although nothing has happened");
  cluster.Begin(appends.Work());
  Live(universe, &cluster, &appends);
  universe->Note(appends.committed());
  if (universe->violation().ok()) JudgeSqlHistory(universe, history.Take());
}

void RunSqlSchemaScenario(Universe* universe) {
  ServerCluster cluster(universe);
  SessionConnector connector(universe);
  Random& random = universe->random();
  workload::SqlSchema schema(random.Fork(), &connector,
                             {.rows = OneOf<int>(&random, {5, 30}),
                              .writers = static_cast<int>(random.Uniform(2, 4)),
                              .auditors = 1,
                              .changers = static_cast<int>(random.Uniform(1, 2)),
                              .shards = static_cast<int>(random.Uniform(1, 3)),
                              .buckets = DrawnBuckets(*universe),
                              .patience = kPatience});
  cluster.Open();
  // Half of the runs create the table now, and the others during the faults.
  if (random.Chance(0.5)) {
    cluster.Begin(schema.Open());
    cluster.DemandEnd("the table cannot be made although nothing has happened");
  }
  cluster.Begin(OpenAndWork(&schema));
  Live(universe, &cluster, &schema);
  universe->Note(schema.figures().writes);
  universe->Note(schema.figures().changes);
}

void RunSqlMigrateScenario(Universe* universe) {
  ServerCluster cluster(universe);
  SessionConnector connector(universe);
  Random& random = universe->random();
  using enum workload::SqlMigrations::Focus;
  const auto focus = OneOf<workload::SqlMigrations::Focus>(
      &random, {kIndexes, kForeignKey, kRewrites, kDependents});
  workload::SqlMigrations migrations(
      random.Fork(), &connector,
      {.rows = OneOf<int>(&random, {4, 20}),
       .writers = static_cast<int>(random.Uniform(2, 4)),
       .auditors = 1,
       .changers = focus == kDependents ? 3 : OneOf<int>(&random, {1, 2}),
       .shards = static_cast<int>(random.Uniform(1, 2)),
       .patience = kPatience},
      focus);
  cluster.Open();
  cluster.Begin(migrations.Open());
  cluster.DemandEnd("the tables cannot be made although nothing has happened");
  cluster.Begin(migrations.Work());
  // Faults stall migrations, so most races between transactions happen before the first fault.
  universe->RunFor(2 * kCalm);
  Steering steering(universe, AimsAtCommits(universe, {"sql.wait.schema_commit",
                                                       "sql.wait.build_step", "sql.wait.removal"}));
  universe->RunFor(kChaos);
  steering.Stop();
  Live(universe, &cluster, &migrations);
  universe->Note(migrations.figures().writes);
  universe->Note(migrations.figures().changes);
}

void RunSqlRightsScenario(Universe* universe) {
  ServerCluster cluster(universe);
  SessionConnector connector(universe);
  workload::SqlRights rights(universe->random().Fork(), &connector, kPatience);
  cluster.Open();
  cluster.Begin(rights.Open());
  cluster.DemandEnd("the roles cannot be made although nothing has happened");
  cluster.Begin(rights.Work());
  Live(universe, &cluster, &rights);
  universe->Note(rights.judged());
}

void RunSqlAuditScenario(Universe* universe) {
  ServerCluster cluster(universe);
  SessionConnector connector(universe);
  Random& random = universe->random();
  workload::SqlAudit audit(random.Fork(), &connector,
                           {.rows = OneOf<int>(&random, {3, 8}),
                            .writers = static_cast<int>(random.Uniform(2, 4)),
                            .patience = kPatience});
  cluster.node_options().front.audit = sql::AuditOptions{.folder = kAuditFolder};
  // The rows of the trail then change their keys during the run (AUDIT-SPREAD).
  const bool finalizes = random.Chance(0.3);
  if (finalizes) cluster.founding().plan.level = runtime::Level::k3;
  cluster.Open();
  cluster.Begin(audit.Open());
  cluster.DemandEnd("the triggers cannot be made although nothing has happened");
  cluster.Begin(audit.Work());
  if (finalizes) cluster.Begin(FinalizeAfter(random.Exponential(kCalm), &connector));
  Live(universe, &cluster, &audit);
  DemandAuditLines(universe, audit.trail_ids());
  universe->Note(audit.committed());
}

void RunSqlCoordinateScenario(Universe* universe) {
  constexpr Duration kOutage = sql::AdvisoryLocks::kLease + 4s;
  ServerCluster cluster(universe);
  SessionConnector connector(universe);
  Random& random = universe->random();
  // The first holders wake up soon after the outage: before or after their node renews its lease.
  const Duration long_hold = kCalm + kOutage + random.Uniform(-1s, 3s);
  workload::SqlCoordination clients(
      random.Fork(), &connector,
      {.nodes = cluster.nodes(), .long_hold = long_hold, .patience = kPatience});
  cluster.Open();
  cluster.Begin(clients.Open());
  cluster.DemandEnd("the sequences cannot be made although nothing has happened");
  cluster.Begin(clients.Work());
  universe->RunFor(kCalm);
  const runtime::NodeId victim(static_cast<uint32_t>(random.Uniform(1, cluster.nodes())));
  const char* const outage = OneOf<const char*>(&random, {"mute", "deaf", "pause"});
  const auto heal =
      Only({outage}, ToleratedHarms(universe)).front().inflict(&universe->node(victim));
  universe->RunFor(kOutage);
  if (heal != nullptr) heal();
  universe->RunFor(kCalm);
  Steering steering(universe, AimsAtCommits(universe, {"sql.wait.sequence_commit"}));
  universe->RunFor(2 * kCalm);
  steering.Stop();
  Live(universe, &cluster, &clients);
  RelayLocks(universe, &cluster, &connector);
  universe->Note(clients.values_drawn());
  universe->Note(clients.holds());
}

}  // namespace simulation
