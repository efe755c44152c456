// Scenarios reshape, reshape-faults, forget, clocks, reads, routes and planned: short runs of
// transactions, in which every fault is steered to a wait. They end with the checks of all
// transaction scenarios.
#include <optional>
#include <utility>
#include <vector>

#include "runtime/base/threshold.h"
#include "simulation/protocol/frame/drawn_options.h"
#include "simulation/protocol/frame/steering.h"
#include "simulation/protocol/frame/time_watchers.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "simulation/protocol/scenarios/scenario_list.h"
#include "simulation/protocol/steered/aimed_harms.h"
#include "simulation/protocol/steered/lease_watcher.h"
#include "simulation/protocol/steered/node_parts.h"
#include "simulation/protocol/transactions/transaction_cluster.h"
#include "workload/keys/answers/varied_reads.h"

namespace simulation {

namespace {

using runtime::Duration;
using namespace std::chrono_literals;
using simulated::Universe;

// Below the timeouts of calls, inquiries and leases, so a read that waits one out is a violation.
constexpr Duration kPromptRead = 900ms;

// The points at which a transaction, a split or a merge waits in a run without faults.
std::vector<const char*> TransactionWaits() {
  return {"txn.wait.locks",
          "txn.wait.locked_rows",
          "txn.wait.commit_reply",
          "txn.wait.commit_request",
          "txn.wait.guards",
          "txn.wait.commit_entry",
          "txn.wait.prepare_entry",
          "txn.wait.reports",
          "txn.wait.commit_wait",
          "txn.wait.outcome_entry",
          "txn.wait.read_only_commit",
          "txn.wait.safe_time",
          "txn.wait.split_entry",
          "txn.wait.offer_copies",
          "txn.wait.merge_entry",
          "workload.wait.between_reads"};
}

// Returns `probes`, and a strike at each wait.
std::vector<std::string> AndEveryWait(std::vector<std::string> probes) {
  for (const char* const wait : TransactionWaits())
    probes.push_back(std::string("steered.") + wait);
  return probes;
}

// Busy clients, and no shard changes but the steered ones.
void MakeDense(TransactionNodeOptions* node) {
  node->clients = node->of_host.nodes.size() > 3 ? 1 : 2;
  node->client.rest = 20ms;
  node->client.timing.long_pause = 200ms;
  // A split's child waits for the read guards, which would fill most of a short run.
  node->shards.participant.guard_length = 150ms;
  if (!node->reshaping) return;
  node->reshaping->steered = true;
  node->reshaping->shards_max = 20;
  node->reshaping->rest = 200ms;
}

// Shortens the timeouts, so that a few seconds hold many failovers.
void MakeQuick(TransactionNodeOptions* node) {
  MakeDense(node);
  paxos::ReplicaOptions& replica = node->of_host.host.replica;
  replica.lease = 600ms;
  replica.renew_every = replica.stall_max = replica.candidacy_max = 150ms;
  node->of_host.host.support_length = 0ms;  // The leases are short as they are.
  node->of_host.truetime.poll_period = 100ms;
  node->gateway.attempt_max = node->shards.calls.attempt_max = 300ms;
  node->of_host.host.call_timeout = 300ms;
  node->gateway.call_max = 2s;
  node->gateway.keep_alive_every = 200ms;
  node->shards.participant.silence_max = 1s;
  node->shards.participant.inquire_after = node->shards.coordinator.reports_max = 200ms;
}

TransactionClusterOptions DenseCluster(Universe* universe, bool reshapes,
                                       std::function<void(TransactionNodeOptions*)> adjust) {
  return {.workload = universe->random().Chance(0.85) ? "range" : "phantom",
          .reshapes = reshapes,
          .sizes = TransactionClusterOptions::Sizes::kDefault,
          .distance = OneOf<Duration>(&universe->random(), {200us, 1ms, 3ms}),
          .adjust = std::move(adjust)};
}

std::vector<Harm> Outages(Universe* universe) {
  return Only({"crash", "pause", "mute", "deaf", "break-connections", "stalled-disk"},
              AllOf({ProcessHarms(universe), NetworkHarms(universe), DiskHarms(universe)}));
}

void RunSteered(Universe* universe, TransactionCluster* cluster, Duration length,
                std::vector<Aim> aims) {
  cluster->Open();
  Steering steering(universe, std::move(aims));
  universe->RunFor(length);
  steering.Stop();
  cluster->Settle();
  cluster->DemandLife();
  cluster->DemandRest();
  cluster->Judge();
}

void RunReshape(Universe* universe) {
  const auto adjust = [universe](TransactionNodeOptions* node) {
    MakeDense(node);
    // A split or hand-over first waits for the promises, and so misses the moment that it aims at.
    if (universe->random().Chance(0.5)) node->gateway.promise_length = 0ms;
    node->client.timing.read_max = kPromptRead;
  };
  TransactionClusterOptions options = DenseCluster(universe, /*reshapes=*/true, adjust);
  options.faultless = true;
  TransactionCluster cluster(universe, std::move(options));
  // A wide interval stretches commit wait, so that a whole change fits into it.
  RunSteered(universe, &cluster, 3s,
             {{TransactionWaits(), ReshapingHarms(universe), /*every=*/700ms, /*lasts=*/1ms},
              {{"txn.wait.locks"}, {WideInterval(universe)}, /*every=*/1s, /*lasts=*/200ms}});
}

void RunReshapeFaults(Universe* universe) {
  TransactionCluster cluster(universe, DenseCluster(universe, /*reshapes=*/true, MakeQuick));
  std::vector<const char*> waits = TransactionWaits();
  waits.push_back("txn.wait.vote");
  RunSteered(universe, &cluster, 4s,
             {{waits, ReshapingHarms(universe), /*every=*/1s, /*lasts=*/1ms},
              {waits, Outages(universe), /*every=*/10s, /*lasts=*/200ms}});
}

void RunForget(Universe* universe) {
  const auto adjust = [universe](TransactionNodeOptions* node) {
    MakeQuick(node);
    node->shards.machine.outcome_retention = OneOf<Duration>(&universe->random(), {250ms, 600ms});
  };
  TransactionCluster cluster(universe, DenseCluster(universe, /*reshapes=*/true, adjust));
  const std::vector<const char*> waits = {"txn.wait.commit_reply", "txn.wait.prepare_entry",
                                          "txn.wait.commit_wait", "txn.wait.outcome_entry"};
  RunSteered(universe, &cluster, 4s,
             {{waits, ReshapingHarms(universe), /*every=*/1s, /*lasts=*/1ms},
              {waits, Outages(universe), /*every=*/3s, /*lasts=*/500ms}});
}

void RunClocks(Universe* universe) {
  TransactionCluster cluster(universe, DenseCluster(universe, /*reshapes=*/false, MakeQuick));
  TimeWatchers clocks(universe, TrueTimeOf);
  LeaseWatcher leases(universe);
  for (const auto& [id, node] : universe->nodes()) NewErrorBound(universe).inflict(node.get());
  const std::vector<Harm> changes = AllOf({{WideInterval(universe), NewErrorBound(universe)},
                                           Only({"hand-over"}, LeadHarms(universe))});
  const std::vector<const char*> polls = {"truetime.wait.reading", "simulation.wait.time_reply"};
  const std::vector<const char*> commits = {"txn.wait.guards", "txn.wait.commit_reply"};
  RunSteered(universe, &cluster, 5s,
             {{TransactionWaits(), changes, /*every=*/3s, /*lasts=*/200ms},
              {polls, {ShortSuspension(universe)}, /*every=*/1500ms},
              {commits, {PauseToEndOfLease(universe)}, /*every=*/3s},
              {commits, Outages(universe), /*every=*/8s}});
}

// Locks are lost often, and in some runs no leader guards them afterwards.
void MakeLocksFrail(runtime::Random* random, TransactionNodeOptions* node) {
  MakeQuick(node);
  node->clients = 2;
  node->client.timing.patient = random->Chance(0.5);
  node->gateway.promise_length = OneOf<Duration>(random, {0ms, 0ms, 20ms, 500ms});
  node->gateway.calm = txn::kAlwaysCalm;
  node->gateway.keep_alive_every = 100ms;
  node->shards.participant.silence_max = 250ms;
  node->shards.participant.wound_wait = random->Chance(0.5);
  node->local_reads = workload::KeySpace(2).RangeOf(0);
  node->promises_ahead = random->Chance(0.4);
  // A commit must fit between the leader's promise and the end of its guards.
  if (node->promises_ahead) node->shards.participant.guard_length = 400ms;
  if (random->Chance(0.2)) node->gateway.write_bytes_max = node->gateway.lock_bytes_max = 100;
}

void RunReads(Universe* universe) {
  const auto adjust = [universe](TransactionNodeOptions* node) {
    MakeLocksFrail(&universe->random(), node);
  };
  TransactionClusterOptions options = DenseCluster(universe, /*reshapes=*/true, adjust);
  options.workload = "mixed";
  TransactionCluster cluster(universe, std::move(options));
  const std::vector<const char*> waits = {"workload.wait.between_reads", "txn.wait.locks",
                                          "txn.wait.commit_reply", "txn.wait.commit_entry"};
  RunSteered(universe, &cluster, 6s,
             {{waits, ReshapingHarms(universe), /*every=*/2s, /*lasts=*/1ms},
              {waits, Outages(universe), /*every=*/5s, /*lasts=*/300ms}});
}

// Wide intervals put snapshots into the future, where only guards protect them.
void RunGiveWay(Universe* universe) {
  const auto adjust = [universe](TransactionNodeOptions* node) {
    MakeLocksFrail(&universe->random(), node);
    node->client.timing.gives_way = true;
  };
  TransactionClusterOptions options = DenseCluster(universe, /*reshapes=*/true, adjust);
  options.workload = "mixed";
  TransactionCluster cluster(universe, std::move(options));
  const std::vector<const char*> waits = {"workload.wait.between_reads", "txn.wait.locks",
                                          "txn.idle_reader_gave_way"};
  RunSteered(universe, &cluster, 6s,
             {{waits, PlannedChanges(universe), /*every=*/1500ms, /*lasts=*/50ms},
              {waits, Outages(universe), /*every=*/6s, /*lasts=*/300ms},
              {{"txn.wait.locks"}, {WideInterval(universe)}, /*every=*/700ms, /*lasts=*/300ms}});
}

// Opens the routes that a read may take, and varies the guards that protect it.
void OpenRoutes(runtime::Random* random, TransactionNodeOptions* node) {
  node->clients = node->of_host.nodes.size() > 3 ? 1 : 2;
  node->client.timing.patient = random->Chance(0.5);
  node->distant = random->Chance(0.3);
  node->gateway.promise_length = OneOf<Duration>(random, {0ms, 20ms, 100ms, 500ms});
  node->gateway.calm = txn::kAlwaysCalm;
  node->shards.programs = [](absl::string_view) { return workload::VariedFilter(); };
  node->shards.participant.wound_wait = random->Chance(0.2);
  node->shards.participant.guard_length = OneOf<Duration>(random, {150ms, 400ms});
  if (random->Chance(0.5)) return;
  node->local_reads = workload::KeySpace(2).RangeOf(0);
  node->promises_ahead = random->Chance(0.3);
  // A commit must fit between the leader's promise and the end of its guards.
  if (node->promises_ahead) node->shards.participant.guard_length = 400ms;
}

// Draws the layout of the shards. A cluster that is being upgraded has none of the newer ones.
TransactionClusterOptions VariedCluster(
    Universe* universe, const std::function<void(TransactionNodeOptions*)>& adjust) {
  runtime::Random& random = universe->random();
  const bool upgrades = random.Chance(0.15);
  const auto adjust_all = [=](TransactionNodeOptions* node) {
    adjust(node);
    OpenRoutes(&universe->random(), node);
    if (upgrades) node->finalized_at = universe->true_time() + universe->random().Uniform(1s, 3s);
  };
  TransactionClusterOptions options = DenseCluster(universe, /*reshapes=*/true, adjust_all);
  options.workload = "varied";
  options.roles = !upgrades && random.Chance(0.2);
  options.interleaved = !upgrades && random.Chance(0.7);
  options.together = random.Chance(0.7);
  return options;
}

std::vector<const char*> WaitsOfReads() {
  return {"workload.wait.between_reads", "txn.wait.locks",
          "txn.wait.commit_reply",       "txn.wait.guards",
          "txn.wait.prepare_entry",      "txn.wait.safe_time"};
}

void RunRoutes(Universe* universe) {
  runtime::Random& random = universe->random();
  std::optional<runtime::SmallThresholds> thresholds;
  if (random.Chance(0.8)) thresholds.emplace(random.Next());
  const auto adjust = [&random](TransactionNodeOptions* node) {
    MakeQuick(node);
    node->gateway.keep_alive_every = 100ms;
    node->shards.participant.silence_max = OneOf<Duration>(&random, {250ms, 500ms});
    DrawSmallLimits(&random, &node->of_host.host, &node->shards, &node->gateway);
  };
  TransactionClusterOptions options = VariedCluster(universe, adjust);
  options.sizes = TransactionClusterOptions::Sizes::kDrawn;
  TransactionCluster cluster(universe, std::move(options));
  const std::vector<Harm> outages =
      AllOf({Outages(universe), Only({"reopened-host"}, LeadHarms(universe))});
  RunSteered(universe, &cluster, 5s,
             {{WaitsOfReads(), PlannedChanges(universe), /*every=*/2500ms, /*lasts=*/50ms},
              {WaitsOfReads(), outages, /*every=*/10s, /*lasts=*/300ms},
              {{"txn.wait.locks"}, {WideInterval(universe)}, /*every=*/1s, /*lasts=*/200ms}});
}

void RunPlanned(Universe* universe) {
  const auto adjust = [](TransactionNodeOptions* node) {
    MakeDense(node);
    node->shards.machine.checks_cache = true;
  };
  TransactionClusterOptions options = VariedCluster(universe, adjust);
  options.faultless = options.always_available = true;
  TransactionCluster cluster(universe, std::move(options));
  RunSteered(universe, &cluster, 4s,
             {{TransactionWaits(), PlannedChanges(universe), /*every=*/1500ms, /*lasts=*/50ms},
              {{"txn.wait.locks"}, {WideInterval(universe)}, /*every=*/500ms, /*lasts=*/300ms}});
}

}  // namespace

Scenario RoutesScenario() {
  return {"routes",
          "every form of read on every route, in every layout and with small thresholds",
          RunRoutes,
          {"txn.at_once", "txn.lock_deferred", "txn.read_ahead", "txn.promised_read",
           "txn.read_proposed_commit", "txn.reclaim_searched", "txn.cache_checked"}};
}

Scenario PlannedScenario() {
  return {"planned",
          "the same reads under planned changes: no lock is lost, and no call goes unanswered",
          RunPlanned,
          {"txn.locks_inherited", "simulation.lock_went_to_child", "simulation.range_divided",
           "simulation.shards_merged", "txn.lock_deferred"}};
}

Scenario ReadsScenario() {
  return {"reads",
          "reads of every kind while locks are lost: each answer fits the true versions",
          RunReads,
          {"txn.read_confirmed_locks", "txn.commit_under_promises", "txn.read_ahead",
           "txn.read_proposed_commit", "txn.promised_read_changed", "txn.promised_read_locked",
           "txn.reclaim_searched", "txn.locks_inherited", "txn.request_withdrawn",
           "workload.reopened", "workload.changed_since_snapshot", "txn.stored_journal_read",
           "txn.shards_asked_by_node", "txn.lock_deferred", "txn.deferred_read_changed"}};
}

Scenario GiveWayScenario() {
  return {"give-way",
          "readers lose their locks, go on as snapshots, and are never aborted",
          RunGiveWay,
          {"txn.read_after_giving_way", "txn.idle_reader_gave_way", "txn.promised_read",
           "txn.lock_deferred"}};
}

Scenario ReshapeScenario() {
  return {"reshape", "shards change at every wait of a transaction: reads stay right and prompt",
          RunReshape,
          AndEveryWait({"txn.split_while_prepared", "txn.snapshot_meets_merge_offer",
                        "txn.keys_moved_during_lock_wait", "workload.split_between_reads",
                        "simulation.shards_merged", "simulation.lock_went_to_child",
                        "txn.reclaim_searched", "workload.reopened"})};
}

Scenario ReshapeFaultsScenario() {
  return {"reshape-faults", "shards change and nodes fail at every wait of a transaction",
          RunReshapeFaults, AndEveryWait({"steered.txn.wait.vote", "txn.split_while_prepared"})};
}

Scenario ForgetScenario() {
  return {"forget",
          "outages outlast the outcomes that shards keep: no commit is lost or denied",
          RunForget,
          {"txn.outcome_forgotten"}};
}

Scenario ClocksScenario() {
  return {"clocks",
          "uncertainty jumps and machines are suspended while leases are held",
          RunClocks,
          {"simulation.uncertainty_shrinks_under_vote", "simulation.commit_at_end_of_lease",
           "steered.truetime.wait.reading", "steered.simulation.wait.time_reply"}};
}

}  // namespace simulation
