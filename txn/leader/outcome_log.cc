#include "txn/leader/outcome_log.h"

#include <algorithm>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/tasks/executor.h"
#include "runtime/world/experiments.h"

namespace txn {

using runtime::Task;

namespace {

using runtime::Now;

// How long after Hurry() outcomes are logged without delay.
constexpr runtime::Duration kHurry = std::chrono::milliseconds(10);
// Limit on the outcomes in one entry.
constexpr runtime::Threshold kOutcomesMax{256, 1};

// Paxos never accepts an entry that exceeds its window, so a small window lowers the limit.
bool HasRoom(const GroupPtr& group, const OutcomeBatch& outcomes) {
  const size_t window = group->home().options().replica.open_bytes_max;
  const size_t limit = std::clamp<size_t>(window / (2 * kWhyBytesMax), 1, kOutcomesMax);
  return outcomes.decides.size() + outcomes.resolves.size() < limit;
}

}  // namespace

Task<absl::Status> OutcomeLog::Write(GroupPtr group, paxos::Ballot ballot, Decide decide) {
  BatchPtr batch = Join(group, ballot);
  batch->outcomes.decides.push_back(std::move(decide));
  return AwaitApplied(std::move(batch));
}

Task<absl::Status> OutcomeLog::AwaitApplied(BatchPtr batch) {
  CO_RETURN_IF_ERROR(co_await batch->done.Wait());
  co_return batch->status;
}

Task<absl::Status> OutcomeLog::Write(GroupPtr group, std::optional<paxos::Ballot> ballot,
                                     std::vector<Resolve> resolves) {
  // Entries go one at a time, because together they might not fit into the Paxos window.
  for (size_t next = 0; next < resolves.size();) {
    const BatchPtr batch = Join(group, ballot);
    while (next < resolves.size() && HasRoom(group, batch->outcomes)) {
      batch->outcomes.resolves.push_back(std::move(resolves[next++]));
    }
    CO_RETURN_IF_ERROR(co_await AwaitApplied(batch));
  }
  co_return absl::OkStatus();
}

OutcomeLog::BatchPtr OutcomeLog::Join(const GroupPtr& group, std::optional<paxos::Ballot> ballot) {
  if (gathering_ == nullptr || gathering_->ballot != ballot ||
      !HasRoom(group, gathering_->outcomes)) {
    gathering_ = std::make_shared<Batch>();
    gathering_->ballot = ballot;
    scope_.Spawn(Run(group, gathering_));
  }
  return gathering_;
}

Task<void> OutcomeLog::Run(GroupPtr group, BatchPtr batch) {
  context_.world.experiments().Probe("txn.wait.outcome_entry");
  batch->status = co_await WaitForNextEntry();
  if (gathering_ == batch) gathering_.reset();
  if (batch->status.ok()) batch->status = co_await Propose(std::move(group), batch);
  batch->done.Set();
}

Task<absl::Status> OutcomeLog::WaitForNextEntry() {
  const runtime::MonotonicTime now = Now();
  if (now < hurry_until_) co_return absl::OkStatus();
  const runtime::Duration delay = context_.options.participant.outcome_delay_max;
  DelayedBatch delayed;
  delayed.ripe_at = now + delay / 2;
  delayed.flush = &next_entry_;
  context_.delayed.push_back(delayed);
  co_return co_await next_entry_.Wait(now + delay);
}

void OutcomeLog::FlushWithNextEntry() {
  next_entry_.Raise();
  while (!context_.delayed.empty() && context_.delayed.front().ripe_at <= Now()) {
    context_.delayed.front().flush->Raise();
    context_.delayed.pop_front();
  }
}

void OutcomeLog::Hurry() {
  hurry_until_ = Now() + kHurry;
  next_entry_.Raise();
}

Task<absl::Status> OutcomeLog::Propose(GroupPtr group, BatchPtr batch) {
  CO_ASSIGN_OR_RETURN(const Timestamp latest, context_.NowLatest());
  std::string command = EncodeCommand(batch->outcomes);
  // The next transaction to lock these keys must commit above the batch's commit timestamps.
  const Timestamp at_least = std::max(latest, ShownAt(command, latest));
  const auto assigned = [this, &group, &batch](paxos::Proposed) {
    bool all_free = true;
    const auto tell = [&](const TransactionId& id, const Outcome& outcome) {
      if (!outcome.committed || !commit_proposed_(group, id, *outcome.committed)) all_free = false;
    };
    for (const Decide& one : batch->outcomes.decides) tell(one.id, one.outcome);
    for (const Resolve& one : batch->outcomes.resolves) tell(one.id, one.outcome);
    if (all_free) group->HoldLast();
  };
  co_return (co_await group->Propose(std::move(command), at_least, paxos::Until::kApplied,
                                     batch->ballot, nullptr, assigned))
      .status();
}

}  // namespace txn
