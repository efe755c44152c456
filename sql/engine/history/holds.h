// Holds: named records that keep all shards from collecting the versions of a timestamp and later
// ones (TX-HOLD). An open txn::ReadOnly needs none, because its node holds history for it.
//
// Guarantee:   a hold protects its timestamp if, when it commits, that timestamp is within the
//              retention or protected by another hold. So it is always safe to move a hold forward.
//              A hold that comes too late does no harm: reads fail with OUT_OF_RANGE.
// Ends:        when it is released, when it expires, or when its timestamp is older than the
//              setting isochron.history_hold_limit.
// Requires:    a cluster of level 2.
#ifndef SQL_ENGINE_HISTORY_HOLDS_H_
#define SQL_ENGINE_HISTORY_HOLDS_H_

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/liveness/liveness_rows.h"
#include "txn/gateway/gateway.h"

namespace sql {

struct HistoryHold {
  std::string name;  // Unique in the cluster, such as "slot orders".
  std::string kind;  // For the operator, such as "backup" or "stream".
  runtime::Timestamp at;
  runtime::Timestamp expires = runtime::Timestamp::Max();
  uint64_t incarnation = 0;  // Unless it is 0, this incarnation of a node postpones the expiry.
};

// The lease of the hold for a node's snapshots.
inline constexpr LeaseTerms kNodeHoldTerms{.length = std::chrono::minutes(2),
                                           .renewal = std::chrono::seconds(20)};

// These take effect when the transaction commits. A hold replaces one of the same name.
absl::Status PutHold(const HistoryHold& hold, txn::Transaction* transaction);
absl::Status DeleteHold(const std::string& name, txn::Transaction* transaction);
// PutHold() for a NodeLease, whose mark becomes the hold's expiry.
runtime::Task<absl::Status> PutLeasedHold(HistoryHold hold, LeaseMark mark,
                                          txn::Transaction* transaction);

// The same, in transactions of their own. They can be repeated after any error.
runtime::Task<absl::Status> SetHold(txn::Gateway* gateway, HistoryHold hold);
// It spares a hold that expires after `expired_by`.
runtime::Task<absl::Status> ReleaseHold(txn::Gateway* gateway, std::string name,
                                        runtime::Timestamp expired_by = runtime::Timestamp::Max());

// Returns the holds by name, including those that have expired or passed the limit. `expires`
// includes the renewals of a hold's incarnation.
runtime::Task<absl::StatusOr<std::vector<HistoryHold>>> ReadHolds(txn::ReadOnly* snapshot);

}  // namespace sql

#endif  // SQL_ENGINE_HISTORY_HOLDS_H_
