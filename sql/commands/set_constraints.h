// SET CONSTRAINTS.
#ifndef SQL_COMMANDS_SET_CONSTRAINTS_H_
#define SQL_COMMANDS_SET_CONSTRAINTS_H_

#include "absl/status/status.h"
#include "runtime/task.h"
#include "sql/frame/frame.h"

namespace sql {

runtime::Task<absl::Status> RunSetConstraints(Frame* frame, ResultSink* sink);

}  // namespace sql

#endif  // SQL_COMMANDS_SET_CONSTRAINTS_H_
