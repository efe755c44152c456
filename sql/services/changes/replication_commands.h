// The commands that a connection with replication=database takes besides SQL.
#ifndef SQL_SERVICES_CHANGES_REPLICATION_COMMANDS_H_
#define SQL_SERVICES_CHANGES_REPLICATION_COMMANDS_H_

#include <string>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"

namespace sql::changes {

bool IsReplicationCommand(const std::string& text);
// `frame` is the session's base frame. Requires IsReplicationCommand().
runtime::Task<absl::Status> RunReplicationCommand(Frame* frame, std::string text, ResultSink* sink);

}  // namespace sql::changes

#endif  // SQL_SERVICES_CHANGES_REPLICATION_COMMANDS_H_
