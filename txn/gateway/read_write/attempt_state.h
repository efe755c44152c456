// AttemptState: what the parts of a ReadWrite share: its id, its reads and its writes.
//
// Phases:      open -> committing -> ended. An error ends the attempt, and later calls return the
//              same error.
// Owner:       the ReadWrite, on its loop. No method waits.
#ifndef TXN_GATEWAY_READ_WRITE_ATTEMPT_STATE_H_
#define TXN_GATEWAY_READ_WRITE_ATTEMPT_STATE_H_

#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/world/experiments.h"
#include "txn/gateway/gateway_core.h"
#include "txn/gateway/lock_ledger.h"
#include "txn/gateway/read_write/hooks.h"
#include "txn/gateway/read_write/timekeeper.h"
#include "txn/gateway/writes/pending_writes.h"
#include "txn/kernel/read_set.h"

namespace txn {

class AttemptState {
 public:
  // The pointers must outlive this object. If `refused` is an error, the attempt has ended with it.
  AttemptState(GatewayCore* gateway, Hooks* front, TransactionId first_id,
               const TransactionOptions& options, absl::Status refused);

  bool is_open() const { return phase_ == Phase::kOpen; }
  bool ended() const { return phase_ == Phase::kEnded; }
  // The error that calls return after the end.
  const absl::Status& end() const { return end_; }
  absl::Status CheckOpen() const { return is_open() ? absl::OkStatus() : WhyNotOpen(); }
  bool is_first_attempt() const { return age.first == id; }

  void BeginCommit() { phase_ = Phase::kCommitting; }
  // For a commit that has certainly had no effect.
  void OpenAgain();
  // Ends the attempt, releases its locks and returns the error for the session. If it had already
  // ended, returns the earlier error.
  absl::Status Fail(const absl::Status& error);
  // Ends the attempt, and leaves its locks alone.
  void End(absl::Status end);
  // Releases the locks in the groups that `kept` lacks. Later writes go above `read_at`. If it is
  // unset, they go above `held_through`, as far as each group's locks are known to hold.
  void ReleaseAllBut(const CommitPlan& kept, std::optional<runtime::Timestamp> read_at = {});

  bool HoldsIn(storage::GroupId group) const { return reads.locked().contains(group); }
  // Returns the id, age and ballot for a request to the group (TX-EPOCH).
  Attempt AttemptIn(storage::GroupId group) const;
  // Returns the columns of a lock in `mode` for which the caller has named `columns` (TX-COLUMNS).
  ColumnMask ColumnsToLock(LockMode mode, ColumnMask columns) const;

  bool Allows(const runtime::Feature& feature) const {
    return core.world().level().Allows(feature);
  }
  void Probe(absl::string_view path) const { core.world().experiments().Probe(path); }

  GatewayCore& core;
  Hooks& hooks;
  TransactionId id;
  const Age age;
  std::optional<storage::GroupId> fixed_coordinator;  // A Delegation sets it.
  LockLedger ledger;
  ReadSet reads;
  PendingWrites writes{&core, &id, &ledger};
  Timekeeper times;
  MonotonicTime active_at;      // The last reply, apart from background keep-alives.
  bool locks_promised = false;  // See Transaction::PromiseLocks().
  int reopenings = 0;
  // The latest timestamp for which Transaction::HoldLocksThrough() has succeeded.
  runtime::Timestamp held_through = runtime::Timestamp(0);

 private:
  enum class Phase : uint8_t { kOpen, kCommitting, kEnded };

  absl::Status WhyNotOpen() const;

  Phase phase_;
  absl::Status end_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_READ_WRITE_ATTEMPT_STATE_H_
