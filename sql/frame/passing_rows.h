// Leaves events for the rows of published tables that a transaction inserts and then removes, so
// that change streams send them (CS-EVENT). Below level 3, it warns instead.
//
// Concurrency: the session's loop.
#ifndef SQL_FRAME_PASSING_ROWS_H_
#define SQL_FRAME_PASSING_ROWS_H_

#include "absl/status/status.h"
#include "runtime/task.h"
#include "sql/catalog/table.h"
#include "sql/frame/frame.h"

namespace sql {

// Whether the frame's transaction has inserted into the table, and a publication has the table.
bool MayHavePassingRows(const Frame& frame, const Table& table);
// Records the row at `key` if the transaction has written it. If MayHavePassingRows(), call it
// before the row is deleted.
absl::Status RecordIfWritten(const Frame& frame, const Table& table, const txn::Key& key);
// Records all rows of a table that the transaction has written. Call it before TRUNCATE.
runtime::Task<absl::Status> RecordWrittenRows(const Frame* frame, TableId id);

}  // namespace sql

#endif  // SQL_FRAME_PASSING_ROWS_H_
