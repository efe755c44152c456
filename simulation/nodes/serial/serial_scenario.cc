// sql-serial: clients run drawn transactions under deadlocks, faults, forwarding, splits and
// merges. The committed ones then run again alone, and must do the same. See README.md.
#include <algorithm>
#include <chrono>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/scenarios/drawn_buckets.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/serial/author.h"
#include "simulation/nodes/serial/client.h"
#include "simulation/nodes/serial/evidence.h"
#include "simulation/nodes/serial/history.h"
#include "simulation/nodes/serial/promises.h"
#include "simulation/nodes/serial/repertoire.h"
#include "simulation/nodes/serial/rerun.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/nodes/servers/server_node.h"
#include "simulation/nodes/servers/session_connection.h"
#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/frame/simulated_source.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "truetime/truetime.h"
#include "workload/sql/sql_trouble.h"

namespace simulation::serial {

using runtime::Task;
using namespace std::chrono_literals;

namespace {

constexpr int kClients = 5;

Task<absl::Status> CreateTables(SessionConnector* connector, std::string zone, int buckets) {
  // The first writes of the nodes themselves can fill a small window of proposals.
  workload::PatientClient client(connector, 30s);
  CO_RETURN_IF_ERROR((co_await client.Run(CreateForClients(zone))).status());
  for (const char* const index : {"notes_pkey", "by_account", "ledger_pkey"}) {
    if (buckets == 0) break;
    const std::string text = absl::StrCat("ALTER INDEX ", index, " SET (buckets = ", buckets, ")");
    CO_RETURN_IF_ERROR((co_await client.Run(text)).status());
  }
  co_return co_await KeepEvidence(connector);
}

// Refusals are expected. `merging` is true shortly before and during a merge.
Task<absl::Status> SplitAndMerge(SessionConnector* connector, const Author* author,
                                 runtime::Random random, bool* merging) {
  workload::PatientClient client(connector, 0s);
  while (author->progress() < 1) {
    const std::string key = absl::StrCat("('accounts', '", random.Uniform(2, kAccounts - 1), "')");
    (co_await client.RunOnce("SELECT isochron.split_at" + key)).IgnoreError();
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random.Exponential(500ms)));
    *merging = true;
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(300ms));
    (co_await client.RunOnce("SELECT isochron.merge_at" + key)).IgnoreError();
    *merging = false;
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random.Exponential(300ms)));
  }
  co_return absl::OkStatus();
}

Task<void> InjectOnLoop(server::Node* node, truetime::Injection injection) {
  node->truetime().Inject(injection);
  co_return;
}

// The clocks stay correct, but those of neighbouring nodes differ by most of their intervals.
void SkewClocks(simulated::Universe* universe, runtime::Duration epsilon_min) {
  const runtime::Duration epsilon = std::max<runtime::Duration>(epsilon_min, 20ms);
  for (const auto& [id, world] : universe->nodes()) {
    ServerNode* const node = FindServerNode(*world);
    if (node == nullptr || node->node() == nullptr) continue;
    const runtime::Duration offset = (id.value() % 2 == 0 ? 1 : -1) * (epsilon - 5ms);
    node->SpawnWhileOpen(InjectOnLoop(node->node(), {.epsilon = epsilon, .offset = offset}));
  }
  universe->RunFor(1s);
}

// Runs until this part of the transactions has begun.
void RunTo(double progress, const Author& author, simulated::Universe* universe) {
  if (universe->RunUntil([&] { return author.progress() >= progress; }, 600s)) return;
  universe->Fail("LIVENESS: the clients do not get through their transactions");
}

void CountOutcomes(const History& history, runtime::Experiments* experiments) {
  for (const auto& [number, transaction] : history.transactions) {
    if (transaction.outcome == Transaction::Outcome::kUnknown && !transaction.lasting) {
      experiments->Probe(transaction.committed ? "serial.unknown_committed"
                                               : "serial.unknown_without_effect");
    }
    experiments->Probe(transaction.committed ? "serial.rerun" : "serial.not_rerun");
  }
}

