// RecoveryPlan: which surviving replica supplies each key, and as of which timestamp (SH-RECOVER).
#ifndef CLUSTER_RECOVERY_RECOVERY_PLAN_H_
#define CLUSTER_RECOVERY_RECOVERY_PLAN_H_

#include <cstddef>
#include <memory>
#include <set>
#include <vector>

#include "absl/status/statusor.h"
#include "cluster/recovery/survivor.h"
#include "runtime/tasks/task.h"

namespace cluster {

using Survivors = std::vector<std::unique_ptr<Survivor>>;

struct RecoveryPlan {
  struct Piece {
    storage::KeyRange range;
    const SurvivingReplica* replica = nullptr;  // Null if no survivor has these keys.
    runtime::Timestamp through = runtime::Timestamp::Min();
    size_t voters_left = 0;  // Voters of the replica's shard that are among the survivors.
  };

  // The pieces are sorted and cover all keys.
  std::vector<Piece> pieces;
  // The same, but damaged rows come from the next best replica, or from none.
  std::vector<Piece> sources;
  // Prepared transactions whose outcome no survivor can tell. Their writes are left out.
  std::set<txn::TransactionId> in_doubt;
  // Committed transactions of which a lagging replica lacks its part.
  std::set<txn::TransactionId> partial;
  // The last timestamp before the earliest transaction in `partial`.
  runtime::Timestamp whole_through = runtime::Timestamp::Max();
  // The surviving logs all reach back to here. Older partial transactions may go unnoticed.
  runtime::Timestamp checked_from = runtime::Timestamp::Min();
};

// Also adds to the survivors the entries that only witnesses have, and the writes of prepared
// transactions that did commit. The plan points into the survivors.
runtime::Task<absl::StatusOr<RecoveryPlan>> PlanRecovery(const Survivors* survivors);

}  // namespace cluster

#endif  // CLUSTER_RECOVERY_RECOVERY_PLAN_H_
