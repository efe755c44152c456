// AwaitPassed: lets a statement wait for a timestamp before it gives that to its client. All later
// commits then lie above the timestamp, whichever leader's clock they get theirs from.
#ifndef SQL_ENGINE_FRAME_AWAIT_PASSED_H_
#define SQL_ENGINE_FRAME_AWAIT_PASSED_H_

#include "absl/status/status.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"

namespace sql {

// Returns when `time` has certainly passed. Fails if the node loses its time for too long.
runtime::Task<absl::Status> AwaitPassed(Frame* frame, runtime::Timestamp time);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_AWAIT_PASSED_H_
