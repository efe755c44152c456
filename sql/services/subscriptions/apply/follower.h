// Follow(): reads a publisher's stream, and commits whole transactions in their order. Those that
// have arrived together form a batch, and share a commit.
//
// The full batches of a backlog are applied side by side, each on a session loop. A batch first
// makes the changes that no earlier open batch conflicts with. When those have committed, it has
// the *turn*: it makes the other changes, and commits. If that fails, it runs again alone.
//
// Guarantees:  the position commits with the rows, and only a committed position is confirmed to
//              the publisher (SUB-ONCE). Batches commit in their order (SUB-ORDER).
// Bounds:      four batches are open at most. A transaction is received before it is applied, so a
//              slow publisher holds no locks.
// Place:       the loop of the job.
#ifndef SQL_SERVICES_SUBSCRIPTIONS_APPLY_FOLLOWER_H_
#define SQL_SERVICES_SUBSCRIPTIONS_APPLY_FOLLOWER_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/services/subscriptions/apply/applier.h"
#include "sql/services/subscriptions/subscription_rows.h"

namespace sql::subscriptions {

// The applier must be prepared. `progress` must be the stored one, and follows each commit.
// It returns only with an error, and sets `conflict` if a transaction has caused that.
runtime::Task<absl::Status> Follow(const Following* following, Applier* applier, Progress* progress,
                                   Lsn* conflict);

}  // namespace sql::subscriptions

#endif  // SQL_SERVICES_SUBSCRIPTIONS_APPLY_FOLLOWER_H_
