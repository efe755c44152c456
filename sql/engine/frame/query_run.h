// QueryRun: one run of a planned SELECT, INSERT, UPDATE or DELETE.
//
// Place:       owned by the statement, or by a portal or cursor that is fetched in parts. The
//              transaction must outlive it.
// Concurrency: the plan is self-contained, so a long Next() computes beside the session's loop.
// Cursors:     a run that ends without an error leaves them to the plan (exec/execution.h).
// Bounds:      see MemoryBudget.
#ifndef SQL_ENGINE_FRAME_QUERY_RUN_H_
#define SQL_ENGINE_FRAME_QUERY_RUN_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/recycled.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/execution.h"
#include "sql/engine/exec/open_partitions.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/loop_access.h"
#include "sql/engine/frame/loop_links.h"
#include "sql/engine/frame/shared/statement_cache.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/plan/estimates/table_sizes.h"

namespace sql {

struct QueryOptions {
  // If set, it makes the plan in place of the statement. It is called with the run's frame and the
  // estimates, and again if those have changed.
  std::function<absl::StatusOr<PlannedStatement>(const Frame&, TableSizes*)> planner = nullptr;
  std::unique_ptr<Cursor> source = nullptr;  // The rows of COPY FROM.
  bool measure = false;                      // Count the rows and the time of each step.
};

// CheckRights() for the frame's user. QueryRun::Open() calls it once for each stamp (validity.h).
absl::Status CheckRightsOf(const PlannedStatement& plan, const Frame& frame);

// Makes the errors of the deferred checks show no values, if the frame's user or the session's
// current user may not read one of their tables. The commit may come under another role.
void HideValuesOfPendingChecks(const Frame& frame);

class QueryRun : public runtime::Recycled {
 public:
  // Plans `query` in a frame of its own, in the transaction that `caller` must have. With a
  // planner, `query` only supplies the parameters, and may be null.
  static runtime::Task<absl::StatusOr<std::unique_ptr<QueryRun>>> Open(Frame* caller,
                                                                       const BoundStatement* query,
                                                                       QueryOptions options = {});
  // Only Open() calls this.
  QueryRun(Frame* caller, const BoundStatement* query);
  ~QueryRun();
  QueryRun(const QueryRun&) = delete;
  QueryRun& operator=(const QueryRun&) = delete;

  // A run that outlives its caller, as a cursor's does, needs a new one before it goes on.
  // Unless `point` is null, the run sees no write after it from now on.
  void Resume(Frame* caller, const txn::ReadPoint& point);
  // Limits how far the plan reads and locks ahead. It has no effect after the first Next().
  void Expect(size_t rows) {
    if (!started_) cursor().Hint({.rows = rows});
  }
  // For a caller that may not take all rows (CursorHints). Call it before the first Next().
  bool Alternate() { return cursor().Hint({.alternate = true}); }
  // For a plan from PlanBatch(). Call it before the first Next().
  void KeepTo(BatchRange batch) { context().batch = std::move(batch); }
  // Returns an empty batch at the end.
  runtime::Task<absl::StatusOr<Batch>> Next();
  // See Cursor::ended().
  bool ended() const { return cursor().ended(); }
  ResultColumns columns() const { return {plan_, &plan_->plan->output}; }

  const PlannedStatement& plan() const { return *plan_; }
  const OpenPartitions& partitions() const { return execution_->partitions(); }
  // Whether the statement returns a result set, even an empty one.
  bool has_columns() const { return HasColumns(*plan_); }
  static bool HasColumns(const PlannedStatement& plan) {
    return plan.kind == PlannedStatement::Kind::kSelect || !plan.plan->output.empty();
  }
  uint64_t rows_changed() const { return context().rows_changed; }
  // Returns the command tag, such as "UPDATE 3". `rows_given` counts the rows sent to the client.
  std::string Tag(uint64_t rows_given) const;
  const std::vector<StepFigures>& figures() const { return figures_; }

 private:
  ExecutionContext& context() const { return execution_->context(); }
  Cursor& cursor() const { return execution_->cursor(); }

  absl::Status MakePlan(const QueryOptions& options);
  // The part of MakePlan() that a stamp saves (validity.h).
  absl::Status PlanAndCheck(const QueryOptions& options);
  // Gets an execution of the plan, and gives it what belongs to this run.
  absl::Status BeginExecution(const QueryOptions& options);
  absl::Status CheckRightsOnce();
  void AnnounceTables(const QueryOptions& options);
  void Measure();
  void NoteChanges();
  // Returns an error of the plan as the client may see it.
  absl::Status Reported(const absl::Status& error) const;

  Frame frame_;
  SqlTransaction& transaction_;
  const std::shared_ptr<const WrittenText> written_;  // See BoundStatement.
  PlannedPtr plan_;
  Row literals_;           // For a template, the parameters that its plan takes from the text.
  size_t plan_bytes_ = 0;  // The memory of the plans that this run has made.
  LoopLinks links_{&frame_, &transaction_, &frame_.read_point_};
  LoopRows rows_{&frame_, &transaction_, &links_, &frame_.read_point_};
  LoopRows newest_rows_{&frame_, &transaction_, &links_, /*read_point=*/nullptr};
  std::weak_ptr<const TransitionTables> transition_tables_;
  std::vector<StepFigures> figures_;
  std::unique_ptr<Execution> execution_;
  // The execution is an ordinary one, and no call of it has failed or is under way.
  bool may_keep_ = false;
  uint64_t stamp_ = 0;
  bool is_checked_ = false;  // The plan had passed all checks under `stamp_` before this run.
  bool started_ = false;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_QUERY_RUN_H_
