// sql-routes: the reads of the scenario `routes` on complete nodes with several shard loops.
//
// The clients use the gateways of the session loops, on keys that no table has. So each call to a
// local shard crosses to another loop, or borrows it. Meanwhile replicas move between loops, shards
// split and merge, and nodes fail. The AnswerLog judges the run.
#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/loop_shuffler.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/protocol/frame/drawn_options.h"
#include "simulation/protocol/frame/steering.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "simulation/protocol/steered/aimed_harms.h"
#include "simulation/protocol/transactions/transaction_truth.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "workload/keys/answers/varied_reads.h"

namespace simulation {
namespace {

using runtime::Duration;
using runtime::Task;
using simulated::Universe;
using namespace std::chrono_literals;

constexpr int kVariedShards = 3;
constexpr int kVariedClients = 6;
constexpr Duration kVariedRun = 6s;

using NodeWork = std::function<Task<absl::Status>(server::Node*)>;

Task<void> KeepResult(Task<absl::Status> work, std::shared_ptr<absl::Status> result) {
  *result = co_await std::move(work);
}

// Runs `work` on loop 0 of a random node. Returns UNAVAILABLE if that node is down or crashes.
Task<absl::Status> RunOnSomeNode(Universe* universe, NodeWork work) {
  const runtime::NodeId id(universe->random().Uniform(1, std::ssize(universe->nodes())));
  const auto result = std::make_shared<absl::Status>(absl::UnavailableError("the node is down"));
  ServerNode* const node = FindServerNode(universe->node(id));
  if (node != nullptr && node->node() != nullptr) {
    node->SpawnWhileOpen(KeepResult(work(node->node()), result));
  }
  do {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(10ms));
  } while (result.use_count() > 1);
  co_return *result;
}

Task<void> TryOnSomeNode(Universe* universe, NodeWork work) {
  (co_await RunOnSomeNode(universe, std::move(work))).IgnoreError();
}

Task<absl::Status> RetryOnSomeNode(Universe* universe, NodeWork work) {
  while (!(co_await RunOnSomeNode(universe, work)).ok()) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(100ms));
  }
  co_return absl::OkStatus();
}

enum class VariedStep : uint8_t { kPrepare, kAct, kReadAll };

Task<absl::Status> TakeVariedStep(workload::TransactionWorkload* varied, VariedStep step,
                                  workload::WorkloadClient client) {
  if (step == VariedStep::kPrepare) co_return co_await varied->Prepare(&client);
  if (step == VariedStep::kReadAll) co_return co_await varied->ReadAll(&client);
  co_await varied->Act(&client);
  co_return absl::OkStatus();
}

// Returns the work of a new client on one of the node's session loops.
NodeWork OnSessionLoop(runtime::Random* random, TransactionTruth* truth, VariedStep step) {
  return [random, truth, step](server::Node* node) {
    sql::Database* const database = OneOf(random, node->front().session_databases());
    const workload::WorkloadClient client{.gateway = &database->core().gateway(),
                                          .random = random,
                                          .journal = &truth->journal,
                                          .process = truth->journal.NewProcess(),
                                          .timing = {.long_pause = 200ms, .patient = true}};
    return runtime::RunOn(database->loop(), TakeVariedStep(truth->workload.get(), step, client));
  };
}

// Orders one of these changes for the shard of a random key. Refusals are expected.
Task<absl::Status> ChangeVariedShard(server::Node* node,
                                     std::vector<shardmaster::Order::Kind> kinds) {
  runtime::Random& random = node->world().random();
  const shardmaster::Picture picture = co_await node->master().TakePicture();
  const auto shard_of = [&picture](const storage::Key& key) {
    return std::ranges::find_if(picture.shards,
                                [&key](const auto& one) { return one.keys.Contains(key); });
  };
  const std::vector<storage::Key> keys = workload::VariedKeys(kVariedShards);
  const storage::Key key = OneOf(&random, keys);
  const auto shard = shard_of(key);
  const auto other = shard_of(std::max(key, OneOf(&random, keys)));
  if (shard == picture.shards.end() || other == picture.shards.end()) {
    co_return absl::UnavailableError("a shard has no leader");
  }
  shardmaster::Order order{.kind = OneOf(&random, kinds),
                           .group = shard->group,
                           .at = key,
                           .other = other->group,
                           .other_generation = other->generation,
                           .loop = static_cast<int>(random.Uniform(0, 1)),
                           .generation = shard->generation};
  co_return co_await node->master().Give(std::move(order), shard->leader);
}

