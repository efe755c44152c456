// REINDEX. It runs one schema change for each table. Outside a block, each has its own transaction,
// so that the writers of one table do not wait for the build of the next.
#ifndef SQL_ENGINE_COMMANDS_SCHEMA_REINDEX_H_
#define SQL_ENGINE_COMMANDS_SCHEMA_REINDEX_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"

namespace sql {

// The statement is a syntax::Maintenance with one target.
runtime::Task<absl::Status> RunReindex(Frame* frame, ResultSink* sink);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_SCHEMA_REINDEX_H_
