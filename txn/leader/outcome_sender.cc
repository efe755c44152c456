#include "txn/leader/outcome_sender.h"

#include <utility>

#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "txn/calls/calls.h"
#include "txn/shard/wire.h"

namespace txn {

namespace proto = ::isochron::txn;

using storage::GroupId;

namespace {

// kTooOld counts as delivered: a shard closes only after receiving all outcomes that it needs.
bool HasArrived(const absl::Status& answer) {
  const std::optional<Refusal> refusal = RefusalOf(answer);
  return answer.ok() || (refusal && refusal->kind == Refusal::Kind::kTooOld);
}

}  // namespace

void OutcomeSender::End() {
  ++lead_;
  queues_.clear();
  missing_.clear();
  delivered_.clear();
}

void OutcomeSender::Add(const TransactionId& id, const Outcome& outcome,
                        const std::vector<GroupId>& participants) {
  if (!missing_.try_emplace(id, participants.begin(), participants.end()).second) return;
  for (const GroupId participant : participants) {
    Queue& queue = queues_[participant];
    queue.outcomes.emplace_back(id, outcome);
    if (queue.taking || queue.messages == context_.options.coordinator.outcome_messages_max) {
      continue;
    }
    queue.taking = true;
    ++queue.messages;
    scope_.Spawn(Send(participant, lead_));
  }
}

proto::ResolveRequest OutcomeSender::Take(GroupId participant) {
  Queue& queue = queues_[participant];
  queue.taking = false;
  proto::ResolveRequest request;
  const size_t outcomes_max = context_.options.coordinator.outcomes_per_message;
  while (!queue.outcomes.empty() && static_cast<size_t>(request.outcomes_size()) < outcomes_max) {
    const auto& [id, outcome] = queue.outcomes.front();
    proto::ResolveRequest::One& one = *request.add_outcomes();
    wire::Encode(id, one.mutable_id());
    wire::Encode(outcome, one.mutable_outcome());
    queue.outcomes.pop_front();
  }
  return request;
}

runtime::Task<void> OutcomeSender::Send(GroupId participant, uint64_t lead) {
  while (lead == lead_) {
    const proto::ResolveRequest request = Take(participant);
    if (request.outcomes().empty()) break;
    while (!HasArrived((co_await context_.caller.Call(kResolve, participant, request,
                                                      runtime::Executor::Current().Now() +
                                                          2 * context_.options.calls.attempt_max))
                           .status())) {
      if (!(co_await runtime::SleepFor(context_.options.coordinator.resolve_pause)).ok()) co_return;
      if (lead != lead_) co_return;
    }
    if (lead == lead_) Delivered(participant, request);
  }
  if (lead == lead_) --queues_[participant].messages;
}

void OutcomeSender::Delivered(GroupId participant, const proto::ResolveRequest& request) {
  for (const proto::ResolveRequest::One& one : request.outcomes()) {
    const TransactionId id = wire::Decode(one.id());
    const auto missing = missing_.find(id);
    missing->second.erase(participant);
    if (!missing->second.empty()) continue;
    missing_.erase(missing);
    delivered_.push_back(id);
  }
}

void OutcomeSender::GiveBack(std::vector<TransactionId> delivered) {
  delivered_.insert(delivered_.end(), delivered.begin(), delivered.end());
}

}  // namespace txn
