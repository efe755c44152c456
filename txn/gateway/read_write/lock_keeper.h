// LockKeeper: keeps a transaction's locks while it is idle (TX-ALIVE), and follows them when
// leaders or shards change (TX-RECLAIM).
//
// Owner:       a ReadWrite, on its loop. Keep-alives run beside its calls. Errors are refusals.
#ifndef TXN_GATEWAY_READ_WRITE_LOCK_KEEPER_H_
#define TXN_GATEWAY_READ_WRITE_LOCK_KEEPER_H_

#include <map>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/read_write/attempt_state.h"
#include "txn/gateway/read_write/wait_policy.h"

namespace txn {

using LocksByGroup = std::map<storage::GroupId, std::vector<Lock>>;

class LockKeeper {
 public:
  LockKeeper(AttemptState* state, WaitPolicy* waits) : state_(*state), waits_(*waits) {}

  // --- Where the keys are ---

  // Returns the key's shard, or null if it is unknown. Valid until the next call.
  const ShardLocation* ShardOf(const Key& key);
  absl::StatusOr<LocksByGroup> CutAtShards(std::vector<Lock> locks) const;

  // --- Keep-alives ---

  // Sends one to each group with no contact after `since`.
  void KeepAlive(MonotonicTime since);
  // While this is on, each reply says whether a request waits for one of the locks.
  void AskForWaiters(bool on) { asks_for_waiters_ = on; }
  void KeptAlive(storage::GroupId group, const absl::Status& kept);
  // Whether one has found that locks were lost or have moved.
  bool must_reclaim() const { return must_reclaim_; }
  // Whether a hand-over or split may have gone unnoticed.
  bool MayBeOutOfDate() const;
  void NoteAllConfirmed();

  // --- Reclaiming ---

  // Whether all the leaders that granted locks can reclaim them.
  bool CanReclaim() const;
  bool MayRecoverFrom(const absl::Status& error) const;
  // Reclaims the locks after `error` if that can help, and returns OK if the request may be
  // repeated. A large transaction's deadline moves by the time that this took.
  runtime::Task<absl::Status> Recover(absl::Status error, MonotonicTime* deadline);
  // Takes all locks again, after the transaction has got a new id (TX-REOPEN).
  runtime::Task<absl::Status> ReclaimUnderNewId();

 private:
  // What replaces the ledger and the locks if all of them can be reclaimed.
  struct Reclaimed {
    LockLedger ledger;
    ReadSet reads;
  };

  // Whether the transaction has spilled writes or escalated locks.
  bool IsLarge() const;
  runtime::Task<absl::Status> ReclaimAll();
  runtime::Task<absl::Status> Reclaim(storage::GroupId from, storage::GroupId at,
                                      std::vector<Lock> locks, Reclaimed* reclaimed);

  AttemptState& state_;
  WaitPolicy& waits_;
  std::vector<ShardLocation> entered_;  // The last results of ShardOf().
  bool must_reclaim_ = false;
  bool asks_for_waiters_ = false;
};

}  // namespace txn

#endif  // TXN_GATEWAY_READ_WRITE_LOCK_KEEPER_H_
