// DISCARD, with which connection pools reset a session.
#ifndef SQL_COMMANDS_DISCARD_H_
#define SQL_COMMANDS_DISCARD_H_

#include "absl/status/status.h"
#include "runtime/task.h"
#include "sql/commands/cursors/portals.h"
#include "sql/commands/cursors/prepared_statements.h"
#include "sql/frame/frame.h"

namespace sql {

runtime::Task<absl::Status> RunDiscard(PreparedStatements* statements, Portals* portals,
                                       Frame* frame, ResultSink* sink);

}  // namespace sql

#endif  // SQL_COMMANDS_DISCARD_H_
