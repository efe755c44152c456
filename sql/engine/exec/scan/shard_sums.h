// Lets the shards compute partial aggregates, page by page and several at a time.
//
// Partitions and the inputs of a UNION ALL are summed one after the other. If the shards cannot sum
// one of them, the gateway reads its rows and runs the steps above it.
#ifndef SQL_ENGINE_EXEC_SCAN_SHARD_SUMS_H_
#define SQL_ENGINE_EXEC_SCAN_SHARD_SUMS_H_

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/groups.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

// Adds all rows of `input`, which is the cursor of the plan's input, to `groups`. Returns false if
// the work cannot be pushed down. The caller then reads the cursor itself.
runtime::Task<absl::StatusOr<bool>> SumAtShards(const AggregatePlan* plan, Cursor* input,
                                                Groups* groups, ExecutionContext* context);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_SHARD_SUMS_H_
