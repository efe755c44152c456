// The executor runs a plan. Each step is a cursor that pulls batches of rows from its inputs.
//
//   CO_ASSIGN_OR_RETURN(std::unique_ptr<Cursor> cursor, Open(planned, &context));
//   for (;;) {
//     CO_ASSIGN_OR_RETURN(Batch batch, co_await cursor->Next());
//     if (batch.empty()) break;
//     ...
//   }
//
// A statement that changes rows makes all its changes and checks in the first call. A cursor may be
// destroyed early, or be rewound for another run (execution.h). Make one call at a time, on the
// loop that owns the RowAccess.
#ifndef SQL_ENGINE_EXEC_EXECUTE_H_
#define SQL_ENGINE_EXEC_EXECUTE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/recycled.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/row_access.h"
#include "sql/engine/exec/spill/batch_meter.h"
#include "sql/engine/exec/spill/memory_budget.h"
#include "sql/engine/exec/transaction_links.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/evaluator.h"
#include "sql/engine/plan/planned_statement.h"
#include "sql/engine/types/datum.h"

namespace sql {

struct ColumnBatch;  // Defined in column_batch.h.
class ConstraintQueue;
class KeptRows;
class OpenPartitions;
class ReadAhead;
class Rehearsal;
class RowStore;
struct TransitionTables;  // Defined in trigger_call.h.
struct JoinFilter;        // Defined in scan_hints.h.
struct TopRows;
struct ShardWork;  // Defined in shard_work.h.

// What a caller tells a cursor about its use of the rows. The cursor keeps none of the pointers.
struct CursorHints {
  bool sets_pace() const { return rows.has_value() || alternate; }
  // Returns only the hints that set the pace.
  CursorHints Pace() const { return {.rows = rows, .alternate = alternate}; }
  bool empty() const {
    return !sets_pace() && !any_order && !may_pause && matches == nullptr && top == nullptr &&
           omitted == nullptr;
  }

  // How many rows the caller will need, to limit read-ahead. It may still fetch more.
  std::optional<size_t> rows = {};
  // The caller has effects for each row, or may stop early. A cursor with effects then returns one
  // row at a time, and makes no call for the next row until it is asked for that.
  bool alternate = false;
  bool any_order = false;  // The cursor may return its rows in any order.
  // A vector search may return the empty batch before it takes locks that other partitions can make
  // needless. Unless it has ended(), the caller calls Next() again after it has read those.
  bool may_pause = false;
  // These name the only rows that the caller will use, so that a scan can drop the others at the
  // shards. The cursor may still return them.
  const JoinFilter* matches = nullptr;
  const TopRows* top = nullptr;
  // A scan of whole rows may leave these columns of its table null (write/untouched_columns.h).
  // With `appends_stored`, each such row ends with its stored value. Rewind() keeps these two.
  const std::vector<size_t>* omitted = nullptr;
  bool appends_stored = false;
};

class Cursor : public runtime::Recycled {
 public:
  virtual ~Cursor() = default;
  virtual runtime::Task<absl::StatusOr<Batch>> Next() = 0;
  // If this is true, Next() would only return the empty batch, and the caller may leave it out.
  virtual bool ended() const { return false; }
  // Call it before the first Next(). Returns whether the cursor follows `hints.alternate`. A caller
  // that learns more, such as the keys of its hash table, calls it again, and the hints add up.
  bool Hint(const CursorHints& hints) {
    return !hints.empty() && TakeHints(hints) && hints.alternate;
  }
  // Drops all that the run has read or computed, and its hints. The cursor is then as it was
  // opened, and serves another run with the same context. If this returns false, the cursor can
  // only be destroyed. No Next() may be under way.
  [[nodiscard]] virtual bool Rewind() { return false; }
  // Describes the cursor's rows as work for the shards, or returns false if it cannot. Joins build
  // their tables for that. Call it before the first Next(), which may follow with either result.
  virtual runtime::Task<absl::StatusOr<bool>> Delegate(ShardWork* /*work*/) { co_return false; }
  // Like Next(), but returns the rows by column, and selects none at the end. No column is absent.
  // The caller may mix both calls. This version converts the result of Next().
  virtual runtime::Task<absl::StatusOr<ColumnBatch>> NextColumns();
  // Whether the next rows are held by column, so that it is Next() which converts. A step that
  // takes both forms asks before each batch. The answer is false in a short statement.
  virtual bool by_column() const { return false; }

