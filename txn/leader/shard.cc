#include "txn/leader/shard.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "paxos/errors.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "txn/shard/wire.h"

namespace txn {

Shard::Shard(const ShardContext* context, storage::GroupId group)
    : context_(*context),
      scope_(runtime::Executor::Current()),
      participant_(context, group, &scope_),
      coordinator_(context, group, &participant_, &scope_),
      stager_(context, &participant_, &scope_) {}

void Shard::RunPeriodicWork(const GroupPtr& group) {
  participant_.RunPeriodicWork(group);
  coordinator_.RunPeriodicWork(group);
  stager_.RunPeriodicWork(group);
}

runtime::Task<absl::Status> Shard::Resolve(GroupPtr group, isochron::txn::ResolveRequest request) {
  std::vector<txn::Resolve> resolves;
  for (const isochron::txn::ResolveRequest::One& one : request.outcomes()) {
    const TransactionId id = wire::Decode(one.id());
    CO_ASSIGN_OR_RETURN(const std::optional<Outcome> known, OutcomeAt(group, id));
    if (known) continue;
    resolves.push_back({id, wire::Decode(one.outcome()), request.early()});
    if (participant_.IsAwaited(id)) participant_.outcomes().Hurry();
    participant_.SettleGuard(group, id, resolves.back().outcome);
  }
  co_return co_await participant_.outcomes().Write(std::move(group), participant_.ballot(),
                                                   std::move(resolves));
}

// --- Splits ---

runtime::Task<absl::Status> Shard::Split(GroupPtr group, SplitOrder order) {
  CO_RETURN_IF_ERROR(CheckSplit(group->id(), MachineOf(group).descriptor(), order));
  // SH-SPLIT: the child has no leader until a majority has applied the split.
  CO_ASSIGN_OR_RETURN(const bool can_apply, co_await group->MajorityCanApply());
  if (!can_apply) {
    co_return absl::FailedPreconditionError(
        absl::StrCat("shard ", group->id().value(),
                     " is not split while too many of its replicas are silent or need a snapshot"));
  }
  Stager::Hold hold(&stager_, order.at);
  CO_RETURN_IF_ERROR(co_await hold.AwaitUnstaged(group));
  // TX-PROMISE: the child's first commits would have to wait for the promises on its keys.
  const MonotonicTime end = runtime::Now() + context_.options.participant.guard_length;
  while (!participant_.StopPromising({order.at, ""}) && runtime::Now() < end) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(context_.options.calls.backoff_min));
  }
  CO_RETURN_IF_ERROR(CheckSplit(group->id(), MachineOf(group).descriptor(), order));
  CO_RETURN_IF_ERROR(CheckNotStaged(group, order.at));
  const auto state = std::make_shared<Order>();
  // The split continues if the caller is cancelled: the keys must stay closed until the proposal's
  // result is known.
  scope_.Spawn(RunSplit(std::move(group), std::move(order), state));
  CO_RETURN_IF_ERROR(co_await state->done.Wait());
  co_return state->result;
}

runtime::Task<void> Shard::RunSplit(GroupPtr group, SplitOrder order,
                                    std::shared_ptr<Order> state) {
  const std::optional<paxos::Ballot> ballot = participant_.ballot();
  const KeySet given = order.GivenBy(MachineOf(group).descriptor());
  absl::StatusOr<std::string> locks =
      ballot ? participant_.Close(group, given, order.child) : paxos::NotLeader(group->id(), {});
  state->result = locks.status();
  if (state->result.ok()) {
    state->result = co_await LogSplit(group, *ballot, std::move(order), *std::move(locks));
    if (participant_.ballot() == ballot) participant_.Reopen();
  }
  state->done.Set();
}

runtime::Task<absl::Status> Shard::LogSplit(GroupPtr group, paxos::Ballot ballot, SplitOrder order,
                                            std::string locks) {
  const ShardDescriptor before = MachineOf(group).descriptor();
  const txn::Split split{.generation = order.generation,
                         .at = order.at,
                         .child = order.child,
                         .floor = participant_.GuardedIn({order.at, before.keys.span().end}),
                         .locks = std::move(locks),
                         .within = order.within};
  context_.world.experiments().Probe("txn.wait.split_entry");
  CO_ASSIGN_OR_RETURN(const paxos::Proposed proposed,
                      co_await group->Propose(EncodeCommand(split), runtime::Timestamp::Min(),
                                              paxos::Until::kApplied, ballot));
  CO_ASSIGN_OR_RETURN(const CommandResult result, ResultOf(group, proposed.slot));
  if (result.kind == CommandResult::Kind::kDone) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(CheckSplit(group->id(), result.descriptor, order));
  CO_RETURN_IF_ERROR(CheckNotStaged(group, order.at));
  co_return absl::FailedPreconditionError(
      absl::StrCat("shard ", group->id().value(), " is being merged into another"));
}

runtime::Task<absl::Status> Shard::Divide(GroupPtr group, txn::Divide order) {
  CO_RETURN_IF_ERROR(CheckDivide(group->id(), MachineOf(group).descriptor(), order));
  CO_ASSIGN_OR_RETURN(const paxos::Proposed proposed,
                      co_await group->Propose(EncodeCommand(order), runtime::Timestamp::Min()));
  CO_ASSIGN_OR_RETURN(const CommandResult result, ResultOf(group, proposed.slot));
  if (result.kind == CommandResult::Kind::kDone) co_return absl::OkStatus();
  co_return absl::FailedPreconditionError(
      absl::StrCat("shard ", group->id().value(), " has changed since the order was made"));
}

void Shard::RangeChanged(const ShardDescriptor& descriptor) {
  participant_.RangeChanged(descriptor);
  if (context_.options.range_changed) context_.options.range_changed(participant_.group());
}

// --- Events from the state machine ---

void Shard::HasEnded(const Ended& ended) {
  if (context_.options.committed && ended.outcome.committed) {
    context_.options.committed(ended.id, *ended.outcome.committed);
  }
  participant_.HasEnded(ended);
  if (participant_.ballot()) coordinator_.HasEnded(ended, *machine_);
}

void Shard::LeadershipGained(paxos::Ballot ballot) {
  participant_.Begin(ballot, machine_->prepared().entries());
  coordinator_.Begin(machine_);
}

void Shard::LeadershipLost(paxos::Ballot) {
  participant_.End();
  coordinator_.End();
  stager_.End();
}

}  // namespace txn
