// Follow(): reads a publisher's stream, and applies whole transactions in their order.
//
// Exactly once: the position commits with the rows, and only a committed position is confirmed to
//              the publisher (SUB-ONCE).
// Bounds:      a transaction is received before it is applied, so a slow publisher holds no locks.
//              Beyond work_mem it waits in a temporary file.
#ifndef SQL_SUBSCRIPTIONS_APPLY_FOLLOWER_H_
#define SQL_SUBSCRIPTIONS_APPLY_FOLLOWER_H_

#include "absl/status/status.h"
#include "runtime/task.h"
#include "sql/subscriptions/apply/applier.h"

namespace sql::subscriptions {

// Returns only with an error. It keeps `current_as_of` as the stored progress has it.
runtime::Task<absl::Status> Follow(const Following* following, Applier* applier,
                                   runtime::Timestamp* current_as_of);

// Whether an error comes from a fault or from load, and so may end without the user's help.
bool IsPassing(const absl::Status& error);

}  // namespace sql::subscriptions

#endif  // SQL_SUBSCRIPTIONS_APPLY_FOLLOWER_H_
