// Execution: the cursors of one plan, with the state that they share. It serves one run after the
// other, so that a short statement need not build and destroy its cursors.
//
//   std::unique_ptr<Execution> execution = Execution::For(plan, /*reuses=*/true, limits);
//   execution->context().rows = ...;  // And the other fields that belong to the run.
//   RETURN_IF_ERROR(execution->Open());
//   ... co_await execution->cursor().Next() ...
//   Execution::Keep(std::move(execution));
//
// Guarantees:  between two runs it depends on the plan alone. It has no row, parameter or result of
//              a run, and uses none of its pointers. So any session and transaction may be the
//              next.
// Owner:       a run, and between runs the plan (sql/engine/plan/idle_executions.h). The plan must
//              outlive it. Runs that overlap each have their own.
// Concurrency: call For() and Keep() on the loop of the plan.
#ifndef SQL_ENGINE_EXEC_EXECUTION_H_
#define SQL_ENGINE_EXEC_EXECUTION_H_

#include <cstddef>
#include <memory>

#include "absl/status/status.h"
#include "runtime/base/recycled.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/open_partitions.h"
#include "sql/engine/exec/spill/memory_budget.h"
#include "sql/engine/plan/idle_executions.h"
#include "sql/engine/plan/planned_statement.h"

namespace sql {

class Execution final : public IdleExecutions::Entry, public runtime::Recycled {
 public:
  // If `reuses` is set, returns one that an earlier run of the plan has left, if there is any.
  static std::unique_ptr<Execution> For(const PlannedStatement* plan, bool reuses,
                                        const MemoryLimits& limits);
  // Ends a run whose calls have all returned without an error. It need not have taken all rows.
  // The execution goes to the plan if that has room and all steps can be rewound.
  static void Keep(std::unique_ptr<Execution> execution);

  // Only For() calls this.
  Execution(const PlannedStatement* plan, const MemoryLimits& limits);

  ExecutionContext& context() { return context_; }
  OpenPartitions& partitions() { return partitions_; }
  // Counts the memory of a new plan against the run's limit, until the run ends.
  absl::Status ChargePlan(size_t bytes) { return plan_memory_.Take(bytes); }

  // Builds the cursors unless it has them. See OpenCopyFrom() for `source`, which may be null.
  absl::Status Open(std::unique_ptr<Cursor> source = nullptr);
  bool is_open() const { return cursor_ != nullptr; }
  Cursor& cursor() const { return *cursor_; }

 private:
  bool Rewind();

  const PlannedStatement& plan_;
  MemoryBudget memory_;
  MemoryShare plan_memory_{&memory_};
  ExecutionContext context_;
  OpenPartitions partitions_{&context_};
  std::unique_ptr<Cursor> cursor_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_EXECUTION_H_
