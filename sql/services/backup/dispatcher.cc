#include "sql/services/backup/dispatcher.h"

#include <chrono>
#include <optional>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/metrics/log.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "runtime/world/experiments.h"
#include "txn/calls/shard_map.h"

namespace sql::backup {

using runtime::NodeId;
using runtime::Task;

namespace {

constexpr runtime::Duration kSurveyEvery = std::chrono::seconds(3);
constexpr runtime::Duration kStepTimeout = std::chrono::seconds(45);
constexpr runtime::Duration kAvoidFor = std::chrono::minutes(2);

}  // namespace

bool Dispatcher::Avoids(NodeId node) const {
  const auto found = avoided_until_.find(node);
  return found != avoided_until_.end() && runtime::Now() < found->second;
}

NodeId Dispatcher::Choose(const pb::Step& step) {
  std::optional<txn::ShardLocation> shard;
  if (step.has_read()) shard = base_.schema->gateway().map().Find(step.read().start());
  const auto cost = [&](NodeId node) {
    const bool lacks_replica = shard && std::ranges::count(shard->nodes, node) == 0;
    const bool leads = shard && survey_.leaders[shard->group] == node;
    return std::tuple(Avoids(node), lacks_replica, leads, given_[node]);
  };
  NodeId best = base_.world->node();
  for (const NodeId node : survey_.nodes) {
    if (cost(node) < cost(best)) best = node;
  }
  ++given_[best];
  return best;
}

Task<absl::StatusOr<pb::StepResult>> Dispatcher::RunAt(NodeId node, paxos::Permits* lanes,
                                                       pb::Step step) {
  CO_ASSIGN_OR_RETURN(const paxos::Permits::Permit lane, co_await lanes->Take());
  runtime::World& world = *base_.world;
  if (node != world.node() && !Avoids(node)) {
    auto result = co_await runtime::Call(&world.network(), kRunStep, node, step, kStepTimeout);
    if (result.ok()) co_return result;
    CO_RETURN_IF_ERROR(co_await runtime::Yield());  // The job may have been cancelled.
    avoided_until_[node] = runtime::Now() + kAvoidFor;
    world.experiments().Probe("backup.step_taken_back");
    world.log().Write(runtime::Severity::kWarning, "backup.step_taken_back",
                      {{"from", absl::StrCat(node.value())}, {"why", result.status().message()}});
  }
  co_return co_await runtime::RunOn(base_.worker->loop(), base_.worker->Run(std::move(step)));
}

Task<absl::StatusOr<std::vector<pb::StepResult>>> Dispatcher::Run(std::vector<pb::Step> steps) {
  if (runtime::Now() >= next_survey_) {
    survey_ = co_await base_.survey();
    next_survey_ = runtime::Now() + kSurveyEvery;
  }
  std::map<NodeId, paxos::Permits> lanes;
  std::vector<Task<absl::StatusOr<pb::StepResult>>> tasks;
  for (pb::Step& step : steps) {
    step.set_gently(gently_);
    const NodeId node = Choose(step);
    paxos::Permits& own = lanes.try_emplace(node, kStepsPerNode).first->second;
    tasks.push_back(RunAt(node, &own, std::move(step)));
  }
  std::vector<pb::StepResult> results;
  for (absl::StatusOr<pb::StepResult>& result : co_await runtime::WhenAll(std::move(tasks))) {
    CO_ASSIGN_OR_RETURN(results.emplace_back(), std::move(result));
  }
  co_return results;
}

}  // namespace sql::backup
