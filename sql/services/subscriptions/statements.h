// CREATE, ALTER and DROP SUBSCRIPTION: their work at the publisher, their rows and their job.
//
// The definition, the tables and the job change in one transaction. The publisher's slot cannot, so
// a statement that makes or drops it runs outside transaction blocks.
#ifndef SQL_SERVICES_SUBSCRIPTIONS_STATEMENTS_H_
#define SQL_SERVICES_SUBSCRIPTIONS_STATEMENTS_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/transaction/block_log.h"

namespace sql::subscriptions {

// `change_catalog` runs the frame's statement as a schema change.
runtime::Task<absl::Status> RunSubscriptionStatement(BlockStep::Work change_catalog, Frame* frame,
                                                     ResultSink* sink);

}  // namespace sql::subscriptions

#endif  // SQL_SERVICES_SUBSCRIPTIONS_STATEMENTS_H_
