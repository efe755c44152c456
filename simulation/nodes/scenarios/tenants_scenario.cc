// sql-tenants: the shard master finds the tenants in plain tables, and splits a busy shard between
// them, under all tolerated faults (SH-CUT).
//
// Nobody orders a split. A node looks busy while it leads most of the load. Faults are aimed at the
// master's orders and at the entries of splits. The random faults begin with the first such entry,
// or once a client has seen the split. So they meet the further splits, the copies and the
// hand-overs. In some runs the parts keep their nodes busy, so that the master joins them again.
//
// In every other run, each transfer also copies a common fee into a table without a key. The master
// must give the fees local reads (SH-COMMON), and the copies go into slices (SH-SLICES). The
// transaction that raises a fee counts its copies, and no other may follow (TX-PROMISED-READS).
//
// Every run must see a shard with several ranges that was split off for load, and two shards that
// each have a part of the accounts and of the ledger. Every shard has its cause, whichever master
// has ordered it (SH-MASTER). In each snapshot, the balances are those of the ledger. In the end
// the ledger has each acknowledged transfer, and the index fits its table.
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "paxos/group.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/protocol/frame/drawn_options.h"
#include "simulation/protocol/frame/steering.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "txn/shard/shard_machine.h"
#include "workload/sql/sql_trouble.h"

namespace simulation {

using runtime::Task;
using namespace std::chrono_literals;

namespace {

class TenantLedger {
 public:
  explicit TenantLedger(simulated::Universe* universe)
      : universe_(*universe), connector_(universe) {}

  void Stop() { stopped_ = true; }
  bool saw_cut() const { return saw_cut_; }
  bool saw_undoing() const { return saw_undoing_; }
  size_t transfers() const { return acknowledged_.size(); }

  Task<absl::Status> Open();
  Task<absl::Status> Transfer();
  Task<absl::Status> RaiseFees();
  Task<absl::Status> Watch();
  Task<absl::Status> Close();
  Task<absl::Status> CheckAccounts();

 private:
  static constexpr int kTenants = 24;
  static constexpr int kAccounts = 4;
  static constexpr runtime::Duration kPatience = 150s;

  Task<absl::StatusOr<std::string>> Ask(std::string text) {
    workload::PatientClient client(&connector_, kPatience);
    CO_ASSIGN_OR_RETURN(const auto results, co_await client.Run(std::move(text)));
    co_return results.back().rows.empty() ? "" : results.back().rows[0][0].value_or("");
  }
  Task<absl::Status> CheckBalances();
  Task<absl::Status> CheckOrigins();
  Task<absl::Status> CheckFees();

