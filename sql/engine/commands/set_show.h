// SET, RESET and SHOW.
#ifndef SQL_ENGINE_COMMANDS_SET_SHOW_H_
#define SQL_ENGINE_COMMANDS_SET_SHOW_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"

namespace sql {

runtime::Task<absl::Status> RunSet(Frame* frame, ResultSink* sink);

runtime::Task<absl::Status> RunShow(Frame* frame, ResultSink* sink);
runtime::Task<absl::StatusOr<StatementDescription>> DescribeShow(Frame* frame);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_SET_SHOW_H_
