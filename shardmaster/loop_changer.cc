#include "shardmaster/loop_changer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "cluster/calls.h"
#include "paxos/errors.h"
#include "paxos/group.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/world/world.h"

namespace shardmaster {

namespace wire = ::isochron::server;

using runtime::NodeId;
using runtime::Task;
using storage::GroupId;

namespace {

// A node that is still moving its replica says so after this time, which shows that it is alive.
constexpr runtime::Duration kMoveReportEvery = std::chrono::seconds(2);
constexpr runtime::Duration kLoopChangeMax = std::chrono::minutes(10);

Task<absl::StatusOr<wire::MoveToLoopReply>> AnswerMove(cluster::ShardLoops* loops,
                                                       wire::MoveToLoopRequest request) {
  const absl::Status moved = co_await runtime::WithTimeout(
      kMoveReportEvery, loops->Move(GroupId(request.group()), static_cast<int>(request.loop())));
  if (!absl::IsDeadlineExceeded(moved)) CO_RETURN_IF_ERROR(moved);
  wire::MoveToLoopReply reply;
  reply.set_done(moved.ok());
  co_return reply;
}

std::vector<NodeId> MembersWithLeaderLast(const paxos::Group* group) {
  std::vector<NodeId> nodes;
  if (group == nullptr) return nodes;
  for (const paxos::Member& member : group->replica().configuration().members()) {
    nodes.insert(member.node == group->leader_node() ? nodes.end() : nodes.begin(), member.node);
  }
  return nodes;
}

}  // namespace

void LoopChanger::Start() {
  answering_ = runtime::Serve<wire::MoveToLoopRequest, wire::MoveToLoopReply>(
      &world_.network(), cluster::kMoveToLoop, &runtime::Executor::Current(),
      [this](NodeId, wire::MoveToLoopRequest request) {
        return AnswerMove(&loops_, std::move(request));
      });
}

Task<void> LoopChanger::Close() {
  answering_ = {};
  co_await scope_.Close();
}

std::optional<int> LoopChanger::TargetOf(GroupId group) const {
  const auto found = pending_.find(group);
  return found == pending_.end() ? std::nullopt : std::optional(found->second->loop);
}

Task<absl::Status> LoopChanger::Change(GroupId group, int loop) {
  if (scope_.closed()) co_return absl::UnavailableError("the node is stopping");
  if (!pending_.contains(group)) {
    pending_[group] = std::make_shared<Pending>();
    pending_[group]->loop = loop;
    scope_.Spawn(Run(group, pending_[group]));
  }
  const std::shared_ptr<Pending> change = pending_.at(group);
  if (change->loop != loop) co_return paxos::NotNow(group, "it is moving to another loop");
  CO_RETURN_IF_ERROR(co_await change->ended.Wait());
  co_return change->result;
}

Task<void> LoopChanger::Run(GroupId group, std::shared_ptr<Pending> change) {
  change->result = co_await runtime::WithTimeout(kLoopChangeMax, MoveMembers(group, change->loop));
  pending_.erase(group);
  change->ended.Set();
}

Task<absl::Status> LoopChanger::MoveMembers(GroupId group, int loop) {
  const std::vector<NodeId> nodes =
      co_await cluster::ShardLoops::On(&loops_.Of(group), [group](cluster::ShardLoop* here) {
        return MembersWithLeaderLast(here->FindGroup(group).get());
      });
  if (nodes.empty()) co_return paxos::NoSuchGroup(group);
  wire::MoveToLoopRequest request;
  request.set_group(group.value());
  request.set_loop(loop);
  for (const NodeId node : nodes) {
    for (wire::MoveToLoopReply reply; !reply.done();) {
      CO_ASSIGN_OR_RETURN(reply, co_await runtime::Call(&world_.network(), cluster::kMoveToLoop,
                                                        node, request, 2 * kMoveReportEvery));
    }
  }
  co_return absl::OkStatus();
}

}  // namespace shardmaster
