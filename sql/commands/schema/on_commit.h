// The ON COMMIT clauses of a session's temporary tables.
#ifndef SQL_COMMANDS_SCHEMA_ON_COMMIT_H_
#define SQL_COMMANDS_SCHEMA_ON_COMMIT_H_

#include "absl/status/status.h"
#include "runtime/task.h"
#include "sql/frame/frame.h"

namespace sql {

// Drops or empties the tables in the frame's transaction, which is about to commit.
runtime::Task<absl::Status> RunOnCommitClauses(Frame* frame);

}  // namespace sql

#endif  // SQL_COMMANDS_SCHEMA_ON_COMMIT_H_
