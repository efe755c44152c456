// EXPLAIN and EXPLAIN ANALYZE.
#ifndef SQL_ENGINE_COMMANDS_EXPLAIN_H_
#define SQL_ENGINE_COMMANDS_EXPLAIN_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/commands/cursors/prepared_statements.h"
#include "sql/engine/frame/frame.h"

namespace sql {

runtime::Task<absl::Status> RunExplain(PreparedStatements* statements, Frame* frame,
                                       ResultSink* sink);
runtime::Task<absl::StatusOr<StatementDescription>> DescribeExplain(Frame* frame);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_EXPLAIN_H_
