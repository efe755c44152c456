// How a large transaction sends its writes to the shards ahead of its commit (TX-STAGE).
//
// The arguments must outlive the tasks.
#ifndef TXN_GATEWAY_READ_WRITE_STAGING_H_
#define TXN_GATEWAY_READ_WRITE_STAGING_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/read_write/attempt_state.h"
#include "txn/gateway/read_write/locker.h"
#include "txn/service.pb.h"

namespace txn {

// Sends all writes in parts, and locks their ranges. Errors are refusals.
runtime::Task<absl::Status> StageWrites(AttemptState* state, Locker* locker);
// Describes a group's parts for its prepare.
isochron::txn::StagedWrites StagedIn(AttemptState* state, storage::GroupId group);
// Waits until the committed rows are readable, for as long as the leaders answer.
runtime::Task<void> AwaitInstalls(AttemptState* state);

}  // namespace txn

#endif  // TXN_GATEWAY_READ_WRITE_STAGING_H_
