// CREATE ROLE, ALTER ROLE and DROP ROLE, and what other commands do to roles.
#ifndef SQL_COMMANDS_SCHEMA_ROLES_H_
#define SQL_COMMANDS_SCHEMA_ROLES_H_

#include <string>

#include "absl/status/status.h"
#include "runtime/task.h"
#include "sql/frame/frame.h"

namespace sql {

runtime::Task<absl::Status> RunChangeRole(Frame* frame, ResultSink* sink);
runtime::Task<absl::Status> RunDropRole(Frame* frame, ResultSink* sink);

// These two work in the frame's transaction.
// Fails with 42704 unless the role exists, and keeps it from being dropped.
runtime::Task<absl::Status> RequireRole(Frame* frame, std::string name);
// Does the part of the frame's schema change that concerns roles: RENAME, and stored defaults.
runtime::Task<absl::Status> UpdateRoles(Frame* frame);

}  // namespace sql

#endif  // SQL_COMMANDS_SCHEMA_ROLES_H_
