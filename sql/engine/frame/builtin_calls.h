// Runs the body of a function that waits, or of a system view, as its record asks.
#ifndef SQL_ENGINE_FRAME_BUILTIN_CALLS_H_
#define SQL_ENGINE_FRAME_BUILTIN_CALLS_H_

#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/plan/system_view.h"

namespace sql {

// These are called on the session's loop. The first does what the function's traits ask for.
runtime::Task<absl::StatusOr<Datum>> CallInFrame(Frame* frame, const Function* function,
                                                 Row arguments);
runtime::Task<absl::StatusOr<std::vector<Row>>> ReadViewInFrame(Frame* frame,
                                                                const ViewRequest* request);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_BUILTIN_CALLS_H_
