// The ON COMMIT clauses of a session's temporary tables.
#ifndef SQL_ENGINE_COMMANDS_SCHEMA_ON_COMMIT_H_
#define SQL_ENGINE_COMMANDS_SCHEMA_ON_COMMIT_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"

namespace sql {

// Drops or empties the tables in the frame's transaction, which is about to commit.
runtime::Task<absl::Status> RunOnCommitClauses(Frame* frame);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_SCHEMA_ON_COMMIT_H_
