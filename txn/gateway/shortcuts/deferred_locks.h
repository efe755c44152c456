// DeferredLocks: serves plain reads at this node's replica, and takes their locks later (TX-DEFER).
//
// A *run* is a series of plain reads in one group. Its first read locks as usual, and brings back
// the leader's LogEnd. The replica serves the others once it has applied the log that far. Whatever
// ends the run also takes the deferred locks, except for a commit without writes.
//
// Owner:       a FastTransaction, on its loop.
#ifndef TXN_GATEWAY_SHORTCUTS_DEFERRED_LOCKS_H_
#define TXN_GATEWAY_SHORTCUTS_DEFERRED_LOCKS_H_

#include <optional>

#include "runtime/tasks/task.h"
#include "txn/gateway/read_write/attempt_state.h"
#include "txn/gateway/read_write/wait_policy.h"

namespace txn {

class DeferredLocks {
 public:
  // A later attempt takes its locks at once, so that it cannot fail for the same reason.
  DeferredLocks(AttemptState* state, const WaitPolicy* waits, bool on)
      : state_(*state), waits_(*waits), on_(on && state->is_first_attempt()) {}

  bool has_run() const { return run_.has_value(); }
  void EndRun() { run_.reset(); }
  // Ends the run, and starts no other.
  void Stop();
  // Whether the deferred locks must be taken before a read returns.
  bool MustLock() const;
  // Ends a run that has become too old, and asks for its locks in the background.
  void ProtectIdleRun();

  // As in Hooks. The second one also reads the store. Neither waits for the replica to catch up.
  bool TryAnswer(const LockedRead& read, LockedRows* reply);
  std::optional<runtime::Task<bool>> AwaitAnswer(LockedRead* read, LockedRows* reply);
  // Starts, continues or ends the run after a reply.
  void AdvanceRun(const LockedRead& read, const LockedRows& reply);

 private:
  struct Run {
    storage::GroupId group;
    LogEnd log_end;
    MonotonicTime began;
  };

  bool Concerns(const LockedRead& read) const { return on_ && read.lock_is_optional; }
  // Whether a run in the group is open, and not too old.
  bool RunsIn(storage::GroupId group) const;
  bool ReadsCalmTables(const LockedRead& read) const;
  bool ShouldStartRun(const LockedRead& read) const;
  // Tells the CalmTables what a read has found, and returns whether it was quiet.
  bool NoteVersions(const LockedRead& read, const LockedRows& reply);
  bool MayDefer(const LockedRead& read) const;
  runtime::Task<bool> AskReplica(LockedRead* read, LockedRows* reply);
  // Records the replica's rows and puts them into the reply, unless they do not fit the read set.
  bool Defer(const LockedRead& read, LogEnd end, ReplicaRows rows, LockedRows* reply);

  AttemptState& state_;
  const WaitPolicy& waits_;
  bool on_;
  std::optional<Run> run_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_SHORTCUTS_DEFERRED_LOCKS_H_
