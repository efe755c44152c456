// HeldLocks: the advisory locks of one session, with PostgreSQL's rules for how long each is held.
//
// Scopes:      a session-level lock is counted and ignores rollbacks. A transaction-level lock ends
//              with the transaction, or with a rollback to an earlier savepoint.
// Releasing:   other sessions can take a lock after the next Flush(), or soon after destruction.
// Concurrency: the session's loop, one call at a time.
#ifndef SQL_ENGINE_COORDINATION_HELD_LOCKS_H_
#define SQL_ENGINE_COORDINATION_HELD_LOCKS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/coordination/advisory_locks.h"

namespace sql {

class HeldLocks {
 public:
  static constexpr size_t kLocksMax = 10'000;

  // `locks` must outlive this object.
  explicit HeldLocks(AdvisoryLocks* locks) : locks_(*locks) {}
  ~HeldLocks();
  HeldLocks(const HeldLocks&) = delete;
  HeldLocks& operator=(const HeldLocks&) = delete;

  bool empty() const { return held_.empty(); }

  // Returns whether the lock was granted. For a transaction-level lock, `savepoint` is the number
  // of the session's latest savepoint. Fails with 53200 beyond kLocksMax.
  runtime::Task<absl::StatusOr<bool>> Lock(AdvisoryLocks::Wanted wanted,
                                           std::optional<uint64_t> savepoint);
  // Returns false if the session does not hold the lock at session level.
  bool Unlock(const AdvisoryKey& key, bool shared);
  void UnlockAll();
  void RollBackTo(uint64_t savepoint);
  void EndTransaction() { RollBackTo(0); }
  runtime::Task<void> Flush();

  // A statement that the server retries must count only once. UndoAttempt() takes back the
  // session-level calls of Lock() and Unlock() since BeginAttempt().
  void BeginAttempt() { attempt_.clear(); }
  void UndoAttempt();

  // Returns the latest timestamp at which the session may commit. Fails with 55000 if one of its
  // locks was revoked.
  absl::StatusOr<runtime::Timestamp> CommitLimit() const;

 private:
  using KeyAndMode = std::pair<AdvisoryKey, bool>;
  struct Held {
    AdvisoryLocks::Ticket ticket;
    int64_t count = 0;                       // Session-level holds.
    std::optional<uint64_t> savepoint = {};  // Set by the first transaction-level hold.
  };

  std::vector<AdvisoryLocks::Ticket> TakeUnused();

  AdvisoryLocks& locks_;
  std::map<KeyAndMode, Held> held_;
  std::map<KeyAndMode, int64_t> attempt_;  // The changes of Held::count.
};

}  // namespace sql

#endif  // SQL_ENGINE_COORDINATION_HELD_LOCKS_H_
