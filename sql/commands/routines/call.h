// CALL.
#ifndef SQL_COMMANDS_ROUTINES_CALL_H_
#define SQL_COMMANDS_ROUTINES_CALL_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/commands/interpreter/interpreter.h"
#include "sql/frame/frame.h"

namespace sql {

runtime::Task<absl::Status> RunCall(plpgsql::Interpreter* interpreter, Frame* frame,
                                    ResultSink* sink);
runtime::Task<absl::StatusOr<StatementDescription>> DescribeCall(Frame* frame);

}  // namespace sql

#endif  // SQL_COMMANDS_ROUTINES_CALL_H_