  simulated::Universe& universe_;
  SessionConnector connector_;
  runtime::Random random_ = universe_.random().Fork();
  const double share_across_ = OneOf<double>(&random_, {0, 0.03});
  const bool has_fees_ = universe_.seed() % 2 == 0;
  bool stopped_ = false;
  bool saw_cut_ = false;
  bool saw_undoing_ = false;
  int64_t ids_ = 0;
  std::vector<int64_t> acknowledged_;
};

Task<absl::Status> TenantLedger::Open() {
  co_return (
      co_await Ask(absl::Substitute(
          "DROP TABLE IF EXISTS accounts, fees, ledger, charges, closed;"
          "CREATE TABLE accounts (tenant int, id int, balance int, PRIMARY KEY (tenant, id));"
          "CREATE INDEX ON accounts (tenant, balance);"
          "CREATE TABLE fees (kind int PRIMARY KEY, fee int);"
          "CREATE TABLE charges (transfer int, fee int);"
          "CREATE TABLE closed (fee int PRIMARY KEY, charges int);"
          "INSERT INTO fees SELECT generate_series(1, 3), 0;"
          "CREATE TABLE ledger (tenant int, id int, payer int, other int, payee int, "
          "PRIMARY KEY (tenant, id));"
          "INSERT INTO accounts SELECT t, a, 0 FROM generate_series(1, $0) t, "
          "generate_series(1, $1) a",
          kTenants, kAccounts)))
      .status();
}

Task<absl::Status> TenantLedger::Transfer() {
  workload::PatientClient client(&connector_, kPatience);
  while (!stopped_) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random_.Exponential(300ms)));
    const int64_t id = ++ids_;
    const int64_t tenant = random_.Uniform(1, kTenants);
    const int64_t other = random_.Chance(share_across_) ? random_.Uniform(1, kTenants) : tenant;
    const int64_t payer = random_.Uniform(1, kAccounts);
    const int64_t payee = random_.Uniform(1, kAccounts);
    std::string text = absl::Substitute(
        "UPDATE accounts SET balance = balance - 1 WHERE tenant = $0 AND id = $2;"
        "UPDATE accounts SET balance = balance + 1 WHERE tenant = $3 AND id = $4;"
        "INSERT INTO ledger VALUES ($0, $1, $2, $3, $4)",
        tenant, id, payer, other, payee);
    if (has_fees_) {
      absl::SubstituteAndAppend(&text,
                                "; INSERT INTO charges SELECT $0, fee FROM fees WHERE kind = $1",
                                id, random_.Uniform(1, 3));
    }
    const auto done = co_await client.RunOnce(std::move(text));
    if (done.ok()) {
      acknowledged_.push_back(id);
    } else if (!workload::IsPassing(done.status()) && !workload::IsBroken(done.status())) {
      co_return done.status();
    }
  }
  co_return absl::OkStatus();
}

// An earlier write would keep the master from choosing the fees.
Task<absl::Status> TenantLedger::RaiseFees() {
  workload::PatientClient client(&connector_, kPatience);
  while (has_fees_ && !stopped_) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random_.Exponential(2s)));
    if (!saw_cut_) continue;
    const absl::Status done =
        (co_await client.RunOnce(
             "WITH raised AS (UPDATE fees SET fee = fee + 1 RETURNING kind, fee - 1 AS old) "
             "INSERT INTO closed SELECT old, (SELECT count(*) FROM charges WHERE fee = old) "
             "FROM raised WHERE kind = 1"))
            .status();
    if (!done.ok() && !workload::IsPassing(done) && !workload::IsBroken(done)) co_return done;
  }
  co_return absl::OkStatus();
}

Task<absl::Status> TenantLedger::CheckFees() {
  CO_ASSIGN_OR_RETURN(
      const std::string wrong,
      co_await Ask(
          "SELECT 'SH-SLICES: a transfer does not have exactly one charge' FROM ledger FULL JOIN "
          "charges ON id = transfer GROUP BY id HAVING count(transfer) <> 1 OR id IS NULL UNION "
          "ALL SELECT 'TX-PROMISED-READS: a charge has a fee that had been raised before' FROM "
          "closed c WHERE charges <> (SELECT count(*) FROM charges h WHERE h.fee = c.fee)"));
  co_return wrong.empty() ? absl::OkStatus() : absl::DataLossError(wrong);
}

Task<absl::Status> TenantLedger::CheckBalances() {
  CO_ASSIGN_OR_RETURN(
      const std::string right,
      co_await Ask("SELECT count(*) FILTER (WHERE balance = coalesce(moved, 0)) FROM accounts "
                   "LEFT JOIN (SELECT tenant, id, sum(n) AS moved FROM (SELECT tenant, payer, -1 "
                   "FROM ledger UNION ALL SELECT other, payee, 1 FROM ledger) e (tenant, id, n) "
                   "GROUP BY tenant, id) l USING (tenant, id)"));
  if (right == absl::StrCat(kTenants * kAccounts)) co_return absl::OkStatus();
  co_return absl::DataLossError("SH-SPLIT: the balances are not those of the ledger");
}

