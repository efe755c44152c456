// isochron.pending_commit_timestamp(). A call fails, unless the planner has found it to be the
// whole new value of a column, and has replaced it.
#ifndef SQL_ENGINE_EXPRESSION_FUNCTIONS_TIMES_COMMIT_TIMESTAMP_H_
#define SQL_ENGINE_EXPRESSION_FUNCTIONS_TIMES_COMMIT_TIMESTAMP_H_

#include "sql/engine/expression/expression.h"
#include "sql/engine/expression/registry.h"

namespace sql {

FunctionEntries CommitTimestampFunctions();

// If `value` is such a call, returns one that yields kPendingCommitTimestamp. Otherwise null.
ExpressionPtr AsPendingCommitTimestamp(const ExpressionPtr& value);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_FUNCTIONS_TIMES_COMMIT_TIMESTAMP_H_
