// SET CONSTRAINTS.
#ifndef SQL_ENGINE_COMMANDS_SET_CONSTRAINTS_H_
#define SQL_ENGINE_COMMANDS_SET_CONSTRAINTS_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"

namespace sql {

runtime::Task<absl::Status> RunSetConstraints(Frame* frame, ResultSink* sink);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_SET_CONSTRAINTS_H_
