// Measures the recall of a vector index again, once its leaves have changed (recall.h).
//
// It reads all entries twice in one snapshot. Meanwhile it holds a lock that only another such
// measuring asks for, so that one loop of the cluster does the work.
#ifndef SQL_ENGINE_SESSION_VECTOR_MEASURING_H_
#define SQL_ENGINE_SESSION_VECTOR_MEASURING_H_

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"

namespace sql {

class LoopShared;
class SqlTransaction;
class VectorIndex;

// Returns whether it has committed a new measure.
runtime::Task<absl::StatusOr<bool>> MeasureRecallIfDue(LoopShared* loop, const VectorIndex* index,
                                                       SqlTransaction* transaction,
                                                       runtime::Duration lock_wait_max);

}  // namespace sql

#endif  // SQL_ENGINE_SESSION_VECTOR_MEASURING_H_
