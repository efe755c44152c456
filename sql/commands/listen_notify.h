// LISTEN, UNLISTEN and NOTIFY. They take effect when their transaction commits
// (sql/frame/transaction/channels.h).
#ifndef SQL_COMMANDS_LISTEN_NOTIFY_H_
#define SQL_COMMANDS_LISTEN_NOTIFY_H_

#include "absl/status/status.h"
#include "runtime/task.h"
#include "sql/frame/frame.h"

namespace sql {

runtime::Task<absl::Status> RunChannelCommand(Frame* frame, ResultSink* sink);

}  // namespace sql

#endif  // SQL_COMMANDS_LISTEN_NOTIFY_H_
