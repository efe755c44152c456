#include "simulation/nodes/loaded/loaded_cluster.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cluster/founding/arrival.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"

namespace simulation {
namespace {

using runtime::NodeId;
using runtime::Task;

constexpr int kFirstNodes = 3;
// Only a cluster that hangs lets anybody wait this long.
constexpr runtime::Duration kAnswerWithin = std::chrono::seconds(60);

// As in a real cluster, the first nodes have all shards, and the others begin empty.
cluster::Founding PlanGrownCluster(runtime::Random* random, int nodes) {
  const int first = std::min(nodes, kFirstNodes);
  cluster::Founding plan =
      cluster::PlanFounding(random, first, cluster::ArrivalOptions().shards, first);
  for (int node = first + 1; node <= nodes; ++node) plan.nodes.emplace_back(node);
  return plan;
}

server::NodeOptions OptionsOfRealNodes(const LoadedShape& shape) {
  server::NodeOptions options;
  options.shard_loops = shape.shard_loops;
  options.shards.machine.row_cache_bytes = size_t{256} << 20;
  options.shards.machine.neighbours_max = 32;
  options.front.clients.secret = std::string(32, 's');
  return options;
}

Task<void> StoreAnswer(UserSession* session, std::string text,
                       std::shared_ptr<std::optional<SessionLine::Answer>> answer) {
  *answer = co_await session->Run(std::move(text));
}

Task<absl::Status> RunUntilCommitted(UserSession* session, std::vector<std::string> statements) {
  for (size_t next = 0; next < statements.size();) {
    const absl::Status done = (co_await session->Run(statements[next++])).status();
    if (done.ok()) continue;
    if (!sql::HasState(done, sql::sqlstate::kSerializationFailure) &&
        !sql::HasState(done, sql::sqlstate::kDeadlockDetected)) {
      co_return done;
    }
    if (session->in_block()) CO_RETURN_IF_ERROR((co_await session->Run("ROLLBACK")).status());
    next = 0;
  }
  co_return absl::OkStatus();
}

}  // namespace

LoadedCluster::LoadedCluster(uint64_t seed, LoadedShape shape)
    : universe_(seed, {.buggify = false}) {
  founding_.plan = PlanGrownCluster(&universe_.random(), shape.nodes);
  founding_.epsilon_min = shape.epsilon;
  founding_.keeps_options = true;
  machine_.loops = shape.shard_loops + shape.session_loops;
  machine_.blocking_threads *= shape.shard_loops;
  machine_.disk.sync_min = machine_.disk.sync_mean = shape.sync / 2;
  machine_.program = [this, options = OptionsOfRealNodes(shape)](runtime::World& world) {
    return std::make_unique<ServerNode>(&universe_, static_cast<simulated::NodeWorld*>(&world),
                                        &founding_, options);
  };
  for (const NodeId node : founding_.plan.nodes) universe_.AddNode(node, machine_);
  asker_ = std::make_unique<UserSession>(&universe_, 0, kAnswerWithin);
}

NodeId LoadedCluster::AddNode() {
  const NodeId id = founding_.plan.nodes.emplace_back(founding_.plan.nodes.back().value() + 1);
  ApplyLimit(&universe_.AddNode(id, machine_));
  return id;
}

void LoadedCluster::Limit(std::vector<simulated::WorkCost> costs,
                          simulated::ProcessorBudget budget) {
  costs_ = std::move(costs);
  budget_ = budget;
  for (const auto& [id, node] : universe_.nodes()) ApplyLimit(node.get());
}

void LoadedCluster::ApplyLimit(simulated::NodeWorld* node) {
  if (!budget_) return;
  node->processor().SetItemCost({});
  node->processor().SetCosts(costs_);
  node->processor().SetBudget(*budget_);
}

absl::Status LoadedCluster::Open() {
  const auto serves = [this](NodeId node) {
    const ServerNode* const server = FindServerNode(universe_.node(node));
    return server != nullptr && server->healthy();
  };
  const bool open = universe_.RunUntil(
      [&] { return std::ranges::all_of(founding_.plan.nodes, serves); }, kAnswerWithin);
  RETURN_IF_ERROR(universe_.violation());
  return open ? absl::OkStatus() : absl::DeadlineExceededError("a node does not open");
}

absl::StatusOr<workload::SqlResult> LoadedCluster::Ask(std::string text) {
  const auto answer = std::make_shared<std::optional<SessionLine::Answer>>();
  universe_.Spawn(StoreAnswer(asker_.get(), std::move(text), answer));
  universe_.RunUntil([&answer] { return answer->has_value(); }, 2 * kAnswerWithin);
  RETURN_IF_ERROR(universe_.violation());
  if (!answer->has_value()) return absl::DeadlineExceededError("node 1 does not answer");
  const SessionLine::Answer& results = **answer;
  if (!results.ok()) return absl::UnknownError(DescribeError(results.status()));
  return results->empty() ? workload::SqlResult() : results->back();
}

void LoadedCluster::AddClients(NodeId node, int count, const Script& script) {
  stopping_ = false;
  clients_ += count;
  for (int i = 0; i < count; ++i) {
    universe_.Spawn(RunClient(node, script, universe_.random().Fork()));
  }
}

absl::Status LoadedCluster::RunFor(runtime::Duration length) {
  universe_.RunFor(length);
  return universe_.violation();
}

absl::Status LoadedCluster::StopClients() {
  stopping_ = true;
  order_entry_.Stop();
  const bool ended =
      universe_.RunUntil([this] { return clients_ == 0 && !order_entry_.runs(); }, kAnswerWithin);
  RETURN_IF_ERROR(universe_.violation());
  return ended ? absl::OkStatus() : absl::DeadlineExceededError("a transaction does not end");
}

Task<void> LoadedCluster::RunClient(NodeId node, Script script, runtime::Random random) {
  UserSession session(&universe_, node.value() - 1, kAnswerWithin);
  absl::Status done;
  while (done.ok() && !stopping_) {
    done = co_await RunUntilCommitted(&session, script(&random));
    if (done.ok()) ++commits_;
  }
  if (!done.ok()) {
    universe_.Fail(absl::StrCat("a client of node ", node.value(), ": ", DescribeError(done)));
  }
  session.MoveOn();
  --clients_;
}

}  // namespace simulation