absl::Status JudgeHistory(const History& history, bool one_node, simulated::Universe* universe) {
  runtime::Experiments* const experiments = &universe->experiments();
  CountOutcomes(history, experiments);
  RETURN_IF_ERROR(CheckExplicitLocks(history, experiments));
  RETURN_IF_ERROR(CheckDrawnValues(history, one_node, experiments));
  absl::Status rerun = Rerun(history, universe->seed());
  if (rerun.ok()) return rerun;
  return absl::DataLossError(absl::StrCat("SERIAL: ", absl::StripPrefix(rerun.message(), "SQL: ")));
}

void RunSerialScenario(simulated::Universe* universe) {
  runtime::Random& random = universe->random();
  ServerCluster cluster(universe);
  cluster.node_options().master.look_every = 1s;
  cluster.node_options().gateway.calm = txn::kAlwaysCalm;
  // TX-DRAW orders clock readings only among nodes with the same epsilon.
  cluster.founding().epsilon_min = SimulatedSource::CommonEpsilon(universe->experiments());
  // Only the values that one node draws from a sequence have an order.
  const bool one_node = universe->seed() % 3 == 0;
  Author author(random.Fork());
  History history;
  SessionConnector steady(universe);
  steady.BeSteady();
  std::deque<Client> clients;
  cluster.Open();
  cluster.Begin(CreateTables(&steady, universe->options().geography.regions().front(),
                             DrawnBuckets(*universe)));
  cluster.DemandEnd("the tables cannot be made although nothing has happened");

  const Client::Seat seat = one_node ? Client::Seat::kHome : Client::Seat::kAnywhere;
  for (int i = 0; i < kClients; ++i) {
    cluster.Begin(clients.emplace_back(universe, &author, &history, seat).Work());
  }
  cluster.Begin(clients.emplace_back(universe, &author, &history, seat).Read());
  // Few forwarded writes would meet a merge by chance.
  bool merging = false;
  cluster.Begin(
      clients.emplace_back(universe, &author, &history, Client::Seat::kFar).UpdateWhile(&merging));
  cluster.Begin(SplitAndMerge(&steady, &author, random.Fork(), &merging));
  RunTo(random.Fraction() * 0.8, author, universe);
  cluster.Chaos(AllOf({ProcessHarms(universe), NetworkHarms(universe), LeadHarms(universe)}), 5s);
  cluster.Settle();
  cluster.Demand([&] { return author.progress() >= 1; }, 600s,
                 "the clients do not get through their transactions");
  cluster.DemandEnd("a client waits for an answer long after all has healed");

  SkewClocks(universe, cluster.founding().epsilon_min);
  cluster.Settle();
  for (const Piece& piece : Races()) {
    for (int i = 0; i < kClients; ++i) cluster.Begin(clients[static_cast<size_t>(i)].Race(&piece));
    cluster.DemandEnd("a race does not end");
  }

  cluster.Begin(ReadEvidence(&steady, &history));
  cluster.DemandEnd("the tables cannot be read although all has healed");
  if (!universe->violation().ok()) return;
  const absl::Status verdict = JudgeHistory(history, one_node, universe);
  if (!verdict.ok()) universe->Fail(verdict.message());
  universe->Note(history.InCommitOrder().size());
}

}  // namespace

}  // namespace simulation::serial

namespace simulation {

Scenario SqlSerialScenario() {
  Scenario scenario = {
      "sql-serial",
      "drawn transactions of every kind do the same when they run again alone",
      serial::RunSerialScenario,
      {"serial.ordered.tick", "serial.ordered.ticket", "sql.replay.explicit_lock_lost",
       "sql.replay.step_repeated", "sql.replay.result_changed", "sql.forwarded",
       "txn.block_follows", "txn.lock_deferred", "txn.idle_reader_gave_way",
       "txn.read_after_giving_way"},
      {"us", "us", "us-west"}};
  for (const auto* const pieces : {&serial::Repertoire(), &serial::Races()}) {
    for (const serial::Piece& piece : *pieces)
      scenario.required_probes.push_back(absl::StrCat("serial.piece.", piece.name));
  }
  return scenario;
}

}  // namespace simulation
