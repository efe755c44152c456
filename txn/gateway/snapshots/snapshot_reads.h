// SnapshotReads: the gateway's implementation of ReadOnly (TX-READ-ONLY, TX-STALE).
//
// Timestamp:   the first read takes it from this node's clock. For bounded staleness, and for a
//              single read within one group, the answering replica chooses it instead.
// Concurrency: one loop, and one call at a time.
#ifndef TXN_GATEWAY_SNAPSHOTS_SNAPSHOT_READS_H_
#define TXN_GATEWAY_SNAPSHOTS_SNAPSHOT_READS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/gateway_core.h"
#include "txn/gateway/read_only.h"
#include "txn/gateway/writes/page_maker.h"
#include "txn/gateway/writes/write_buffer.h"

namespace txn {

class SnapshotReads final : public ReadOnly {
 public:
  // Each read lays `writes` over the rows, unless it is null.
  SnapshotReads(GatewayCore* core, ReadBound bound, const WriteBuffer* writes = nullptr)
      : core_(*core), bound_(bound), writes_(writes) {
    if (bound.kind == ReadBound::Kind::kAt) listed_.timestamp = bound.timestamp;
    core->snapshots().Add(&listed_);
  }

  std::optional<runtime::Timestamp> timestamp() const override { return timestamp_; }

  runtime::Task<absl::StatusOr<Values>> Get(std::vector<Key> keys) override;
  runtime::Task<absl::StatusOr<ScanPage>> Scan(ScanQuery query) override;
  runtime::Task<absl::StatusOr<ScanPage>> ScanWith(ScanQuery query, RowProgramPtr program) override;
  runtime::Task<absl::StatusOr<storage::VersionPage>> ScanVersions(
      storage::VersionQuery query) override;
  runtime::Task<absl::StatusOr<std::vector<storage::VersionPage>>> ScanVersionsAtOnce(
      std::vector<storage::VersionQuery> queries) override;

 private:
  // The state of one GetAll().
  struct KeyReads {
    const std::vector<Key>& keys;
    Values values = Values(keys.size());
    std::vector<bool> answered = std::vector<bool>(keys.size());
    std::vector<size_t> missing = {};  // The positions of the keys to ask for, in key order.
  };

  const WriteBuffer& writes() const;
  runtime::Task<absl::StatusOr<Values>> GetStored(std::vector<Key> keys);
  runtime::Task<absl::StatusOr<Values>> GetUnderWrites(std::vector<Key> keys);
  runtime::Task<absl::StatusOr<ScanPage>> ScanUnderWrites(ScanQuery query, RowProgramPtr program);
  // Fast path for a single key, which needs no sorting or grouping by shard.
  runtime::Task<absl::StatusOr<Values>> GetOne(Key key);
  runtime::Task<absl::StatusOr<Values>> GetAll(std::vector<Key> keys);

  // One replica's part of a scan. `rows` covers `range` except for `rest`.
  struct Stretch {
    KeyRange range;
    std::vector<ScannedRow> rows = {};
    std::optional<KeyRange> rest = {};
  };
  // Reads the query's first shard in scan order. `alone` means that nothing else will be read.
  runtime::Task<absl::StatusOr<Stretch>> ReadStretch(ScanQuery query, RowProgramPtr program,
                                                     bool alone, MonotonicTime deadline);

  // Returns the shard's unread part of the query's range, plus the part beyond the shard.
  static std::optional<KeyRange> Unread(const ScanQuery& query, const Stretch& stretch);
  runtime::Task<absl::Status> FillStretch(PageMaker::Stretch* stretch, bool alone);

  // The methods below return errors as refusals.
  runtime::Task<absl::Status> Fetch(KeyReads* reads, MonotonicTime deadline);
  runtime::Task<absl::Status> FetchFrom(ReplicaRead read, std::vector<size_t> positions,
                                        MonotonicTime deadline, KeyReads* reads);
  // Reads at a replica, and adopts the reply's timestamp if none is chosen yet.
  runtime::Task<absl::StatusOr<ReplicaRows>> Read(ReplicaRead read, MonotonicTime deadline);
  // Counts the snapshot once for each group, unless followers can serve it without their leader.
  void CountUse(storage::GroupId group);
  // Builds a request with the right timestamp bound. `key` is its first, and `alone` means that it
  // is the only read.
  absl::StatusOr<ReplicaRead> ReadOf(storage::GroupId group, const Key& key, bool alone);

  GatewayCore& core_;
  const ReadBound bound_;
  const WriteBuffer* const writes_;
  std::optional<runtime::Timestamp> timestamp_;
  OpenSnapshots::Entry listed_;
  absl::InlinedVector<storage::GroupId, 4> counted_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_SNAPSHOTS_SNAPSHOT_READS_H_
