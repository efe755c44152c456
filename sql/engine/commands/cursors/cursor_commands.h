// DECLARE, FETCH, MOVE and CLOSE.
#ifndef SQL_ENGINE_COMMANDS_CURSORS_CURSOR_COMMANDS_H_
#define SQL_ENGINE_COMMANDS_CURSORS_CURSOR_COMMANDS_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/commands/cursors/portals.h"
#include "sql/engine/frame/frame.h"

namespace sql {

runtime::Task<absl::Status> RunDeclare(Portals* portals, Frame* frame, ResultSink* sink);
runtime::Task<absl::StatusOr<StatementDescription>> DescribeDeclare(Frame* frame);

runtime::Task<absl::Status> RunFetch(Portals* portals, Frame* frame, ResultSink* sink);
runtime::Task<absl::StatusOr<StatementDescription>> DescribeFetch(Portals* portals, Frame* frame);

runtime::Task<absl::Status> RunClose(Portals* portals, Frame* frame, ResultSink* sink);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_CURSORS_CURSOR_COMMANDS_H_
