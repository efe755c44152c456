#include "txn/gateway/shortcuts/follow_commits.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "txn/features.h"
#include "txn/gateway/session_errors.h"
#include "txn/shard/refusal.h"

namespace txn {

using runtime::Task;

void FollowCommits::Speculate(const Speculation& speculation) {
  speculates_ = on_ && speculation.follows_writers;
  may_draw_ = may_draw_ || speculation.draws != nullptr;
}

// --- Reads ---

void FollowCommits::BeforePart(const Lookup& lookup, LockedRead* read) const {
  if (speculates_ && lookup.mode >= LockMode::kExclusive) {
    read->may_follow = true;
    read->following.reads_clock = may_draw_;
    read->following.forwarded = may_draw_ && state_.fixed_coordinator.has_value();
  } else if (on_ && lookup.query.shown != kAllColumns && lookup.mode == LockMode::kExclusive &&
             !state_.hooks.AwaitsCheck() && rows_.HasRoomFor(lookup.query.keys.size()) &&
             state_.Allows(runtime::feature::kFollowingBlocks)) {
    read->may_follow = true;
    read->following.shown = lookup.query.shown | kRowPresence;
  }
}

void FollowCommits::AfterPart(const Lookup& lookup, const LookupPart& part,
                              const LockedRows& reply) {
  if (reply.doubtful == 0) return;
  state_.Probe("txn.block_follows");
  for (const size_t i : part.positions) rows_.Add(lookup.query.keys[i], reply.doubtful);
}

void FollowCommits::AfterGrant(const LockedRead& read, const LockedRows& reply) {
  for (const TransactionId& writer : reply.follows) state_.reads.AddProposed(writer, read.group);
}

// --- The outcomes ---

Task<absl::Status> FollowCommits::AwaitWriter(Duty duty) {
  const absl::StatusOr<Outcome> outcome =
      co_await state_.core.Conclude(duty.writer, duty.group, "", {}, state_.core.Deadline());
  if (!outcome.ok() && !RefusalOf(outcome.status())) co_return outcome.status();
  if (!outcome.ok() || !outcome->committed) {
    co_return Refuse(Refusal::Kind::kAborted,
                     absl::StrCat("it has read rows of transaction ", ToText(duty.writer),
                                  ", which is not known to have committed"));
  }
  state_.reads.Done(duty);
  co_return absl::OkStatus();
}

Task<absl::Status> FollowCommits::AwaitWriters() {
  speculates_ = false;
  absl::Status done;
  if (state_.reads.Count(Ground::kProposedCommit) > 0) {
    const auto wait = [this](Duty duty, MonotonicTime) { return AwaitWriter(std::move(duty)); };
    done = co_await locker_.Extend(Ground::kProposedCommit, kForGood, wait, state_.core.Deadline());
    state_.times.SpendOnLocks(TimelineStep::Kind::kLock);
  }
  if (!done.ok() && state_.is_open()) co_return co_await locker_.waits().FailRead(std::move(done));
  if (!done.ok()) co_return TransactionError(done);
  rows_.Clear();
  co_return done;
}

bool FollowCommits::CanBeNamedBy(const CommitPlan& plan) const {
  const auto is_named = [&](const Duty& duty) {
    return plan.size() == 1 && state_.writes.staged().empty() && plan.contains(duty.group);
  };
  return std::ranges::all_of(state_.reads.Duties(Ground::kProposedCommit, kForGood), is_named);
}

void FollowCommits::BeforeCommit(CommitCall* call) const {
  for (const Duty& duty : state_.reads.Duties(Ground::kProposedCommit, kForGood))
    call->follows.push_back(duty.writer);
}

}  // namespace txn
