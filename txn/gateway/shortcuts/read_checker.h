// ReadChecker: extends the reads that were served without their locks (TX-READ-SET). The shortcuts
// share it.
//
// Owner:       a FastTransaction, on its loop. Errors are refusals.
#ifndef TXN_GATEWAY_SHORTCUTS_READ_CHECKER_H_
#define TXN_GATEWAY_SHORTCUTS_READ_CHECKER_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/read_write/attempt_state.h"
#include "txn/gateway/read_write/locker.h"

namespace txn {

class ReadChecker {
 public:
  ReadChecker(AttemptState* state, Locker* locker) : state_(*state), locker_(*locker) {}

  // Makes the reads on `ground` hold through `t`: by Renew(), or for good by LockUnchanged().
  runtime::Task<absl::Status> Extend(Ground ground, runtime::Timestamp t, MonotonicTime deadline);
  // Asks near replicas for newer versions, and for safe times of at least `at_least`.
  runtime::Task<absl::Status> Renew(Duty duty, runtime::Timestamp at_least);
  // Takes the duty's locks together with `others`, and refuses if one of its keys has changed.
  runtime::Task<absl::Status> LockUnchanged(Duty duty, std::vector<Lock> others,
                                            MonotonicTime deadline);

 private:
  AttemptState& state_;
  Locker& locker_;
};

// Returns a timestamp above every write that came before the transaction's locks.
absl::StatusOr<runtime::Timestamp> TimeUnderLocks(const AttemptState& state);

}  // namespace txn

#endif  // TXN_GATEWAY_SHORTCUTS_READ_CHECKER_H_
