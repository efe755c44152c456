#include "shardmaster/agent.h"

#include <string>
#include <utility>
#include <vector>

#include "cluster/calls.h"
#include "cluster/directory/group_record.h"
#include "cluster/directory/records.h"
#include "cluster/features.h"
#include "paxos/codec.h"
#include "paxos/errors.h"
#include "paxos/group.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "runtime/world/blocking.h"
#include "runtime/world/world.h"
#include "shardmaster/master_records.h"
#include "shardmaster/reshape.h"
#include "truetime/truetime.h"

namespace shardmaster {

using runtime::NodeId;
using runtime::Task;
using storage::GroupId;

namespace {

// A loop describes this many shards between two pauses. That takes less than a millisecond.
constexpr int kLedShardsPerStep = 100;

// A replica reports a durable slot only once it has the state.
bool IsFilling(const paxos::Replica& leader, const paxos::Member& member) {
  if (member.role != paxos::MemberRole::kReadOnly) return false;
  const paxos::Peer* const peer = leader.FindPeer(member.replica);
  return peer == nullptr || peer->durable_through == storage::Slot();
}

Task<absl::Status> Carry(cluster::ShardLoop* loop, wire::ChangeRequest request) {
  const std::shared_ptr<paxos::Group> group = loop->FindGroup(GroupId(request.group()));
  if (group == nullptr) co_return paxos::NoSuchGroup(GroupId(request.group()));
  if (ChangesKeys(request)) co_return co_await Reshape(&loop->shards(), std::move(request));
  const paxos::ReplicaId replica(request.replica());
  std::optional<storage::Slot> since;
  if (request.has_configured_at()) since = storage::Slot(request.configured_at());
  CO_ASSIGN_OR_RETURN(const paxos::MemberRole role, paxos::DecodeRole(request.role()));
  switch (request.kind()) {
    case wire::ChangeRequest::ADD_LEARNER:
      co_return (co_await group->AddLearner(NodeId(request.node()), since, role)).status();
    case wire::ChangeRequest::PROMOTE:
      co_return co_await group->Promote(replica, since, paxos::ReplicaId(request.replaced()));
    case wire::ChangeRequest::REMOVE:
      co_return co_await group->Remove(replica, since);
    case wire::ChangeRequest::LEAD:
      // A hand-over needs no fencing: the only requirement is that the target is a voter.
      co_return co_await group->Abdicate(replica);
    default:
      co_return absl::InvalidArgumentError("unknown kind of change");
  }
}

}  // namespace

void ShardAgent::Start() {
  GaugeOf(&loops_.first());
  changer_.Start();
  runtime::Executor* const loop = &runtime::Executor::Current();
  answering_.push_back(world_.network().Serve(
      cluster::kLeads.path, loop,
      [this](NodeId, std::string request) { return Leads(std::move(request)); }));
  answering_.push_back(runtime::Serve<wire::ChangeRequest, wire::ChangeReply>(
      &world_.network(), cluster::kChange, loop,
      [this](NodeId, wire::ChangeRequest request) { return Change(std::move(request)); }));
}

Task<void> ShardAgent::Close() {
  answering_.clear();
  co_await changer_.Close();
  for (cluster::ShardLoop* const loop : std::vector(loops_.all())) {
    co_await runtime::RunOn(loop->executor(), CloseGauge(loop));
  }
}

ShardGauge& ShardAgent::GaugeOf(cluster::ShardLoop* loop) {
  std::unique_ptr<ShardGauge>& gauge = gauges_.at(loop->number());
  if (gauge == nullptr) {
    gauge = std::make_unique<ShardGauge>(&world_);
    gauge->Start(loop->host());
  }
  return *gauge;
}

Task<bool> ShardAgent::CloseGauge(cluster::ShardLoop* loop) {
  std::unique_ptr<ShardGauge>& gauge = gauges_.at(loop->number());
  if (gauge != nullptr) co_await gauge->Close();
  gauge.reset();
  co_return true;
}

Task<wire::LeadsReply> ShardAgent::LeadsOf(cluster::ShardLoop* loop, std::vector<GroupId> sampled) {
  std::vector<GroupId> ids = sampled;
  if (sampled.empty()) {
    for (const std::shared_ptr<paxos::Group>& group : loop->host()->groups()) {
      if (group->leading()) ids.push_back(group->id());
    }
  }
  wire::LeadsReply reply;
  for (int walked = 0; const GroupId id : ids) {
    // Unlike a Yield, a sleep always lets the loop serve its timers and sockets.
    if (++walked % kLedShardsPerStep == 0) {
      const absl::Status paused = co_await runtime::SleepFor(runtime::Duration::zero());
      if (!paused.ok() || gauges_.at(loop->number()) == nullptr) break;  // The agent has closed.
    }
    const std::shared_ptr<paxos::Group> group = loop->FindGroup(id);
    if (group == nullptr || !group->leading()) continue;
    const std::optional<cluster::ShardRecord> record = cluster::RecordOf(group.get());
    if (!record) continue;
    wire::LeadsReply::Led* const led = reply.add_shards();
    Encode(*record, led->mutable_shard());
    Encode(GaugeOf(loop).LoadOf(group.get(), !sampled.empty()), led->mutable_load());
    for (const NodeId node : group->absent()) led->add_absent(node.value());
    for (const NodeId node : group->outrun()) led->add_outrun(node.value());
    for (const paxos::Member& member : group->replica().configuration().members()) {
      if (IsFilling(group->replica(), member)) led->add_filling(member.node.value());
    }
    led->set_loop(loop->number());
    led->set_scattered(loop->host()->IsScattered(group.get()));
  }
  co_return reply;
}

Task<absl::StatusOr<std::string>> ShardAgent::Leads(std::string encoded) {
  wire::LeadsRequest request;
  if (!request.ParseFromString(encoded)) co_return absl::InvalidArgumentError("malformed request");
  const std::vector<GroupId> sampled(request.sampled().begin(), request.sampled().end());
  std::vector<Task<wire::LeadsReply>> walks;
  for (cluster::ShardLoop* const loop : loops_.all())
    walks.push_back(runtime::RunOn(loop->executor(), LeadsOf(loop, sampled)));
  wire::LeadsReply reply;
  for (wire::LeadsReply& part : co_await runtime::WhenAll(std::move(walks))) {
    std::vector<wire::LeadsReply::Led*> shards(part.shards_size());
    part.mutable_shards()->ExtractSubrange(0, part.shards_size(), shards.data());
    for (wire::LeadsReply::Led* const led : shards) reply.mutable_shards()->AddAllocated(led);
  }
  // A cancelled walk has found only a part.
  const runtime::CancelScope* const cancel = co_await runtime::CurrentCancelScope();
  if (cancel != nullptr && cancel->cancelled()) co_return cancel->reason();
  reply.set_time_unsafe(!truetime_.TimeSafe());
  if (world_.level().Allows(runtime::feature::kShardLoops)) reply.set_loops(loops_.event_loops());
  for (wire::LeadsReply::Led& led : *reply.mutable_shards()) {
    if (const std::optional<int> target = changer_.TargetOf(GroupId(led.shard().group()))) {
      led.set_loop(*target);
      led.set_scattered(true);
    }
  }
  if (reply.shards_size() < kLedShardsPerStep) co_return reply.SerializeAsString();
  co_return co_await runtime::RunBlocking(&world_.blocking(), [reply = std::move(reply)]() mutable {
    return wire::LeadsReply(std::move(reply)).SerializeAsString();  // This frees it there too.
  });
}

Task<absl::StatusOr<wire::ChangeReply>> ShardAgent::Change(wire::ChangeRequest request) {
  const GroupId group(request.group());
  if (request.kind() == wire::ChangeRequest::CHANGE_LOOP) {
    CO_RETURN_IF_ERROR(co_await changer_.Change(group, static_cast<int>(request.loop())));
    co_return wire::ChangeReply();
  }
  cluster::ShardLoop& loop = loops_.Of(group);
  // A merge moves no rows, so both shards must be in one store.
  const GroupId right(request.other());
  if (request.kind() == wire::ChangeRequest::MERGE && &loops_.Of(right) != &loop) {
    CO_RETURN_IF_ERROR(co_await changer_.Change(right, loop.number()));
  }
  CO_RETURN_IF_ERROR(co_await runtime::RunOn(loop.executor(), Carry(&loop, std::move(request))));
  co_return wire::ChangeReply();
}

}  // namespace shardmaster
