// QueryRun: one run of a planned SELECT, INSERT, UPDATE or DELETE.
//
// Place:       owned by the statement, or by a portal or cursor that is fetched in parts. The
//              transaction and the environment's objects must outlive it.
// Concurrency: the plan is self-contained, so a long Next() computes beside the session's loop.
// Bounds:      see MemoryBudget.
#ifndef SQL_FRAME_QUERY_RUN_H_
#define SQL_FRAME_QUERY_RUN_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/exec/execute.h"
#include "sql/frame/loop_access.h"
#include "sql/frame/shared/statement_cache.h"
#include "sql/frame/transaction/sql_transaction.h"

namespace sql {

// The session's resources for running queries. They must outlive each run.
struct QueryEnvironment {
  SystemViews* views = nullptr;
  const SessionFacts* facts = nullptr;
  MemoryLimits memory = {};
  const std::function<runtime::Duration()>* compute_time = nullptr;  // See DatabaseOptions.
};

class QueryRun {
 public:
  // The run keeps the snapshot of the transaction's last BeginQuery().
  QueryRun(PlannedPtr plan, SqlTransaction* transaction, const QueryEnvironment& environment,
           Row parameters);
  QueryRun(const QueryRun&) = delete;
  QueryRun& operator=(const QueryRun&) = delete;

  // Call before the first Next(). `source` supplies the rows of COPY FROM and is otherwise null.
  absl::Status Open(std::unique_ptr<Cursor> source = nullptr);
  // Enables row counts and timing for each step. Call before Open().
  void Measure();

  // Limits how far the plan reads and locks ahead. It has no effect after the first Next().
  void Expect(size_t rows) {
    if (!started_) cursor_->Expect(rows);
  }
  // Returns an empty batch at the end.
  runtime::Task<absl::StatusOr<Batch>> Next();

  const PlannedStatement& plan() const { return *plan_; }
  // Whether the statement returns a result set, even an empty one.
  bool has_columns() const { return HasColumns(*plan_); }
  static bool HasColumns(const PlannedStatement& plan) {
    return plan.kind == PlannedStatement::Kind::kSelect || !plan.plan->output.empty();
  }
  uint64_t rows_changed() const { return context_.rows_changed; }
  // Returns the command tag, such as "UPDATE 3". `rows_given` counts the rows sent to the client.
  std::string Tag(uint64_t rows_given) const;
  const std::vector<StepFigures>& figures() const { return figures_; }

 private:
  const PlannedPtr plan_;
  const std::function<runtime::Duration()>* const compute_time_;
  SqlTransaction& transaction_;
  const runtime::Timestamp snapshot_;
  LoopRows rows_;
  LoopViews views_;
  MemoryBudget memory_;
  ExecutionContext context_;
  std::vector<StepFigures> figures_;
  std::unique_ptr<Cursor> cursor_;
  bool started_ = false;
};

}  // namespace sql

#endif  // SQL_FRAME_QUERY_RUN_H_
