// Execution: runs a plan. Steps are cursors that are asked for batches of rows.
//
//   CO_ASSIGN_OR_RETURN(std::unique_ptr<Cursor> cursor, Open(planned, &context));
//   for (;;) {
//     CO_ASSIGN_OR_RETURN(Batch batch, co_await cursor->Next());
//     if (batch.empty()) break;
//     ...
//   }
//
// INSERT, UPDATE and DELETE are done when their cursor has given its end, also without RETURNING.
// A cursor that is destroyed before its end just stops. One call at a time, on the loop of the rows.
#ifndef SQL_EXEC_EXECUTE_H_
#define SQL_EXEC_EXECUTE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/exec/row_access.h"
#include "sql/expression/evaluate.h"
#include "sql/plan/planner.h"
#include "sql/types/datum.h"

namespace sql {

// At most kBatchRows and about kBatchBytes (batch_meter.h); only an empty one is the end.
using Batch = std::vector<Row>;
inline constexpr size_t kBatchRows = 1024;
inline constexpr size_t kBatchBytes = 2 << 20;

class Cursor {
 public:
  virtual ~Cursor() = default;
  virtual runtime::Task<absl::StatusOr<Batch>> Next() = 0;
  // Before the first Next(): probably no more than so many rows will be asked for, so that no more are
  // read ahead. More may be asked for all the same.
  virtual void Expect(size_t /*rows*/) {}
};

// The rows of the system's views, which whoever runs the session knows. Outlives the statement.
class SystemViews {
 public:
  virtual ~SystemViews() = default;
  // A value for each column of `view`.
  virtual runtime::Task<absl::StatusOr<std::vector<Row>>> Read(const Table* view,
                                                               const SessionFacts* session) = 0;
  // A function of schema isochron, which may ask other nodes: what FunctionScanPlan names so. One row for
  // most. 42883: there is no such function.
  virtual runtime::Task<absl::StatusOr<std::vector<Row>>> Call(std::string function, Row arguments,
                                                               const SessionFacts* session) = 0;
};

// What a statement may keep in memory (sorts, hash tables).
class MemoryBudget {
 public:
  explicit MemoryBudget(size_t bytes_max) : bytes_max_(bytes_max) {}
  // 53200, with a hint: it would be too much. Nothing is taken then.
  absl::Status Take(size_t bytes);
  void Give(size_t bytes) { taken_ -= bytes; }
  size_t taken() const { return taken_; }

 private:
  const size_t bytes_max_;
  size_t taken_ = 0;
};

// What a step did, for EXPLAIN ANALYZE.
struct StepFigures {
  uint64_t rows = 0;
  runtime::Duration time{};  // With the steps below it.
};

// All that a running statement shares. Outlives its cursors.
struct ExecutionContext {
  RowAccess* rows = nullptr;
  SystemViews* views = nullptr;
  const SessionFacts* session = nullptr;
  Row parameters = {};
  Row variables = {};                // Open() makes room.
  const Catalog* catalog = nullptr;  // Open() sets it: the plan's.
  // What recursions have found last. Open() makes room.
  std::vector<const std::vector<Row>*> working_tables = {};
  MemoryBudget* memory = nullptr;
  // Rows that were inserted, updated or deleted so far.
  uint64_t rows_changed = 0;
  // By Plan::step, for which Open() makes room; null unless somebody wants to know.
  std::vector<StepFigures>* figures = nullptr;
  // Where changes go. Open() sets it to `rows`, or to DeferredWrites above them.
  RowAccess* writes = nullptr;
};

// `statement` and `context` outlive the cursor.
absl::StatusOr<std::unique_ptr<Cursor>> Open(const PlannedStatement& statement,
                                             ExecutionContext* context);
// An INSERT whose rows come from `source` and not from its plan (PlanCopyFrom()).
absl::StatusOr<std::unique_ptr<Cursor>> OpenCopyFrom(const PlannedStatement& statement,
                                                     std::unique_ptr<Cursor> source,
                                                     ExecutionContext* context);

}  // namespace sql

#endif  // SQL_EXEC_EXECUTE_H_
