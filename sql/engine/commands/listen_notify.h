// LISTEN, UNLISTEN and NOTIFY. They take effect when their transaction commits
// (sql/engine/frame/transaction/channels.h).
#ifndef SQL_ENGINE_COMMANDS_LISTEN_NOTIFY_H_
#define SQL_ENGINE_COMMANDS_LISTEN_NOTIFY_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"

namespace sql {

runtime::Task<absl::Status> RunChannelCommand(Frame* frame, ResultSink* sink);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_LISTEN_NOTIFY_H_
