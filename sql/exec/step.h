// Steps: the cursors that plans are made of, one class for each kind of node. Inside sql/exec only.
//
// A step owns the steps below it. It gives at most kBatchRows rows at a time, and an empty batch only at its
// end; after that it is not asked again. What it keeps is taken from the statement's memory (memory_hold.h).
#ifndef SQL_EXEC_STEP_H_
#define SQL_EXEC_STEP_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/exec/execute.h"
#include "sql/expression/evaluate.h"
#include "sql/plan/plan.h"

namespace sql {

using CursorPtr = std::unique_ptr<Cursor>;

// The step of `plan` with all below it. Both arguments outlive it.
CursorPtr OpenPlan(const Plan& plan, ExecutionContext* context);

CursorPtr OpenStep(const ValuesPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const ScanPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const SystemViewPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const FunctionScanPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const FilterPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const ProjectPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const SortPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const LimitPlan& node, ExecutionContext* context);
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
CursorPtr OpenStep(const InsertPlan& node, ExecutionContext* context);
CursorPtr OpenStep(const UpdatePlan& node, ExecutionContext* context);
CursorPtr OpenStep(const DeletePlan& node, ExecutionContext* context);

// With an input of the caller's in place of the node's (COPY FROM).
CursorPtr OpenFilter(const FilterPlan& node, CursorPtr input, ExecutionContext* context);
CursorPtr OpenProject(const ProjectPlan& node, CursorPtr input, ExecutionContext* context);
CursorPtr OpenInsert(const InsertPlan& node, CursorPtr input, ExecutionContext* context);

// A RETURNING list on the rows that `change` gives; `change` itself if the list is empty.
CursorPtr OpenReturning(const std::vector<ExpressionPtr>* returning, CursorPtr change,
                        ExecutionContext* context);

// Where expressions of the statement find their values; `row` may be null.
inline Evaluation On(const ExecutionContext* context, const Row* row) {
  return {.row = row,
          .parameters = &context->parameters,
          .variables = &context->variables,
          .session = context->session};
}

// The number of LIMIT; none: all rows. 2201W: it is negative.
absl::StatusOr<std::optional<uint64_t>> LimitOf(const ExpressionPtr& limit,
                                                const ExecutionContext* context);

// Drops the rows for which `condition` does not hold.
absl::Status KeepWhere(const Expression& condition, const ExecutionContext* context, Batch* rows);

// Removes the rows from `first` on and returns them.
Batch SplitBatch(Batch* rows, size_t first);

// The rows from `*next` on as a batch, moved out of `rows`; `*next` goes on.
Batch TakeBatch(std::vector<Row>* rows, size_t* next);

}  // namespace sql

#endif  // SQL_EXEC_STEP_H_
