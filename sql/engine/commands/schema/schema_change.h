// CREATE, ALTER, DROP, TRUNCATE and REFRESH. sql/engine/define computes the next catalog, and
// sql/engine/migration does the work on the rows. This unit connects them to the session's
// transaction.
#ifndef SQL_ENGINE_COMMANDS_SCHEMA_SCHEMA_CHANGE_H_
#define SQL_ENGINE_COMMANDS_SCHEMA_SCHEMA_CHANGE_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/commands/cursors/portals.h"
#include "sql/engine/frame/frame.h"

namespace sql {

// `portals` must outlive the transaction.
runtime::Task<absl::Status> RunSchemaChange(const Portals* portals, Frame* frame, ResultSink* sink);
runtime::Task<absl::StatusOr<StatementDescription>> DescribeSchemaChange(Frame* frame);

// Whether the statement is a lone CREATE TABLE that needs nothing of its session's node. It needs
// the catalog's leader five times, so it is forwarded to that (TX-FORWARD).
bool MayGoToCatalog(const Frame& frame);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_SCHEMA_SCHEMA_CHANGE_H_
