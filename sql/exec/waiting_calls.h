// Evaluates expressions that call functions which may wait, such as nextval() and pg_sleep().
//
// Calls run from left to right, and only in the branches of CASE, COALESCE, AND and OR that are
// reached. The planner moves such expressions into the steps that use this file.
#ifndef SQL_EXEC_WAITING_CALLS_H_
#define SQL_EXEC_WAITING_CALLS_H_

#include <vector>

#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/exec/execute.h"
#include "sql/expression/expression.h"

namespace sql {

// `row` may be null. All arguments must outlive the call.
runtime::Task<absl::StatusOr<Datum>> EvaluateWaiting(const Expression* expression, const Row* row,
                                                     const ExecutionContext* context);
runtime::Task<absl::StatusOr<Row>> EvaluateAllWaiting(const std::vector<ExpressionPtr>* expressions,
                                                      const Row* row,
                                                      const ExecutionContext* context);

inline bool IsTrue(const Datum& condition) { return !condition.is_null() && condition.boolean(); }

}  // namespace sql

#endif  // SQL_EXEC_WAITING_CALLS_H_
