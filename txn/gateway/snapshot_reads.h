// SnapshotReads: reads at one timestamp at a gateway (TX-READ-ONLY, TX-STALE).
//
// Timestamp:   is chosen with the first read, on this node's clock; but by the replica that answers
//              first, for a bounded staleness, and for the only read of one group.
// Concurrency: one loop, and one call at a time.
#ifndef TXN_GATEWAY_SNAPSHOT_READS_H_
#define TXN_GATEWAY_SNAPSHOT_READS_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "txn/gateway/gateway_core.h"
#include "txn/gateway/read_only.h"

namespace txn {

class SnapshotReads final : public ReadOnly {
 public:
  SnapshotReads(GatewayCore* core, ReadBound bound) : core_(*core), bound_(bound) {}

  std::optional<runtime::Timestamp> timestamp() const override { return timestamp_; }

  runtime::Task<absl::StatusOr<Values>> Get(std::vector<Key> keys) override;
  runtime::Task<absl::StatusOr<ScanPage>> Scan(ScanQuery query) override;
  runtime::Task<absl::StatusOr<ScanPage>> ScanWith(ScanQuery query, RowProgramPtr program) override;

 private:
  using Rows = std::map<Key, std::optional<std::string>>;

  // Most reads are of one key, and need nothing to sort them by.
  runtime::Task<absl::StatusOr<Values>> GetOne(Key key);
  runtime::Task<absl::StatusOr<Values>> GetAll(std::vector<Key> keys);

  // What one replica has given of a scan: of `range`, all but `rest`.
  struct Stretch {
    KeyRange range;
    std::vector<ScannedRow> rows = {};
    std::optional<KeyRange> rest = {};
  };
  // The near end of the query's range, as far as one shard has it. `alone`: nothing else is read.
  runtime::Task<absl::StatusOr<Stretch>> ReadStretch(ScanQuery query, RowProgramPtr program,
                                                     bool alone, MonotonicTime deadline);

  // Errors are refusals from here on.
  runtime::Task<absl::Status> Fetch(std::set<Key> keys, MonotonicTime deadline, Rows* rows);
  runtime::Task<absl::Status> FetchFrom(ReplicaRead read, MonotonicTime deadline, Rows* rows,
                                        std::set<Key>* missing);
  // Which may choose the timestamp.
  runtime::Task<absl::StatusOr<ReplicaRows>> Read(ReplicaRead read, MonotonicTime deadline);
  // At which time a read of a group asks, which is all that is read if `alone`.
  absl::StatusOr<ReplicaRead> ReadOf(storage::GroupId group, bool alone);

  GatewayCore& core_;
  const ReadBound bound_;
  std::optional<runtime::Timestamp> timestamp_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_SNAPSHOT_READS_H_
