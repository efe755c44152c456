// The stored forms of leases and liveness records (docs/formats.md), and how any node finds the end
// of a lease (LV-RECORD).
#ifndef SQL_ENGINE_LIVENESS_LIVENESS_ROWS_H_
#define SQL_ENGINE_LIVENESS_LIVENESS_ROWS_H_

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/strong_id.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"

namespace truetime {
class TrueTime;
}
namespace txn {
class Gateway;
class ReadOnly;
class Transaction;
}  // namespace txn

namespace sql {

// The times of one kind of lease. All nodes must agree on the length.
struct LeaseTerms {
  runtime::Duration length;   // How long the lease outlasts its last renewal.
  runtime::Duration renewal;  // The time between two renewals.
};
// No lease is longer, so an older liveness record can be deleted.
inline constexpr runtime::Duration kLeaseLengthMax = std::chrono::minutes(2);
// The pauses after a renewal has failed.
inline constexpr runtime::Duration kLeaseRetryMin = std::chrono::milliseconds(100);
inline constexpr runtime::Duration kLeaseRetryMax = std::chrono::milliseconds(500);

// A lease as its row stores it. It lasts at least to `until`. If it names an incarnation, it also
// lasts for its length after the last renewal of that incarnation's record.
struct LeaseMark {
  runtime::Timestamp until = runtime::Timestamp::Min();
  uint64_t incarnation = 0;  // 0 for none, which is always so below level 3.
};

// For rows that hold nothing but a lease.
std::string EncodeLeaseMark(const LeaseMark& mark);
absl::StatusOr<LeaseMark> DecodeLeaseMark(const std::string& bytes);

// Returns the end of each lease, as of the snapshot. An end before its timestamp is final.
runtime::Task<absl::StatusOr<std::vector<runtime::Timestamp>>> ReadLeaseEnds(
    txn::ReadOnly* snapshot, std::vector<LeaseMark> marks, LeaseTerms terms);
// Whether the lease's end is final and has certainly passed. It takes no lock. The holder can still
// write a new lease into the row, so lock the row before you take the work away.
runtime::Task<absl::StatusOr<bool>> HasLeaseEnded(txn::Gateway* gateway,
                                                  const truetime::TrueTime* truetime,
                                                  LeaseMark mark, LeaseTerms terms);

// --- For NodeLiveness ---

// Records that the incarnation was alive at `now`. Returns whether this creates its record.
runtime::Task<absl::StatusOr<bool>> PutLivenessRecord(uint64_t incarnation, runtime::NodeId node,
                                                      runtime::Timestamp now,
                                                      txn::Transaction* transaction);
// Deletes the records of all nodes that keep no lease alive at `now`.
runtime::Task<absl::Status> DeleteOldLivenessRecords(txn::Gateway* gateway, runtime::Timestamp now);

}  // namespace sql

#endif  // SQL_ENGINE_LIVENESS_LIVENESS_ROWS_H_
