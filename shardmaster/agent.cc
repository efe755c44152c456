#include "shardmaster/agent.h"

#include <utility>

#include "cluster/calls.h"
#include "cluster/directory/group_record.h"
#include "cluster/directory/records.h"
#include "cluster/features.h"
#include "paxos/codec.h"
#include "paxos/errors.h"
#include "paxos/group.h"
#include "runtime/cluster_level.h"
#include "runtime/executor.h"
#include "runtime/status_macros.h"
#include "runtime/world.h"
#include "shardmaster/master_records.h"
#include "shardmaster/reshape.h"
#include "truetime/truetime.h"

namespace shardmaster {

using runtime::NodeId;
using runtime::Task;
using storage::GroupId;

namespace {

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
  answering_.push_back(runtime::Serve<wire::LeadsRequest, wire::LeadsReply>(
      &world_.network(), cluster::kLeads, loop,
      [this](NodeId, const wire::LeadsRequest&) { return Leads(); }));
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

wire::LeadsReply ShardAgent::LeadsOf(cluster::ShardLoop* loop) {
  wire::LeadsReply reply;
  for (const std::shared_ptr<paxos::Group>& group : loop->host()->groups()) {
    if (!group->leading()) continue;
    const std::optional<cluster::ShardRecord> record = cluster::RecordOf(group.get());
    if (!record) continue;
    wire::LeadsReply::Led* const led = reply.add_shards();
    Encode(*record, led->mutable_shard());
    Encode(GaugeOf(loop).LoadOf(group.get()), led->mutable_load());
    for (const NodeId node : group->absent()) led->add_absent(node.value());
    for (const NodeId node : group->outrun()) led->add_outrun(node.value());
    for (const paxos::Member& member : group->replica().configuration().members()) {
      if (IsFilling(group->replica(), member)) led->add_filling(member.node.value());
    }
    led->set_loop(loop->number());
    led->set_scattered(loop->host()->IsScattered(group.get()));
  }
  return reply;
}

Task<absl::StatusOr<wire::LeadsReply>> ShardAgent::Leads() {
  const std::vector<wire::LeadsReply> parts =
      co_await loops_.OnEach([this](cluster::ShardLoop* loop) { return LeadsOf(loop); });
  wire::LeadsReply reply;
  for (const wire::LeadsReply& part : parts) reply.MergeFrom(part);
  reply.set_time_unsafe(!truetime_.TimeSafe());
  if (world_.level().Allows(runtime::feature::kShardLoops)) reply.set_loops(loops_.event_loops());
  for (wire::LeadsReply::Led& led : *reply.mutable_shards()) {
    if (const std::optional<int> target = changer_.TargetOf(GroupId(led.shard().group()))) {
      led.set_loop(*target);
      led.set_scattered(true);
    }
  }
  co_return reply;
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
