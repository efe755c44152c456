// The protocol by which the leaders of two shards merge them (SH-MERGE). The left shard takes the
// keys of the right one, wherever they lie.
//
//   left                                  right
//   Offer ->                              locks all its keys, logs the offer,
//                                         waits until all its replicas have it
//                             <- OfferReply
//   logs the merge, or an abort
//   Resolve ->                            gives up its keys, or unlocks them
//
// A failure needs no special cleanup: the right shard is an ordinary prepared participant, and asks
// the left shard for the outcome.
#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "paxos/errors.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "txn/calls/call_parts.h"
#include "txn/calls/calls.h"
#include "txn/leader/shard.h"

namespace txn {

using runtime::MonotonicTime;
using runtime::Task;
using runtime::Timestamp;

namespace {

// The right shard's timeouts: for locking its keys, then for its slowest replica.
constexpr runtime::Duration kLocksMax = std::chrono::seconds(1);
constexpr runtime::Duration kCopiesMax = std::chrono::milliseconds(500);
constexpr runtime::Duration kCopiesLook = std::chrono::milliseconds(2);
constexpr char kHasParts[] = "a large transaction is committing in the shard";

MonotonicTime In(runtime::Duration length) { return runtime::Executor::Current().Now() + length; }

std::vector<uint32_t> MemberNodes(const paxos::Configuration& members) {
  std::vector<uint32_t> nodes;
  for (const paxos::Member& member : members.members()) nodes.push_back(member.node.value());
  std::ranges::sort(nodes);
  return nodes;
}

// In the order of MemberNodes(). The list is empty if all members are full, as in release 0.1.0.
std::vector<uint32_t> MemberRoles(const paxos::Configuration& members) {
  std::vector<uint32_t> roles;
  for (const uint32_t node : MemberNodes(members)) {
    roles.push_back(static_cast<uint32_t>(members.FindNode(runtime::NodeId(node))->role));
  }
  if (std::ranges::max(roles) == 0) roles.clear();
  return roles;
}

bool AllHave(const paxos::Replica& leader, storage::Slot slot) {
  return std::ranges::all_of(
      leader.configuration().members(), [&leader, slot](const paxos::Member& member) {
        const paxos::Peer* const peer = leader.FindPeer(member.replica);
        return !member.learner() && peer != nullptr && peer->durable_through >= slot;
      });
}

// Whether the shard is in use, and a transaction that has long been open holds locks in it.
bool IsHeldUp(const GroupPtr& group, const Participant& participant, Timestamp now) {
  constexpr double kUsedRequestsMin = 10;
  const LockTable* const locks = participant.lock_table();
  if (locks == nullptr || MachineOf(group).load().requests() < kUsedRequestsMin) return false;
  return std::ranges::any_of(participant.transactions(), [&](const auto& one) {
    return one.first.begun + kLocksMax < now && !locks->HeldBy(one.first).empty();
  });
}

// Whether a transaction that has long been open has staged parts in the shard.
bool HasOldParts(const GroupPtr& group, Timestamp now) {
  return std::ranges::any_of(MachineOf(group).staging().summaries(),
                             [now](const auto& one) { return one.first.begun + kLocksMax < now; });
}

}  // namespace

// --- Left ---

Task<absl::Status> Shard::Merge(GroupPtr group, MergeOrder order) {
  const auto state = std::make_shared<Order>();
  // The merge continues if the caller is cancelled: the right shard stays locked until it is
  // decided.
  scope_.Spawn(RunMerge(std::move(group), std::move(order), state));
  CO_RETURN_IF_ERROR(co_await state->done.Wait());
  co_return state->result;
}

Task<void> Shard::RunMerge(GroupPtr group, MergeOrder order, std::shared_ptr<Order> state) {
  state->result = co_await OfferAndMerge(std::move(group), order);
  state->done.Set();
}

Task<absl::Status> Shard::OfferAndMerge(GroupPtr group, MergeOrder order) {
  CO_ASSIGN_OR_RETURN(const Timestamp now, context_.NowLatest());
  const TransactionId id{now, context_.world.node(), context_.world.random().Next() >> 2};
  proto::OfferRequest request;
  wire::Encode(id, request.mutable_id());
  wire::Encode(Age::Of(id), request.mutable_age());
  request.set_generation(order.right_generation);
  request.set_to(group->id().value());
  const absl::StatusOr<proto::OfferReply> offer =
      co_await context_.caller.Call(kOffer, order.right, std::move(request),
                                    In(2 * (kLocksMax + kCopiesMax)), GroupCaller::Repeat::kOnce);
  if (!offer.ok() && Translate(offer.status()).kind != Refusal::Kind::kUnknown) {
    co_return offer.status();
  }
  const absl::Status merged =
      offer.ok() ? co_await LogMerge(group, order, id, *offer) : offer.status();
  if (merged.ok()) co_return merged;
  // Logging the abort notifies the right shard at once. Otherwise it would ask after a timeout.
  Abort abort{.id = id, .why = std::string(merged.message()), .participants = {order.right}};
  if ((co_await group->Propose(EncodeCommand(abort), Timestamp::Min())).ok()) co_return merged;
  // This replica may have handed over, and its successor knows nothing of the offer.
  proto::ConcludeRequest conclude;
  wire::Encode(id, conclude.mutable_id());
  conclude.set_give_up(std::move(abort.why));
  conclude.add_participants(order.right.value());
  const MonotonicTime deadline = In(context_.options.calls.attempt_max);
  (co_await context_.caller.Call(kConclude, group->id(), std::move(conclude), deadline))
      .IgnoreError();
  co_return merged;
}

Task<absl::Status> Shard::LogMerge(GroupPtr group, MergeOrder order, TransactionId id,
                                   proto::OfferReply offer) {
  // Rows change owner locally, so both shards must have their replicas on the same nodes, and
  // in the same roles.
  const paxos::Configuration& members = group->replica().configuration();
  if (MemberNodes(members) != std::vector<uint32_t>(offer.nodes().begin(), offer.nodes().end()) ||
      MemberRoles(members) != std::vector<uint32_t>(offer.roles().begin(), offer.roles().end())) {
    co_return absl::AbortedError(
        "a replica of one of the shards is behind, unreachable or has moved");
  }
  CO_ASSIGN_OR_RETURN(KeySet keys, wire::Decode(offer.keys()));
  const txn::Merge merge{.id = id,
                         .generation = order.generation,
                         .right = order.right,
                         .right_keys = std::move(keys),
                         .right_generation = order.right_generation,
                         .offered_at = Timestamp(offer.timestamp()),
                         .offered_in = storage::Slot(offer.slot())};
  context_.world.experiments().Probe("txn.wait.merge_entry");
  // Later writes here must get timestamps above all reads that the right shard served.
  CO_ASSIGN_OR_RETURN(const paxos::Proposed proposed,
                      co_await group->Propose(EncodeCommand(merge), merge.offered_at));
  CO_ASSIGN_OR_RETURN(const CommandResult result, ResultOf(group, proposed.slot));
  if (result.kind == CommandResult::Kind::kCommitted) co_return absl::OkStatus();
  if (result.kind == CommandResult::Kind::kAborted) co_return absl::AbortedError(result.why);
  co_return absl::FailedPreconditionError(
      absl::StrCat("shard ", group->id().value(), " has changed since the order was made"));
}

// --- Right ---

struct Shard::Offered {
  absl::StatusOr<proto::OfferReply> result = absl::UnknownError("");
  runtime::Event done;
};

Task<absl::StatusOr<proto::OfferReply>> Shard::Offer(GroupPtr group, proto::OfferRequest request) {
  const auto state = std::make_shared<Offered>();
  // The offer continues if the caller is cancelled: the locks must stay until the proposal's result
  // is known.
  scope_.Spawn(RunOffer(std::move(group), std::move(request), state));
  CO_RETURN_IF_ERROR(co_await state->done.Wait());
  co_return state->result;
}

Task<void> Shard::RunOffer(GroupPtr group, proto::OfferRequest request,
                           std::shared_ptr<Offered> state) {
  state->result = co_await LogOffer(std::move(group), std::move(request));
  state->done.Set();
}

Task<absl::StatusOr<proto::OfferReply>> Shard::LogOffer(GroupPtr group,
                                                        proto::OfferRequest request) {
  const Attempt attempt{.id = wire::Decode(request.id()), .age = wire::Decode(request.age())};
  if (participant_.IsOpen(attempt.id))
    co_return Refuse(Refusal::Kind::kUnknown, "duplicate merge request");
  // The offer would fail, after its wait for the locks had held up all younger transactions.
  if (HasOldParts(group, context_.truetime.Now().earliest)) {
    co_return Refuse(Refusal::Kind::kAborted, kHasParts);
  }
  if (IsHeldUp(group, participant_, context_.truetime.Now().earliest)) {
    co_return Refuse(Refusal::Kind::kAborted, "a long transaction holds locks in the shard");
  }
  CO_RETURN_IF_ERROR(participant_.Enter(group, attempt));
  const ShardDescriptor shard = MachineOf(group).descriptor();
  const paxos::Ballot ballot = *participant_.ballot();
  const absl::StatusOr<paxos::Proposed> offered =
      co_await LockAndPropose(group, ballot,
                              {.id = attempt.id,
                               .age = attempt.age,
                               .generation = request.generation(),
                               .to = storage::GroupId(request.to())});
  if (!offered.ok()) {
    // If the offer may have been logged, keep the locks until its result is known.
    const bool certain = Translate(offered.status()).kind != Refusal::Kind::kUnknown;
    if (certain && participant_.ballot() == ballot) {
      participant_.GiveUp(attempt.id, "the keys were not offered");
    }
    co_return offered.status();
  }
  proto::OfferReply reply;
  wire::Encode(shard.keys, reply.mutable_keys());
  reply.set_timestamp(offered->timestamp.nanoseconds());
  reply.set_slot(offered->slot.value());
  context_.world.experiments().Probe("txn.wait.offer_copies");
  group->AnnounceChosen();
  const MonotonicTime end = In(kCopiesMax);
  while (!AllHave(group->replica(), offered->slot)) {
    if (In({}) >= end || participant_.ballot() != ballot) co_return reply;
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kCopiesLook));
  }
  for (const uint32_t node : MemberNodes(group->replica().configuration())) reply.add_nodes(node);
  for (const uint32_t role : MemberRoles(group->replica().configuration())) reply.add_roles(role);
  co_return reply;
}

