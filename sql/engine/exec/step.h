// Steps: the cursors that run a plan, one class for each kind of node. Internal to sql/engine/exec.
//
// A step owns its inputs. It returns at most kBatchRows rows at a time. An empty batch marks the
// end, after which the step must not be called again. Buffered rows count against the statement's
// memory budget (memory_hold.h).
//
// A step that can be rewound may serve the runs of many sessions. So its constructor reads only the
// plan, and the fields of the context that come from the plan. What a run changes belongs in the
// step's RunState, which Rewind() assigns anew. Only buffers that are kept for speed
// (spill/kept_buffer.h) and parts with a Rewind() of their own stand apart. Rewind() also repeats
// the hints that the constructor has given to the inputs.
#ifndef SQL_ENGINE_EXEC_STEP_H_
#define SQL_ENGINE_EXEC_STEP_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/evaluator.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

using CursorPtr = std::unique_ptr<Cursor>;

// For EXPLAIN ANALYZE: charges the work during its life to a step, and restores the former one.
class MeasuredWork {
 public:
  MeasuredWork(ExecutionContext* context, size_t step);
  ~MeasuredWork();
  MeasuredWork(const MeasuredWork&) = delete;
  MeasuredWork& operator=(const MeasuredWork&) = delete;

 private:
  ExecutionContext& context_;
  StepFigures* const outer_;
  runtime::MonotonicTime begun_;
};

// Adds to a figure of the step that is at work, if the statement is measured.
inline void CountFigure(const ExecutionContext& context, uint64_t StepFigures::* figure,
                        uint64_t amount = 1) {
  if (context.running != nullptr) context.running->*figure += amount;
}

// Builds the cursor tree for `plan`. Both arguments must outlive the cursor.
CursorPtr OpenPlan(const Plan& plan, ExecutionContext* context);

CursorPtr OpenStep(const ValuesPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const ScanPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const SystemViewPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const FunctionScanPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const FilterPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const ProjectPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const SortPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const LimitPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const LockRowsPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const DistinctPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const AggregatePlan& node, ExecutionContext* context);
CursorPtr OpenStep(const WindowPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const AppendPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const SetOperationPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const HashJoinPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const MergeJoinPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const NestedLoopPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const LookupJoinPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const SubqueryPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const LateralJoinPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const RecursionPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const WorkingTablePlan& node, ExecutionContext* context);
CursorPtr OpenStep(const CommonTablePlan& node, ExecutionContext* context);
CursorPtr OpenStep(const WithPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const InsertPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const UpdatePlan& node, ExecutionContext* context);
CursorPtr OpenStep(const DeletePlan& node, ExecutionContext* context);
CursorPtr OpenStep(const MergePlan& node, ExecutionContext* context);

// For a step that has read an input to its end. Frees what the input holds, and destroys it unless
// it can serve another run.
inline void RewindOrClose(CursorPtr* input) {
  if (!(*input)->Rewind()) input->reset();
}

// Opens a UNION ALL that has an order.
CursorPtr OpenMergeAppend(const AppendPlan& node, ExecutionContext* context);
// Reads from the store even if the scan has a HashedScan.
CursorPtr OpenScan(const ScanPlan& node, ExecutionContext* context);
// These read from `input` instead of the node's own input, for COPY FROM.
CursorPtr OpenFilter(const FilterPlan& node, CursorPtr input, ExecutionContext* context);
CursorPtr OpenProject(const ProjectPlan& node, CursorPtr input, ExecutionContext* context);
CursorPtr OpenInsert(const InsertPlan& node, CursorPtr input, ExecutionContext* context);

// Projects the rows of `change` through a RETURNING list. Returns `change` if the list is empty.
CursorPtr OpenReturning(const std::vector<ExpressionPtr>* returning, CursorPtr change,
                        ExecutionContext* context);

// Returns the environment for evaluating expressions on `row`, which may be null.
inline Evaluation On(const ExecutionContext* context, const Row* row) {
  return {.row = row,
          .parameters = &context->parameters,
          .variables = &context->variables,
          .session = context->session,
          .subqueries = context->subqueries,
          .arrays = context->arrays};
}

// Sets the variables of a subquery from its outer row.
absl::Status SetVariables(const std::vector<SubqueryArgument>& arguments, const Row& row,
                          ExecutionContext* context);

// Sets the variables of ScanPlan::keys. Both arguments must outlive the call.
runtime::Task<absl::Status> ComputeKeys(const ScanPlan* scan, ExecutionContext* context);

// Evaluates a LIMIT that does not wait. Returns nullopt for no limit, and 2201W for a negative one.
absl::StatusOr<std::optional<uint64_t>> LimitOf(const ExpressionPtr& limit,
                                                const ExecutionContext* context);

// Removes the rows from `first` on and returns them.
Batch SplitBatch(Batch* rows, size_t first);

// Moves one batch out of `rows`, starting at `*next`, and advances `*next`.
Batch TakeBatch(std::vector<Row>* rows, size_t* next);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_STEP_H_
