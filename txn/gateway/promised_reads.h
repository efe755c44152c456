// PromisedReads: the keys that a transaction has read at a near replica under its leader's promise,
// instead of locking them (TX-PROMISED-READS).
//
// A replica whose safe time is in the future can tell that these keys stay as they are until then.
// The transaction must commit by that time, or else lock them.
//
// Place:       one per read-write transaction. It is off until Allow().
// Errors:      refusals. kAborted means that one of the keys has changed.
// Concurrency: one loop, and one call at a time.
#ifndef TXN_GATEWAY_PROMISED_READS_H_
#define TXN_GATEWAY_PROMISED_READS_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "runtime/time.h"
#include "storage/store/version_scan.h"
#include "txn/kernel/lock.h"

namespace txn {

class GatewayCore;

class PromisedReads {
 public:
  // `core` must outlive this object.
  explicit PromisedReads(GatewayCore* core) : core_(*core) {}

  void Allow() { allowed_ = true; }
  void Forbid() { allowed_ = false; }
  bool allowed() const { return allowed_; }
  // Whether a read of this key saves a trip, and there is room to record it.
  bool Wants(const Key& key) const;

  // Records a read at `at`. The earlier ones must have been extended to that timestamp.
  void Add(KeyRange range, runtime::Timestamp at);
  // Makes through() at least `timestamp`, which must not be in the future.
  runtime::Task<absl::Status> Extend(runtime::Timestamp timestamp) {
    return Renew(timestamp, timestamp);
  }
  // The same, and takes the newest promise for each read that is not known to last until `wanted`.
  runtime::Task<absl::Status> Renew(runtime::Timestamp timestamp, runtime::Timestamp wanted);

  bool empty() const { return reads_.empty(); }
  // All the reads are known to be true up to this timestamp. Max() if there are none.
  runtime::Timestamp through() const;
  // Returns the locks that can replace the promises.
  std::vector<Lock> locks() const;
  void Clear() { reads_.clear(); }

 private:
  struct Read {
    KeyRange range;
    runtime::Timestamp through;
  };

  // Returns a time of at least `timestamp` up to which the query finds no version.
  runtime::Task<absl::StatusOr<runtime::Timestamp>> CheckUnchanged(storage::VersionQuery query,
                                                                   runtime::Timestamp timestamp);

  GatewayCore& core_;
  bool allowed_ = false;
  std::vector<Read> reads_;
  runtime::Timestamp all_true_at_ = runtime::Timestamp::Min();
};

}  // namespace txn

#endif  // TXN_GATEWAY_PROMISED_READS_H_
