// COPY FROM STDIN and COPY TO STDOUT. Both leave out a table's generated columns.
//
// COPY FROM first receives all rows, which spill to disk, and then inserts them as one statement.
// A slow client therefore holds no locks, and the statement can be retried after a conflict.
#ifndef SQL_ENGINE_COMMANDS_COPY_COPY_H_
#define SQL_ENGINE_COMMANDS_COPY_COPY_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"

namespace sql {

runtime::Task<absl::Status> RunCopyFrom(Frame* frame, ResultSink* sink);
runtime::Task<absl::Status> RunCopyTo(Frame* frame, ResultSink* sink);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_COPY_COPY_H_