 private:
  // Implements Hint(). A step passes on only those hints that hold for its input too. The result
  // counts only with `hints.alternate`.
  virtual bool TakeHints(const CursorHints& /*hints*/) { return false; }
};

// One step's statistics for EXPLAIN ANALYZE.
struct StepFigures {
  uint64_t rows = 0;
  runtime::Duration time{};  // Includes the time of the step's inputs.
  uint64_t loops = 0;
  // The rest leaves out the step's inputs.
  uint64_t read = 0;     // Rows and index entries, at the shards too.
  uint64_t removed = 0;  // Rows that failed the step's condition.
  uint64_t round_trips = 0;
  std::set<uint64_t> shards = {};
  uint64_t skipped_blocks = 0;  // Their rows count neither as read nor as removed.
};

// The only rows that one run of a plan from PlanBatch() may change.
struct BatchRange {
  TableId target;      // The table that the plan changes.
  TableId stored;      // The same table, or the partition that stores the rows.
  txn::KeyRange keys;  // Within its primary index.
};

// The state shared by all cursors of a running statement. It must outlive them.
struct ExecutionContext {
  RowAccess* rows = nullptr;
  const SessionFacts* session = nullptr;
  Row parameters = {};
  Row variables = {};                // Sized by Open().
  const Catalog* catalog = nullptr;  // Open() sets it to the plan's catalog.
  // The rows from the previous iteration of each recursive query. Sized by Open().
  std::vector<const RowStore*> working_tables = {};
  const TransitionTables* transition_tables = nullptr;  // Set if the plan reads one.
  MemoryBudget* memory = nullptr;
  // Rows that were inserted, updated or deleted so far.
  uint64_t rows_changed = 0;
  // Statistics indexed by Plan::step and sized by Open(). If null, nothing is measured.
  std::vector<StepFigures>* figures = nullptr;
  StepFigures* running = nullptr;  // Those of the step that is at work.
  // For writes and their checks. Its reads see all writes, whereas those of `rows` may be at a read
  // point. If it is null, Open() sets it to `rows`.
  RowAccess* writes = nullptr;
  TransactionLinks links = {};
  bool has_several_writers = false;  // One part of the statement may change what another wrote.
  bool scans_by_column = false;      // Set it if the cluster allows feature::kColumnScans.
  bool bounds_entries = false;       // Likewise for feature::kEntryBounds.
  std::optional<BatchRange> batch = {};
  // These belong to the cursor that Open() returns.
  ConstraintQueue* constraints = nullptr;  // Null until the statement begins its changes.
  KeptRows* kept = nullptr;
  Subqueries* subqueries = nullptr;
  ArrayCache* arrays = nullptr;
  bool is_referential_action = false;  // Such a plan changes the newest rows at every level.
  // Set it if reads may go to other nodes, so that saving some is worth work (read_ahead.h).
  bool reads_ahead = false;
  // Open() takes these from the PlannedStatement.
  bool row_by_row = false;
  bool changes_overlap = false;
  bool has_volatile_calls = false;
  txn::ColumnMask changed_columns = txn::kAllColumns;
  ReadAhead* ahead = nullptr;      // The innermost step that is within ReadAhead::Run().
  Rehearsal* rehearsal = nullptr;  // Null in the real run.
  // The table whose partitions are being asked at once, or null (ReadAhead::OfPartitions()).
  const Table* asked_at_once = nullptr;
  // May be null if the plan reaches no routine.
  OpenPartitions* partitions = nullptr;
};

// `statement` and `context` outlive the cursor. If the statement needs a read point,
// `context->rows` and `context->links` must have one.
absl::StatusOr<std::unique_ptr<Cursor>> Open(const PlannedStatement& statement,
                                             ExecutionContext* context);
// Opens a plan from PlanCopyFrom(): an INSERT that takes its rows from `source`.
absl::StatusOr<std::unique_ptr<Cursor>> OpenCopyFrom(const PlannedStatement& statement,
                                                     std::unique_ptr<Cursor> source,
                                                     ExecutionContext* context);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_EXECUTE_H_
