#include "simulation/protocol/paxos/register_service.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/blocking.h"
#include "runtime/world/experiments.h"
#include "simulation/protocol/paxos/register_machine.h"
#include "storage/store/store.h"

namespace simulation {
namespace {

using paxos::Retry;
using runtime::Timestamp;
using namespace std::chrono_literals;

constexpr runtime::Duration kChangeTimeout = 4s;

absl::StatusOr<std::optional<storage::Version>> NewestIn(storage::View* view, std::string key) {
  return view->Newest(RowKey(view->group(), key));
}

absl::StatusOr<std::optional<storage::Cell>> CellIn(storage::View* view, std::string key,
                                                    Timestamp at) {
  return view->Get(RowKey(view->group(), key), at);
}

// Returns a view of the group's data in the host's store.
absl::StatusOr<std::shared_ptr<storage::View>> ViewOf(paxos::Host* host, storage::GroupId group) {
  if (host == nullptr || host->store() == nullptr) {
    return absl::UnavailableError("the store is not open");
  }
  ASSIGN_OR_RETURN(storage::View view, host->store()->NewView(group));
  return std::make_shared<storage::View>(std::move(view));
}

paxos::MemberRole RoleNamed(const std::string& name) {
  using enum paxos::MemberRole;
  for (const paxos::MemberRole role : {kWitness, kReadOnly}) {
    if (name == paxos::MemberRoleName(role)) return role;
  }
  return kFull;
}

}  // namespace

RegisterService::RegisterService(runtime::World* world, truetime::TrueTime* truetime,
                                 const std::unique_ptr<paxos::Host>* host)
    : world_(*world), truetime_(*truetime), host_(*host) {
  registration_ = world_.network().Serve(
      kRegisterCall, &world_.loop(0),
      [this](runtime::NodeId caller, std::string text) { return Ask(caller, std::move(text)); });
}

runtime::Task<absl::StatusOr<std::string>> RegisterService::Ask(runtime::NodeId, std::string text) {
  CO_ASSIGN_OR_RETURN(RegisterRequest request, DecodeRequest(text));
  co_return EncodeReply(co_await Answer(std::move(request)));
}

runtime::Task<RegisterReply> RegisterService::Answer(RegisterRequest request) {
  if (host_ == nullptr) co_return Refusal(Retry::kElsewhere, "this node is not open yet");
  GroupPtr group = host_->FindGroup(request.group);
  if (group == nullptr) co_return Refusal(paxos::NoSuchGroup(request.group));
  switch (request.ask) {
    case RegisterAsk::kCommand:
      co_return co_await Command(std::move(group), std::move(request));
    case RegisterAsk::kRead:
      co_return co_await Read(std::move(group), std::move(request));
    case RegisterAsk::kReadAt:
      co_return co_await ReadAt(std::move(group), std::move(request));
    case RegisterAsk::kReadPinned:
      co_return co_await ReadPinned(std::move(group), std::move(request));
    case RegisterAsk::kMembers:
      co_return Members(*group);
    default:
      co_return co_await Change(std::move(group), std::move(request));
  }
}

runtime::Task<RegisterReply> RegisterService::Command(GroupPtr group, RegisterRequest request) {
  // Choose the timestamp as the transaction layer does (TX-COMMIT-TS).
  const Timestamp at_least = truetime_.Now().latest + request.offset;
  if (const absl::Status safe = truetime_.CheckSafe(); !safe.ok()) {
    co_return Refusal(Retry::kHere, safe.message());
  }
  const absl::StatusOr<paxos::Proposed> proposed =
      co_await group->Propose(EncodeCommand(request.command), at_least);
  if (!proposed.ok()) co_return Refusal(proposed.status());
  const auto& machine = static_cast<RegisterMachine&>(group->state_machine());
  const std::optional<RegisterResult> result = machine.ResultOf(proposed->slot);
  if (!result.has_value()) co_return Refusal(Retry::kUnknown, "it was not applied here");
  RegisterReply reply;
  reply.slot = proposed->slot;
  reply.timestamp = proposed->timestamp;
  reply.result = *result;
  co_return reply;
}

runtime::Task<RegisterReply> RegisterService::Read(GroupPtr group, RegisterRequest request) {
  const absl::StatusOr<paxos::Ballot> ballot = co_await group->ReadBarrier();
  if (!ballot.ok()) co_return Refusal(ballot.status());
  const absl::StatusOr<std::shared_ptr<storage::View>> view = ViewOf(host_.get(), group->id());
  if (!view.ok()) co_return Refusal(Retry::kHere, view.status().message());
  const auto newest = co_await runtime::RunBlocking(
      &world_.blocking(), [view = *view, key = request.key] { return NewestIn(view.get(), key); });
  if (!newest.ok()) co_return Refusal(Retry::kHere, newest.status().message());
  if (world_.experiments().Buggify("simulation.slow_read")) {
    (co_await runtime::SleepFor(world_.random().Uniform(1ms, 500ms))).IgnoreError();
  }
  // PX-STALL: check the lease after the last wait, just before replying.
  if (const absl::Status leads = group->CheckLease(*ballot); !leads.ok()) co_return Refusal(leads);
  RegisterReply reply;
  reply.timestamp = newest->has_value() ? (*newest)->timestamp : Timestamp::Min();
  if (newest->has_value()) reply.result.found = (*newest)->value;
  co_return reply;
}

runtime::Task<RegisterReply> RegisterService::ReadAt(GroupPtr group, RegisterRequest request) {
  if (group->witness()) co_return Refusal(Retry::kElsewhere, "a witness has no rows");
  group->KeepUp();
  const Timestamp safe = group->PaxosSafeTime();
  Timestamp at = safe;
  if (request.offset.count() > 0) at = truetime_.Now().latest - request.offset;
  if (at > safe || at == Timestamp::Min()) co_return Refusal(Retry::kHere, "that is not safe yet");
  co_return co_await ReadVersion(std::move(group), std::move(request.key), at);
}

runtime::Task<RegisterReply> RegisterService::ReadPinned(GroupPtr group, RegisterRequest request) {
  const absl::StatusOr<paxos::Ballot> ballot = co_await group->ReadBarrier();
  if (!ballot.ok()) co_return Refusal(ballot.status());
  const Timestamp at = truetime_.Now().latest;
  if (const absl::Status pinned = group->Pin(at); !pinned.ok()) co_return Refusal(pinned);
  // Wait for earlier proposals, which may still be in flight.
  while (group->PaxosSafeTime() < at) {
    if (!(co_await runtime::SleepFor(5ms)).ok()) co_return Refusal(Retry::kHere, "not in time");
  }
  co_return co_await ReadVersion(std::move(group), std::move(request.key), at);
}

runtime::Task<RegisterReply> RegisterService::ReadVersion(GroupPtr group, std::string key,
                                                          Timestamp at) {
  const absl::StatusOr<std::shared_ptr<storage::View>> view = ViewOf(host_.get(), group->id());
  if (!view.ok()) co_return Refusal(Retry::kHere, view.status().message());
  const auto cell = co_await runtime::RunBlocking(
      &world_.blocking(), [view = *view, key, at] { return CellIn(view.get(), key, at); });
  if (!cell.ok()) co_return Refusal(Retry::kHere, cell.status().message());
  RegisterReply reply;
  reply.timestamp = at;
  if (cell->has_value()) reply.result.found = (*cell)->value;
  co_return reply;
}

RegisterReply RegisterService::Members(const paxos::Group& group) {
  RegisterReply reply;
  for (const paxos::Member& member : group.replica().configuration().members()) {
    const char* const vote = member.paired ? ":p" : member.voter ? ":v" : ":l";
    absl::StrAppend(&reply.text, reply.text.empty() ? "" : " ", member.replica.value(), ":",
                    member.node.value(), vote);
  }
  reply.slot = group.replica().hard_state().configuration_slot;
  reply.leader = group.leader_node().value_or(runtime::NodeId());
  return reply;
}

runtime::Task<RegisterReply> RegisterService::Change(GroupPtr group, RegisterRequest request) {
  const paxos::ReplicaId replica(request.id);
  absl::Status done;
  if (group->leading()) world_.experiments().Probe("simulation.wait.member_change");
  switch (request.ask) {
    case RegisterAsk::kAddLearner: {
      const paxos::MemberRole role = RoleNamed(request.key);
      const absl::StatusOr<paxos::ReplicaId> added = co_await runtime::WithTimeout(
          kChangeTimeout, group->AddLearner(runtime::NodeId(request.id), request.since, role));
      done = added.status();
      break;
    }
    case RegisterAsk::kPromote:
      done = co_await runtime::WithTimeout(
          kChangeTimeout,
          group->Promote(replica, request.since, paxos::ReplicaId(request.replaced)));
      break;
    case RegisterAsk::kRemove:
      done = co_await runtime::WithTimeout(kChangeTimeout, group->Remove(replica, request.since));
      break;
    case RegisterAsk::kAbdicate:
      done = co_await runtime::WithTimeout(kChangeTimeout, group->Abdicate(replica));
      break;
    default:
      done = absl::InvalidArgumentError("nobody knows that");
  }
  if (!done.ok()) co_return Refusal(done);
  if (request.replaced != 0) world_.experiments().Probe("simulation.wait.pair");
  co_return Members(*group);
}

}  // namespace simulation
