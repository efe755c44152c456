// Finds the row of WHERE CURRENT OF. A cursor knows the key that the row had when the cursor was
// opened. The row may since have been moved or deleted, and another may have its key. The marks of
// moved_rows.h tell: those of the transaction itself, and at READ COMMITTED those of others too.
//
// Concurrency: the session's loop.
#ifndef SQL_ENGINE_FRAME_CURSOR_ROW_H_
#define SQL_ENGINE_FRAME_CURSOR_ROW_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/results/result_sink.h"
#include "sql/engine/frame/transaction/block_log.h"

namespace sql {

// Runs the work of the frame's step with the present keys of its statement's cursor row, if it has
// one. The key of a row that is gone is null.
runtime::Task<absl::Status> WorkOnCursorRow(Frame* frame, BlockStep::Work work, ResultSink* sink);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_CURSOR_ROW_H_
