// PREPARE, EXECUTE and DEALLOCATE.
#ifndef SQL_ENGINE_COMMANDS_CURSORS_PREPARE_COMMANDS_H_
#define SQL_ENGINE_COMMANDS_CURSORS_PREPARE_COMMANDS_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/commands/cursors/prepared_statements.h"
#include "sql/engine/frame/frame.h"

namespace sql {

runtime::Task<absl::Status> RunPrepare(PreparedStatements* statements, Frame* frame,
                                       ResultSink* sink);

runtime::Task<absl::Status> RunExecute(PreparedStatements* statements, Frame* frame,
                                       ResultSink* sink);
runtime::Task<absl::StatusOr<StatementDescription>> DescribeExecute(PreparedStatements* statements,
                                                                    Frame* frame);
// Returns the statement that an EXECUTE within the frame's statement would run.
runtime::Task<absl::StatusOr<BoundStatement>> BindExecuted(PreparedStatements* statements,
                                                           Frame* frame,
                                                           const syntax::Execute* execute);

runtime::Task<absl::Status> RunDeallocate(PreparedStatements* statements, Frame* frame,
                                          ResultSink* sink);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_CURSORS_PREPARE_COMMANDS_H_
