// VACUUM, ANALYZE, CLUSTER, CHECKPOINT and REINDEX SYSTEM. The store compacts itself and the
// catalog has no stored indexes, so only ANALYZE has work to do after the names are checked.
#ifndef SQL_ENGINE_COMMANDS_SCHEMA_MAINTENANCE_H_
#define SQL_ENGINE_COMMANDS_SCHEMA_MAINTENANCE_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"

namespace sql {

runtime::Task<absl::Status> RunMaintenance(Frame* frame, ResultSink* sink);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_SCHEMA_MAINTENANCE_H_
