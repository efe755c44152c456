// Gate: stands between what a transaction has only guessed and its client (TX-GATE).
//
// IsDue() has the one list of what must not get out before a check, and Confirm() makes that check.
// A new shortcut that returns an uncertain row needs an entry in both, and nowhere else.
//
// Owner:       a FastTransaction, on its loop. Errors are for the session.
#ifndef TXN_GATEWAY_SHORTCUTS_GATE_H_
#define TXN_GATEWAY_SHORTCUTS_GATE_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/read_write/attempt_state.h"
#include "txn/gateway/read_write/locking_reads.h"
#include "txn/gateway/shortcuts/deferred_locks.h"
#include "txn/gateway/shortcuts/follow_commits.h"
#include "txn/gateway/shortcuts/read_ahead.h"
#include "txn/gateway/shortcuts/read_checker.h"

namespace txn {

class Gate {
 public:
  struct Parts {
    AttemptState& state;
    LockingReads& plain;
    ReadChecker& checker;
    ReadAhead& ahead;
    FollowCommits& following;
    DeferredLocks& deferred;
  };
  explicit Gate(const Parts& parts) : parts_(parts) {}

  // These are as in Transaction.
  void Speculate(const Speculation& speculation);
  bool IsDue(Effect effect) const;
  runtime::Task<absl::Status> Confirm();

  // Whether a block's read must wait for the commits that it follows, because it shows their rows.
  bool HoldsBack(const ReadQuery& query) const {
    return !parts_.following.rows().empty() && parts_.following.rows().Shows(query);
  }
  // A clock reading or a row id is drawn where nothing can wait. If one has passed although a check
  // was due, this ends the transaction (TX-DRAW).
  absl::Status CheckDraws();

 private:
  const Parts parts_;
  bool speculates_ = false;
};

}  // namespace txn

#endif  // TXN_GATEWAY_SHORTCUTS_GATE_H_