Task<absl::Status> TenantLedger::CheckOrigins() {
  CO_ASSIGN_OR_RETURN(
      const std::string found,
      co_await Ask("SELECT CASE WHEN bool_or(cause IS NULL OR cause = 'load' AND share_cut IS NULL)"
                   " THEN 'no cause' WHEN bool_or(cause = 'load' AND shard IN (SELECT shard FROM "
                   "isochron.ranges GROUP BY shard HAVING count(*) > 1)) AND (SELECT count(*) > 1 "
                   "FROM (SELECT unnest(shards) FROM isochron.tables WHERE relid = "
                   "'accounts'::regclass INTERSECT SELECT unnest(shards) FROM isochron.tables "
                   "WHERE relid = 'ledger'::regclass) both_tables) THEN 'cut' END "
                   "FROM isochron.shard_origins"));
  if (found == "no cause") co_return absl::DataLossError("SH-MASTER: a shard has lost its cause");
  saw_cut_ |= found == "cut";
  if (!saw_cut_ || saw_undoing_) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const std::string undone,
                      co_await Ask("SELECT 1 FROM isochron.operations "
                                   "WHERE kind = 'merge' AND reason LIKE '%did not pay%'"));
  saw_undoing_ = !undone.empty();
  if (saw_undoing_) universe_.experiments().Probe("simulation.cut_undone");
  co_return absl::OkStatus();
}

Task<absl::Status> TenantLedger::Watch() {
  while (!stopped_) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(1500ms));
    CO_RETURN_IF_ERROR(co_await CheckBalances());
    CO_RETURN_IF_ERROR(co_await CheckOrigins());
  }
  co_return absl::OkStatus();
}

Task<absl::Status> TenantLedger::Close() {
  CO_RETURN_IF_ERROR(co_await CheckBalances());
  CO_RETURN_IF_ERROR(co_await CheckOrigins());
  if (has_fees_) CO_RETURN_IF_ERROR(co_await CheckFees());
  CO_ASSIGN_OR_RETURN(const std::string kept,
                      co_await Ask(absl::StrCat("SELECT count(*) FROM ledger WHERE id = ANY ('{",
                                                absl::StrJoin(acknowledged_, ","), "}')")));
  if (kept != absl::StrCat(acknowledged_.size()))
    co_return absl::DataLossError("SH-SPLIT: an acknowledged transfer is not in the ledger");
  co_return absl::OkStatus();
}

// A check does not compare a replica that is still being copied, so it runs until it has seen all.
Task<absl::Status> TenantLedger::CheckAccounts() {
  while (true) {
    CO_ASSIGN_OR_RETURN(const std::string problem,
                        co_await Ask("SELECT problem FROM isochron.check('{accounts}') "
                                     "ORDER BY problem LIKE '%not compared'"));
    if (problem.empty()) co_return absl::OkStatus();
    if (!problem.ends_with("not compared"))
      co_return absl::DataLossError("SH-SPLIT: the check of a table finds a fault: " + problem);
  }
}

// Any work is costly on a node that leads at least `share` of all requests.
Task<void> ChargeBusyLeaders(simulated::Universe* universe, double share) {
  std::map<runtime::NodeId, double> led;
  double all = 0;
  for (const auto& [id, node] : universe->nodes()) {
    const ServerNode* const server = FindServerNode(*node);
    if (server == nullptr) continue;
    for (const std::shared_ptr<paxos::Group>& group : server->groups()) {
      auto* const machine = dynamic_cast<txn::ShardMachine*>(&group->state_machine());
      if (machine == nullptr || !group->leading()) continue;
      led[id] += machine->load().requests();
      all += machine->load().requests();
    }
  }
  for (const auto& [id, node] : universe->nodes())
    node->SetItemCost(led[id] > share * all ? runtime::Duration(20ms) : runtime::Duration(1us));
  co_return;
}

constexpr runtime::Duration kCutMax = 120s;

