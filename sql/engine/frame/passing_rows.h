// Leaves events for the rows of published tables that a transaction inserts and then removes, so
// that change streams send them (CS-EVENT). Below level 3, it warns instead.
//
// Concurrency: the session's loop.
#ifndef SQL_ENGINE_FRAME_PASSING_ROWS_H_
#define SQL_ENGINE_FRAME_PASSING_ROWS_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/frame/frame.h"

namespace sql {

struct SchemaStep;  // Defined in sql/engine/migration/migration.h.

// Whether the transaction has inserted into the table, and a publication has the table, or has lost
// it while it had new rows.
bool MayHavePassingRows(const Frame& frame, const Table& table);
// Records the row at `key` if the transaction has written it. If MayHavePassingRows(), call it
// before the row is deleted.
absl::Status RecordIfWritten(const Frame& frame, const Table& table, const txn::Key& key);
// Whether a row that arrives at this key needs a mark even if no row has left the key. After a
// rewrite, only such marks tell the new rows from the old ones.
bool MarksAllArrivals(const Frame& frame, const txn::Key& key);

// Records the new rows of the tables that the step truncates or drops, and notes those of the
// tables that it rewrites. Call it before the step is applied.
runtime::Task<absl::Status> KeepNewRows(const Frame* frame, const SchemaStep* step);
// Describes the new rows of each table that has just left a publication. Warns of a change of a
// publication after which streams would misjudge passing rows. Call it after a step is applied to
// `before`, and before its work on rows.
runtime::Task<absl::Status> FollowPublications(const Frame* frame, const Catalog* before);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_PASSING_ROWS_H_
