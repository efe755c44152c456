// ParallelScans: serves the scans of one read at the same time, instead of in turn.
//
// A locked range cannot change, so a snapshot that is taken under the lock has its newest rows. Any
// replica can serve that snapshot, and many parts of it can be read at once (TX-LOCKED-SNAPSHOT).
// Small scans go to their leaders together, if one of those is in another region.
//
// Owner:       a FastTransaction, on its loop.
#ifndef TXN_GATEWAY_SHORTCUTS_PARALLEL_SCANS_H_
#define TXN_GATEWAY_SHORTCUTS_PARALLEL_SCANS_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/read_write/attempt_state.h"
#include "txn/gateway/read_write/locker.h"
#include "txn/gateway/read_write/locking_reads.h"

namespace txn {

class ParallelScans {
 public:
  ParallelScans(AttemptState* state, Locker* locker, LockingReads* plain, bool on)
      : state_(*state), locker_(*locker), plain_(*plain), on_(on) {}

  bool Serves(const ReadQuery& query) const;
  runtime::Task<absl::StatusOr<ReadResult>> Read(ReadQuery query);

 private:
  runtime::Task<absl::StatusOr<ReadResult>> ScanSnapshot(std::vector<ScanQuery> queries,
                                                         LockMode mode, RowProgramPtr program);

  AttemptState& state_;
  Locker& locker_;
  LockingReads& plain_;
  const bool on_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_SHORTCUTS_PARALLEL_SCANS_H_