NodeWork ShardChange(const std::vector<shardmaster::Order::Kind>& kinds) {
  return [kinds](server::Node* node) { return ChangeVariedShard(node, kinds); };
}

void AdaptToVariedReads(runtime::Random* random, workload::AnswerLog* answers,
                        server::NodeOptions* node) {
  node->gateway.promise_length = OneOf<Duration>(random, {0ms, 20ms, 100ms});
  node->gateway.calm = txn::kAlwaysCalm;
  // A split waits for the guards, and a dead gateway's locks would stay for most of the run.
  node->shards.participant.guard_length = 400ms;
  node->shards.participant.silence_max = 1s;
  node->gateway.keep_alive_every = 200ms;
  // No statement runs, so there is no other program.
  node->shards.programs = [](absl::string_view) { return workload::VariedFilter(); };
  node->shards.committed = std::bind_front(&workload::AnswerLog::Committed, answers);
}

std::vector<Aim> AimsAtVariedReads(Universe* universe) {
  const std::vector<Harm> harms = AllOf({ProcessHarms(universe), LeadHarms(universe)});
  const std::vector<const char*> waits = {"workload.wait.between_reads", "txn.wait.commit_reply"};
  return {{waits, Only({"hand-over"}, harms), /*every=*/4s, /*lasts=*/50ms},
          {waits, Only({"crash", "pause", "reopened-host"}, harms), /*every=*/10s, /*lasts=*/300ms},
          {{"txn.wait.locks"}, {WideInterval(universe)}, /*every=*/1s, /*lasts=*/200ms}};
}

void RunSqlRoutes(Universe* universe) {
  using enum shardmaster::Order::Kind;
  runtime::Random& random = universe->random();
  std::optional<runtime::SmallThresholds> thresholds;
  if (random.Chance(0.5)) thresholds.emplace(random.Next());
  TransactionTruth truth(universe, /*clocks_lie=*/false);
  truth.workload = workload::MakeVariedReadWorkload(&truth.journal, kVariedShards, {"s", "t"});
  workload::AnswerLog& answers = truth.journal.answers();
  const int loops = OneOf<int>(&random, {2, 3});
  ServerCluster cluster(universe, ServerCluster::Master::kUsual, ServerCluster::Copies::kDrawn,
                        loops);
  cluster.SetDistance(OneOf<Duration>(&random, {200us, 1ms, 3ms}));
  cluster.locks().ShowLeadersTo(&answers, /*on_request=*/true);
  AdaptToVariedReads(&random, &answers, &cluster.node_options());
  const auto client = std::bind_front(OnSessionLoop, &random, &truth);
  cluster.Open();
  cluster.Begin(RetryOnSomeNode(universe, client(VariedStep::kPrepare)));
  for (int i = 1; i < kVariedShards; ++i) {
    cluster.Begin(RetryOnSomeNode(universe, ShardChange({kSplit})));
  }
  cluster.DemandEnd("the rows and shards cannot be made although nothing has happened");

  LoopShuffler shuffler(universe, loops, kVariedRun);
  Steering steering(universe, AimsAtVariedReads(universe));
  const auto repeat = [&](const NodeWork& work, Duration pause) {
    cluster.Repeat(std::bind_front(TryOnSomeNode, universe, work), pause);
  };
  for (int i = 0; i < kVariedClients; ++i) repeat(client(VariedStep::kAct), 10ms);
  repeat(ShardChange({kSplit, kDivide, kMerge, kMerge, kChangeLoop, kChangeLoop}), 500ms);
  universe->RunFor(kVariedRun);
  steering.Stop();
  cluster.StopRepeating();
  cluster.Settle();
  cluster.DemandEnd("a client waits for an answer long after all has healed");
  cluster.Begin(RetryOnSomeNode(universe, client(VariedStep::kReadAll)));
  cluster.DemandEnd("what was written cannot be read");
  cluster.DemandRest();
  if (!universe->violation().ok()) return;
  universe->Note(truth.journal.committed());
  if (const absl::Status judged = answers.Judge(); !judged.ok()) universe->Fail(judged.message());
}

}  // namespace

Scenario SqlRoutesScenario() {
  return {"sql-routes",
          "every form of read from session loops, while replicas move between shard loops",
          RunSqlRoutes,
          {"cluster.replica_changed_loop", "txn.at_once", "txn.lock_deferred", "txn.read_ahead",
           "txn.read_proposed_commit", "txn.locks_inherited", "txn.shards_asked_by_node"}};
}

}  // namespace simulation