Task<absl::StatusOr<paxos::Proposed>> Shard::LockAndPropose(GroupPtr group, paxos::Ballot ballot,
                                                            txn::Offer offer) {
  // An exclusive lock on every range ensures that no other transaction is prepared or holds a
  // lock here. Every reader has finished, or its guard has expired. The request wounds no
  // holder, and its timeout ends any deadlock.
  const ShardDescriptor shard = MachineOf(group).descriptor();
  const absl::Status fenced = CheckGeneration(group->id(), shard, offer.generation);
  if (!fenced.ok()) co_return Refuse(Refusal::Kind::kAborted, fenced.message());
  std::vector<Lock> locks;
  for (const KeyRange& range : shard.keys) locks.push_back({range, LockMode::kDelete});
  CO_RETURN_IF_ERROR(
      (co_await participant_.TakeLocks(group, ballot, {.id = offer.id, .age = offer.age},
                                       std::move(locks), kLocksMax, nullptr, OnConflict::kWait))
          .status());
  CO_RETURN_IF_ERROR(
      co_await participant_.AwaitProposed(group, offer.id, Sees::kApplied, kLocksMax));
  // TX-STAGE: nobody stages without a lock, so the parts that are left are about to be dropped.
  for (const MonotonicTime end = In(kCopiesMax); MachineOf(group).HasStagedFrom("");) {
    if (In({}) >= end) co_return Refuse(Refusal::Kind::kAborted, kHasParts);
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kCopiesLook));
  }
  if (participant_.ballot() != ballot) co_return paxos::NotLeader(group->id(), std::nullopt);
  CO_ASSIGN_OR_RETURN(const Timestamp at_least, participant_.NextWrite());
  CO_RETURN_IF_ERROR(participant_.BeginCommit(offer.id, {}));
  CO_ASSIGN_OR_RETURN(const paxos::Proposed proposed,
                      co_await group->Propose(EncodeCommand(offer), at_least,
                                              paxos::Until::kApplied, participant_.Epoch(ballot)));
  CO_ASSIGN_OR_RETURN(const CommandResult result, ResultOf(group, proposed.slot));
  if (result.kind == CommandResult::Kind::kPrepared) co_return proposed;
  co_return Refuse(Refusal::Kind::kAborted, absl::StrCat("shard ", group->id().value(),
                                                         " has changed since the order was made"));
}

}  // namespace txn
