#include "txn/gateway/read_write/attempt_state.h"

#include <algorithm>
#include <utility>

#include "txn/features.h"
#include "txn/gateway/session_errors.h"

namespace txn {

using runtime::Timestamp;
using storage::GroupId;

AttemptState::AttemptState(GatewayCore* gateway, Hooks* front, TransactionId first_id,
                           const TransactionOptions& options, absl::Status refused)
    : core(*gateway),
      hooks(*front),
      id(first_id),
      age(options.age.value_or(Age::Of(first_id))),
      phase_(refused.ok() ? Phase::kOpen : Phase::kEnded),
      end_(std::move(refused)) {
  if (options.delegation) fixed_coordinator = options.delegation->coordinator;
  if (options.keeps_timeline) times.Start(&core.caller());
}

absl::Status AttemptState::WhyNotOpen() const {
  return ended() ? end_ : absl::FailedPreconditionError("the transaction commits already");
}

void AttemptState::OpenAgain() {
  phase_ = Phase::kOpen;
  end_ = absl::OkStatus();
}

absl::Status AttemptState::Fail(const absl::Status& error) {
  if (ended()) return end_;
  ReleaseAllBut({}, reads.snapshot());
  End(TransactionError(error));
  if (absl::IsAborted(end_)) hooks.AfterAbort();
  return end_;
}

void AttemptState::End(absl::Status end) {
  if (!ended()) {
    core.Remove(id);
    const auto& groups = ledger.groups();
    for (const auto& [group, known] : groups) core.uses().Count(group, groups.begin()->first);
  }
  writes.StopSending();
  phase_ = Phase::kEnded;
  end_ = std::move(end);
}

void AttemptState::ReleaseAllBut(const CommitPlan& kept, std::optional<Timestamp> read_at) {
  // A commit timestamp has passed by now, but a snapshot may lie in the future.
  const bool waits = read_at && reads.snapshot();
  for (const auto& [group, known] : ledger.groups()) {
    if (kept.contains(group)) continue;
    // TX-PROMISE: the leader keeps the part of its promise that the transaction has relied on.
    const auto locked = reads.locked().find(group);
    const Timestamp promised =
        locked == reads.locked().end() ? Timestamp(0) : locked->second.through;
    core.Release(id, group, read_at.value_or(std::clamp(promised, Timestamp(0), held_through)),
                 waits);
  }
}

Attempt AttemptState::AttemptIn(GroupId group) const {
  const LockLedger::Group* const known = ledger.Find(group);
  if (known == nullptr || !known->ballot) return {.id = id, .age = age};
  return {.id = id, .age = age, .ballot = known->ballot, .generation = known->generation};
}

ColumnMask AttemptState::ColumnsToLock(LockMode mode, ColumnMask columns) const {
  if (columns == kAllColumns || !Allows(runtime::feature::kColumnLocks)) {
    return kAllColumns;
  }
  if (mode == LockMode::kShared) return columns | kRowPresence;
  return mode == LockMode::kExclusive && columns != 0 ? columns : kAllColumns;
}

}  // namespace txn
