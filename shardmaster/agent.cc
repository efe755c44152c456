#include "shardmaster/agent.h"

#include <utility>

#include "cluster/calls.h"
#include "cluster/group_record.h"
#include "cluster/records.h"
#include "paxos/errors.h"
#include "paxos/group.h"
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

Task<absl::Status> Carry(std::shared_ptr<paxos::Group> group, wire::ChangeRequest request) {
  const paxos::ReplicaId replica(request.replica());
  std::optional<storage::Slot> since;
  if (request.has_configured_at()) since = storage::Slot(request.configured_at());
  switch (request.kind()) {
    case wire::ChangeRequest::ADD_LEARNER:
      co_return (co_await group->AddLearner(NodeId(request.node()), since)).status();
    case wire::ChangeRequest::PROMOTE:
      co_return co_await group->Promote(replica, since);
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

void ShardAgent::Start(paxos::Host* host, txn::ShardServer* shards,
                       const truetime::TrueTime* truetime) {
  truetime_ = truetime;
  host_ = host;
  shards_ = shards;
  gauge_.Start(host);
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
  co_await gauge_.Close();
}

Task<absl::StatusOr<wire::LeadsReply>> ShardAgent::Leads() {
  wire::LeadsReply reply;
  reply.set_time_unsafe(!truetime_->TimeSafe());
  for (const std::shared_ptr<paxos::Group>& group : host_->groups()) {
    if (!group->leading()) continue;
    const std::optional<cluster::ShardRecord> record = cluster::RecordOf(group.get());
    if (!record) continue;
    wire::LeadsReply::Led* const led = reply.add_shards();
    Encode(*record, led->mutable_shard());
    Encode(gauge_.LoadOf(group.get()), led->mutable_load());
    for (const NodeId node : group->absent()) led->add_absent(node.value());
  }
  co_return reply;
}

Task<absl::StatusOr<wire::ChangeReply>> ShardAgent::Change(wire::ChangeRequest request) {
  if (ChangesKeys(request)) {
    CO_RETURN_IF_ERROR(co_await Reshape(shards_, std::move(request)));
    co_return wire::ChangeReply();
  }
  std::shared_ptr<paxos::Group> group = host_->FindGroup(GroupId(request.group()));
  if (group == nullptr) co_return paxos::NoSuchGroup(GroupId(request.group()));
  CO_RETURN_IF_ERROR(co_await Carry(std::move(group), std::move(request)));
  co_return wire::ChangeReply();
}

}  // namespace shardmaster
