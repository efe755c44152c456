// Rehearsal: a context in which part of a statement runs only to find out what it will read.
//
// Guarantee:   a rehearsal has no effect. It stops at whatever could have one: a read of the store,
//              a function that waits, or a step that changes what the statement shares.
#ifndef SQL_ENGINE_EXEC_REHEARSAL_H_
#define SQL_ENGINE_EXEC_REHEARSAL_H_

#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/read_ahead.h"
#include "sql/engine/exec/subquery.h"

namespace sql {

class Rehearsal {
 public:
  // Starts with the variables of `real`. Both arguments must outlive this object.
  Rehearsal(const ExecutionContext* real, ReadAhead::Request* request);
  ~Rehearsal();

  // The error with which a rehearsal stops. Any other error is one that the real run will meet.
  static absl::Status Stop() { return absl::CancelledError("a rehearsal cannot go on"); }
  static bool IsStop(const absl::Status& status) { return absl::IsCancelled(status); }
  static bool CanRun(const Plan& step);

  ExecutionContext* context() { return &context_; }
  ReadAhead::Request& request() const { return request_; }
  // Whether it has used a value that the real run will not get, such as that of random().
  bool diverged() const;

 private:
  class StandIn;

  ReadAhead::Request& request_;
  const std::unique_ptr<StandIn> stand_in_;
  ExecutionContext context_;
  SubqueryRunner subqueries_;
};

// Runs the subqueries that the expressions reach on `row`. See ProjectPlan for `appends`.
runtime::Task<absl::Status> RehearseExpressions(const std::vector<ExpressionPtr>* expressions,
                                                Row row, bool appends, ExecutionContext* context);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_REHEARSAL_H_
