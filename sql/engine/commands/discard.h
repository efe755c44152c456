// DISCARD, with which connection pools reset a session.
#ifndef SQL_ENGINE_COMMANDS_DISCARD_H_
#define SQL_ENGINE_COMMANDS_DISCARD_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/commands/cursors/portals.h"
#include "sql/engine/commands/cursors/prepared_statements.h"
#include "sql/engine/frame/frame.h"

namespace sql {

runtime::Task<absl::Status> RunDiscard(PreparedStatements* statements, Portals* portals,
                                       Frame* frame, ResultSink* sink);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_DISCARD_H_
