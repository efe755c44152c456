// ReadOnly: reads at one timestamp, without locks, on any replica (TX-READ-ONLY, TX-STALE).
//
//   auto reads = gateway.BeginReadOnly({});                      // all that was committed before
//   auto reads = gateway.BeginReadOnly(ReadBound::Stale(10s));   // as it was ten seconds ago
//   CO_ASSIGN_OR_RETURN(Values values, co_await reads->Get({"a", "b"}));
//
// Guarantee:   every read sees exactly the writes at or below the snapshot's timestamp. With
//              kStrong, these include all commits acknowledged before the first read (TX-EXTERNAL).
// Timestamp:   is fixed by the first read at the latest. A single kStrong read within one group
//              uses that group's last commit timestamp, and so does not wait.
// Lifetime:    the object holds no locks and may be destroyed at any time.
// Concurrency: the loop of its gateway, which must outlive it. One call at a time until timestamp()
//              is known; then any number.
#ifndef TXN_GATEWAY_READ_ONLY_H_
#define TXN_GATEWAY_READ_ONLY_H_

#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "storage/store/scans/version_scan.h"
#include "txn/calls/row_program.h"
#include "txn/gateway/transaction.h"

namespace txn {

// How a snapshot chooses its timestamp.
struct ReadBound {
  enum class Kind : uint8_t {
    kStrong,   // Sees all earlier commits.
    kAt,       // Reads at exactly `timestamp`.
    kStale,    // Reads at exactly `staleness` before now.
    kBounded,  // The nearest replica's newest data, at most `staleness` old.
  };
  Kind kind = Kind::kStrong;
  runtime::Timestamp timestamp = runtime::Timestamp::Min();
  runtime::Duration staleness{};
  // With kStrong, promises that there will be only one read call, which may have many keys.
  bool single = false;

  static ReadBound Strong() { return {}; }
  static ReadBound At(runtime::Timestamp timestamp) {
    return {.kind = Kind::kAt, .timestamp = timestamp};
  }
  static ReadBound Stale(runtime::Duration staleness) {
    return {.kind = Kind::kStale, .staleness = staleness};
  }
  static ReadBound Bounded(runtime::Duration staleness) {
    return {.kind = Kind::kBounded, .staleness = staleness};
  }
};

class ReadOnly {
 public:
  virtual ~ReadOnly() = default;
  ReadOnly(const ReadOnly&) = delete;
  ReadOnly& operator=(const ReadOnly&) = delete;

  // Returns nullopt until the timestamp is chosen.
  virtual std::optional<runtime::Timestamp> timestamp() const = 0;

  // Reads fail with OUT_OF_RANGE if the timestamp is older than the retained versions, and with
  // UNAVAILABLE if no replica answers in time.
  virtual runtime::Task<absl::StatusOr<Values>> Get(std::vector<Key> keys) = 0;
  virtual runtime::Task<absl::StatusOr<ScanPage>> Scan(ScanQuery query) = 0;
  // Like Scan(), but returns the output of `program` for the rows of at most one shard. The query's
  // limits apply to the program's input.
  virtual runtime::Task<absl::StatusOr<ScanPage>> ScanWith(ScanQuery query,
                                                           RowProgramPtr program) = 0;
  // Returns a page of the committed versions above `query.after` and up to the snapshot's
  // timestamp, from at most one shard (TX-CHANGES). The cluster must be at level 2.
  virtual runtime::Task<absl::StatusOr<storage::VersionPage>> ScanVersions(
      storage::VersionQuery query) = 0;
  // Returns such a page for each query, with one call to each node. The pages are small enough to
  // fit in a few megabytes together, so some may make no progress.
  virtual runtime::Task<absl::StatusOr<std::vector<storage::VersionPage>>> ScanVersionsAtOnce(
      std::vector<storage::VersionQuery> queries) = 0;

 protected:
  ReadOnly() = default;
};

}  // namespace txn

#endif  // TXN_GATEWAY_READ_ONLY_H_
