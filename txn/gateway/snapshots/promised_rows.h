// PromisedRows: a gateway's copies of the rows that it reads from shards with local reads, if its
// node has no replica of them (TX-PROMISED-ROWS).
//
// A copy holds for a span of timestamps, in which no key of its range has a version. While the copy
// is in use, a task asks a replica for newer versions. That extends the span to the replica's safe
// time, which lies ahead (TX-LOCAL-READS). So a node makes about ten calls a second for a table, at
// any rate of reads.
//
// Guarantee:   a read gets what a replica would have answered. It never waits for a copy.
// Cost:        up to 16 MB. Scans are not kept.
// Owner:       a GatewayCore, on its loop.
#ifndef TXN_GATEWAY_SNAPSHOTS_PROMISED_ROWS_H_
#define TXN_GATEWAY_SNAPSHOTS_PROMISED_ROWS_H_

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "txn/leader/replica_reads.h"

namespace txn {

class GatewayCore;

// A commit does not rely on safe times that leave it less time than this.
inline constexpr runtime::Duration kSafeTimeLeftMin = std::chrono::milliseconds(20);

class PromisedRows {
 public:
  explicit PromisedRows(GatewayCore* core) : core_(*core) {}

  // Like ReplicaCaller::Read(), which serves all that no copy can.
  runtime::Task<absl::StatusOr<ReplicaRows>> Read(ReplicaRead read,
                                                  runtime::MonotonicTime deadline);

 private:
  struct Copy {
    KeyRange range;
    // The rows hold at both timestamps, and between them.
    runtime::Timestamp since;
    runtime::Timestamp through;
    std::map<Key, std::optional<storage::Cell>> rows = {};
    size_t reads = 0;  // Since Maintain() last looked.
  };

  runtime::Task<absl::StatusOr<ReplicaRows>> ReadWithCopy(ReplicaRead read,
                                                          runtime::MonotonicTime deadline);
  // The safe time that a commit needs now.
  runtime::Timestamp Needed() const;
  std::optional<ReplicaRows> Answer(const Copy& copy, const ReplicaRead& read) const;
  void Keep(const ReplicaRead& read, const ReplicaRows& rows);
  void Forget(const KeyRange& keys, Copy* copy);
  // Renews the copy for as long as it is read often, and then deletes it.
  runtime::Task<void> Maintain(storage::GroupId group);
  runtime::Task<absl::Status> RenewUntil(storage::GroupId group, runtime::MonotonicTime end);
  runtime::Task<absl::Status> Renew(storage::GroupId group);

  GatewayCore& core_;
  std::map<storage::GroupId, Copy> copies_;  // Only Maintain() deletes one.
  size_t bytes_ = 0;
};

}  // namespace txn

#endif  // TXN_GATEWAY_SNAPSHOTS_PROMISED_ROWS_H_
