// WaitPolicy: how a transaction's requests wait for locks.
//
// Tries:       a leader ends a try that waits for long, and the request is repeated (TX-PATIENT).
// Deadlocks:   each try says what the leaders' search needs to know (TX-DEADLOCK, TX-INNER).
// Limits:      the caller may set one. A holder of a last lock has one (TX-LAST-LOCK).
// Cancelling:  a patient transaction withdraws its requests, and stays open (TX-WITHDRAW).
// Owner:       a ReadWrite, on its loop. Errors are refusals.
#ifndef TXN_GATEWAY_READ_WRITE_WAIT_POLICY_H_
#define TXN_GATEWAY_READ_WRITE_WAIT_POLICY_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/read_write/attempt_state.h"
#include "txn/shard/refusal.h"

namespace txn {

// One try of a request that takes locks.
struct LockTry {
  bool first = false;
  bool for_last_lock = false;
  const runtime::CancelScope* scope = nullptr;  // The caller runs under it (TX-INNER).
};

class WaitPolicy {
 public:
  // `owner` is TransactionOptions::patient_owner.
  WaitPolicy(AttemptState* state, std::function<std::string()> owner)
      : state_(*state), owner_(std::move(owner)) {}

  bool patient() const { return owner_ != nullptr; }
  bool has_last_lock() const { return has_last_lock_; }
  void NoteLastLock() { has_last_lock_ = true; }
  // See Transaction::LimitLockWaits().
  void Limit(runtime::Duration limit, absl::Status error);

  // Sends a request that takes locks, and repeats it for as long as the leader says that it waits.
  // `send` gets the LockTry and its deadline.
  template <typename Reply, typename Send>
  runtime::Task<absl::StatusOr<Reply>> AskForLocks(storage::GroupId group, Send send,
                                                   MonotonicTime deadline,
                                                   bool for_last_lock = false);
  WaitTerms TermsFor(storage::GroupId group, const LockTry& lock_try) const;
  // The time of the last reply that a request still waits.
  MonotonicTime waited_at() const { return waited_at_; }
  // Moves a deadline so that the time in a lock queue does not count.
  MonotonicTime AfterWaits(MonotonicTime deadline) const;
  // Returns `error`. If it says that the group's keys have moved, updates the map first.
  runtime::Task<absl::Status> NoteMove(storage::GroupId group, absl::Status error,
                                       MonotonicTime deadline);

  Outer AsOuter() const;
  // If `error` names an outer transaction as the victim of a deadlock, aborts that one.
  void PassOnToOuter(const absl::Status& error, const runtime::CancelScope* scope) const;

  // Like AttemptState::Fail(), unless the read was only cancelled and can be withdrawn.
  runtime::Task<absl::Status> FailRead(absl::Status error);

 private:
  // Returns an error if a request that has waited since `begin` must not be repeated.
  absl::Status CheckMayWaitOn(const LockTry& lock_try, MonotonicTime begin,
                              const absl::Status& refusal);
  // How long the request may keep others from the transaction's last locks.
  std::optional<runtime::Duration> WaitMaxWithLastLock(const LockTry& lock_try) const;
  runtime::Task<absl::Status> WithdrawIn(storage::GroupId group);

  AttemptState& state_;
  const std::function<std::string()> owner_;
  runtime::Duration lock_wait_max_ = runtime::Duration::max();
  absl::Status lock_wait_error_;
  MonotonicTime waited_at_ = MonotonicTime::Min();
  uint64_t withdrawals_ = 0;
  bool has_last_lock_ = false;
};

template <typename Reply, typename Send>
runtime::Task<absl::StatusOr<Reply>> WaitPolicy::AskForLocks(storage::GroupId group, Send send,
                                                             MonotonicTime deadline,
                                                             bool for_last_lock) {
  const MonotonicTime begin = GatewayCore::Now();
  const runtime::CancelScope* const scope = co_await runtime::CurrentCancelScope();
  for (LockTry lock_try{true, for_last_lock, scope};; lock_try.first = false) {
    absl::StatusOr<Reply> reply = co_await send(lock_try, AfterWaits(deadline));
    if (reply.ok()) co_return reply;
    PassOnToOuter(reply.status(), scope);
    if (!RefusalOf(reply.status())) state_.ledger.At(group).may_wait = true;
    if (!StillWaits(reply.status())) co_return co_await NoteMove(group, reply.status(), deadline);
    CO_RETURN_IF_ERROR(CheckMayWaitOn(lock_try, begin, reply.status()));
  }
}

}  // namespace txn

#endif  // TXN_GATEWAY_READ_WRITE_WAIT_POLICY_H_
