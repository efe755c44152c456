// Follow(): reads a publisher's stream, and applies whole transactions in their order. Those that
// have arrived together share a commit.
//
// Guarantees:  the position commits with the rows, and only a committed position is confirmed to
//              the publisher (SUB-ONCE).
// Bounds:      a transaction is received before it is applied, so a slow publisher holds no locks.
//              Beyond work_mem it waits in a temporary file.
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
