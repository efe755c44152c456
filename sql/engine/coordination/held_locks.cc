#include "sql/engine/coordination/held_locks.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

absl::Status Revoked() {
  return SqlError({.sqlstate = sqlstate::kNotInPrerequisiteState,
                   .message = "this session has lost an advisory lock",
                   .detail = "Its node was cut off from the cluster, and the lock was revoked.",
                   .hint = "Roll back, call pg_advisory_unlock_all(), and take the lock again."});
}

}  // namespace

HeldLocks::~HeldLocks() {
  if (empty()) return;
  UnlockAll();
  EndTransaction();
  locks_.ReleaseLater(TakeUnused());
}

Task<absl::StatusOr<bool>> HeldLocks::Lock(AdvisoryLocks::Wanted wanted,
                                           std::optional<uint64_t> savepoint) {
  const KeyAndMode id(wanted.key, wanted.shared);
  if (!held_.contains(id)) {
    co_await Flush();
    if (held_.size() >= kLocksMax) {
      co_return SqlError(sqlstate::kOutOfMemory,
                         absl::StrCat("a session can hold at most ", kLocksMax, " advisory locks"));
    }
    CO_ASSIGN_OR_RETURN(std::optional<AdvisoryLocks::Ticket> ticket,
                        co_await locks_.Acquire(wanted));
    if (!ticket) co_return false;
    held_.emplace(id, Held{.ticket = *std::move(ticket)});
  }
  Held& held = held_.at(id);
  if (!held.ticket.HeldUntil()) co_return Revoked();
  if (!savepoint) {
    ++held.count;
    ++attempt_[id];
  } else if (!held.savepoint) {
    held.savepoint = savepoint;
  }
  co_return true;
}

bool HeldLocks::Unlock(const AdvisoryKey& key, bool shared) {
  const auto found = held_.find({key, shared});
  if (found == held_.end() || found->second.count == 0) return false;
  --found->second.count;
  if (--attempt_[found->first] == 0) attempt_.erase(found->first);
  return found->second.ticket.HeldUntil().has_value();
}

void HeldLocks::UnlockAll() {
  for (auto& [id, held] : held_) attempt_[id] -= std::exchange(held.count, 0);
}

void HeldLocks::RollBackTo(uint64_t savepoint) {
  for (auto& [id, held] : held_) {
    if (held.savepoint >= savepoint) held.savepoint.reset();
  }
}

void HeldLocks::UndoAttempt() {
  for (const auto& [id, change] : std::exchange(attempt_, {})) {
    if (const auto found = held_.find(id); found != held_.end()) found->second.count -= change;
  }
}

Task<void> HeldLocks::Flush() {
  std::vector<AdvisoryLocks::Ticket> unused = TakeUnused();
  if (!unused.empty()) (co_await locks_.Release(std::move(unused))).IgnoreError();
}

absl::StatusOr<Timestamp> HeldLocks::CommitLimit() const {
  Timestamp limit = Timestamp::Max();
  for (const auto& [id, held] : held_) {
    const std::optional<Timestamp> until = held.ticket.HeldUntil();
    if (!until) return Revoked();
    limit = std::min(limit, *until);
  }
  return limit;
}

std::vector<AdvisoryLocks::Ticket> HeldLocks::TakeUnused() {
  std::vector<AdvisoryLocks::Ticket> unused;
  std::erase_if(held_, [&unused](const auto& entry) {
    const Held& held = entry.second;
    if (held.count > 0 || held.savepoint) return false;
    unused.push_back(held.ticket);
    return true;
  });
  return unused;
}

}  // namespace sql