// A crashed gateway's parts block a split until a leader drops them (TX-STAGE). So a run in which a
// split has met such parts gets that time too. A leader refuses a split while too many replicas
// fetch a snapshot (SH-SPLIT), so each run gets the time of a copy.
void DemandCut(simulated::Universe* universe, ServerCluster* cluster,
               const std::function<bool()>& is_cut) {
  const runtime::Duration limit = kCutMax + cluster->LongestCopy();
  constexpr char kComplaint[] = "SH-CUT: the master does not split a busy shard into sets";
  const auto is_cut_or_blocked = [&] {
    return is_cut() || universe->probes().contains("txn.split_meets_silent_parts");
  };
  cluster->Demand(is_cut_or_blocked, limit, kComplaint);
  const runtime::Duration kept = cluster->node_options().shards.participant.parts_kept_for();
  cluster->Demand(is_cut, limit + cluster->nodes() * kept, kComplaint);
}

void RunSqlTenants(simulated::Universe* universe) {
  runtime::Random& random = universe->random();
  ServerCluster cluster(universe);
  cluster.founding().keeps_options = true;  // The tables begin in one shard.
  cluster.node_options().master.requests_max = 400;
  cluster.node_options().master.look_every = 1s;
  cluster.node_options().master.refused_pause = 500ms;
  const std::vector<Harm> harms =
      AllOf({ProcessHarms(universe), ClockHarms(universe), NetworkHarms(universe),
             DiskHarms(universe), LeadHarms(universe)});
  const bool stays_busy = universe->seed() % 3 == 0;
  TenantLedger bank(universe);
  cluster.Open();
  cluster.Begin(bank.Open());
  cluster.DemandEnd("the tables cannot be made although nothing has happened");
  cluster.Repeat(
      [universe, stays_busy] { return ChargeBusyLeaders(universe, stays_busy ? 0.12 : 0.7); },
      500ms);
  for (int i = 0; i < 8; ++i) cluster.Begin(bank.Transfer());
  cluster.Begin(bank.RaiseFees());
  cluster.Begin(bank.Watch());
  universe->RunFor(8s);
  Steering steering(
      universe,
      {{.probes = {"shardmaster.wait.order", "txn.wait.split_entry"},
        .harms = Only({"crash", "hand-over", "pause", "mute", "deaf", "stalled-disk"}, harms),
        .every = 4s}});
  const bool strikes_early = random.Chance(0.4);
  const auto has_begun = [&] {
    return strikes_early ? universe->probes().contains("txn.wait.split_entry") : bank.saw_cut();
  };
  // The aimed faults may foil every split, so one is demanded only after they have stopped.
  universe->RunUntil(has_begun, kCutMax);
  cluster.Chaos(harms, 12s);
  steering.Stop();
  cluster.Settle();
  DemandCut(universe, &cluster, [&bank] { return bank.saw_cut(); });
  // A new master knows no trial, so not every such run has an undoing.
  if (stays_busy) universe->RunUntil([&bank] { return bank.saw_undoing(); }, 25s);
  bank.Stop();
  cluster.StopRepeating();
  cluster.DemandEnd("a client waits for an answer long after all has healed");
  cluster.Begin(bank.Close());
  cluster.DemandEnd("what was written cannot be read");
  cluster.Begin(bank.CheckAccounts());
  // Once the clients have stopped, the master merges and moves parts, one copy after another.
  cluster.DemandEnd("SH-SPLIT: the check of a table cannot compare all its replicas",
                    cluster.nodes() * cluster.LongestCopy());
  cluster.DemandRest();
  universe->Note(bank.transfers());
}

}  // namespace

Scenario SqlTenantsScenario() {
  return {"sql-tenants",
          "the master splits busy plain tables between their tenants, under faults",
          RunSqlTenants,
          {"steered.shardmaster.wait.order", "steered.txn.wait.split_entry", "txn.promised_read",
           "sql.row_id_in_slice"}};
}

}  // namespace simulation
