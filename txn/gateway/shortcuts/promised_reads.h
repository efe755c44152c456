// PromisedReads: serves the tables with local reads at a near replica, without locks
// (TX-PROMISED-READS).
//
// Their leaders promise a safe time that lies ahead, and such a read holds through it. A commit
// must lie at or below that time. If it cannot, the keys are locked and checked.
//
// Owner:       a FastTransaction, on its loop.
#ifndef TXN_GATEWAY_SHORTCUTS_PROMISED_READS_H_
#define TXN_GATEWAY_SHORTCUTS_PROMISED_READS_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/read_write/attempt_state.h"
#include "txn/gateway/read_write/locking_reads.h"
#include "txn/gateway/shortcuts/read_checker.h"

namespace txn {

class PromisedReads {
 public:
  PromisedReads(AttemptState* state, LockingReads* plain, ReadChecker* checker, bool on)
      : state_(*state), plain_(*plain), checker_(*checker), on_(on) {}

  // Whether such a read of the key saves a trip, and there is room to record it.
  bool MaySpareLock(const Key& key) const;
  bool Serves(const ReadQuery& query) const;
  runtime::Task<absl::StatusOr<ReadResult>> Read(ReadQuery query);

  // --- Before a commit with writes; errors are refusals, and the plan outlives the task ---

  bool has_reads() const { return state_.reads.Count(Ground::kSafeTime) > 0; }
  bool MayCommitUnderSafeTime(const CommitPlan& plan) const;
  // Returns whether the safe times now leave enough time to commit the plan.
  runtime::Task<absl::StatusOr<bool>> RenewFor(const CommitPlan* plan);
  runtime::Task<absl::Status> LockInstead(const CommitPlan* plan, MonotonicTime deadline);

 private:
  // A later attempt takes locks, so that it cannot fail for the same reason.
  bool on() const { return on_ && state_.is_first_attempt(); }
  // Returns the timestamp of a read.
  absl::StatusOr<runtime::Timestamp> Begin();
  runtime::Task<absl::StatusOr<ReadResult>> Get(std::vector<Key> keys);
  runtime::Task<absl::StatusOr<ReadResult>> ScanInTurn(ReadQuery query);
  runtime::Task<absl::StatusOr<ScanPage>> Scan(ScanQuery query);
  bool WritesAhead(const CommitPlan& plan) const;

  AttemptState& state_;
  LockingReads& plain_;
  ReadChecker& checker_;
  bool on_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_SHORTCUTS_PROMISED_READS_H_
