// CALL.
#ifndef SQL_ENGINE_COMMANDS_ROUTINES_CALL_H_
#define SQL_ENGINE_COMMANDS_ROUTINES_CALL_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/commands/interpreter/interpreter.h"
#include "sql/engine/frame/frame.h"

namespace sql {

runtime::Task<absl::Status> RunCall(plpgsql::Interpreter* interpreter, Frame* frame,
                                    ResultSink* sink);
runtime::Task<absl::StatusOr<StatementDescription>> DescribeCall(Frame* frame);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_ROUTINES_CALL_H_
