// PlannedStatement: what the planner hands to the executor. It holds no syntax tree of a statement.
#ifndef SQL_ENGINE_PLAN_PLANNED_STATEMENT_H_
#define SQL_ENGINE_PLAN_PLANNED_STATEMENT_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sql/engine/catalog/catalog.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/literals.h"
#include "sql/engine/plan/column_masks.h"
#include "sql/engine/plan/estimates/column_shares.h"
#include "sql/engine/plan/estimates/premises.h"
#include "sql/engine/plan/idle_executions.h"
#include "sql/engine/plan/kept_calls.h"
#include "sql/engine/plan/needs.h"
#include "sql/engine/plan/trees/plan.h"
#include "sql/engine/types/type.h"

namespace sql {

// The rows of a cursor end with the identifying columns of the tables that they come from.
struct CursorKey {
  TableId table;
  size_t columns = 0;
  bool of_union = false;  // The columns are those of the table's union with its descendants.
};

struct PlannedStatement {
  enum class Kind : uint8_t { kSelect, kInsert, kUpdate, kDelete, kMerge };

  Kind kind = Kind::kSelect;
  PlanPtr plan;
  std::shared_ptr<const Catalog> catalog;  // Keeps the plan's tables and indexes alive.
  std::vector<Type> parameters;            // The resolved types of $1, $2 and so on.
  size_t variables = 0;                    // The number of subquery variables.
  size_t steps = 0;                        // The number of plan nodes.
  size_t working_tables = 0;               // The number of recursive queries.
  size_t ranges = 0;                       // The number of named FROM items and targets.
  // The working tables that stand for a trigger's transition tables, each with whether it is NEW.
  std::vector<std::pair<size_t, bool>> transition_tables;
  // The statement writes or locks rows (FOR UPDATE), so it needs a read-write transaction.
  bool writes = false;
  bool has_locking_clause = false;
  Isolation isolation = Isolation::kSerializable;  // See SuitsLevel().
  // The statement reads a single key, so one request suffices (ReadBound::single).
  bool single_read = false;
  // The statement, or a query of its WITH clause, is an INSERT, UPDATE, DELETE or MERGE.
  bool changes_rows = false;
  // The statement reads tables after it has written, and those reads must not see the writes.
  bool needs_read_point = false;
  // Each row passes through all its clauses and writes before the next (write/write_order.h).
  bool row_by_row = false;
  bool changes_overlap = false;  // Two of its parts may update or delete the same row.
  UpdateMasks update_masks;
  std::vector<CommonTablePlan> changes;  // These WITH queries run even if nothing reads them.
  // The tables and views that the statement uses, also through foreign keys. Sorted.
  std::vector<TableId> relations;
  // Those of them that it uses only if it checks a foreign key or runs its action. Sorted.
  std::vector<TableId> related;
  std::vector<TableId> targets;  // The tables that it changes.
  // The columns to which it writes the pending commit timestamp.
  std::vector<std::pair<TableId, ColumnId>> stamped_columns;
  // The routines that it may have inlined. Those that it calls are noted when they run.
  std::vector<ObjectId> routines;
  std::vector<std::shared_ptr<const Function>> own_functions;  // See Binding.
  unsigned traits = 0;  // The union of the FunctionTraits of its calls and system views.
  std::vector<Need> needs;
  std::vector<const Function*> called;  // Without operators and casts.
  // It uses a table with row level security, so it suits only the user of its catalog's scope.
  bool for_one_user = false;
  // Set if a query's costs depend on whether its reads lock (optimize/column_costs.h).
  std::optional<bool> priced_with_locks;
  std::vector<TableId> decisive_tables;  // Their statistics have chosen an index or a join order.
  std::vector<Assumption> assumptions;   // For other parameters, another plan may be better.
  // For a template: they test the literals of a text, and turn them into the plan's parameters.
  std::vector<LiteralStep> literal_steps;
  std::vector<CursorKey> cursor_keys;
  std::vector<Premise> premises;  // The plan is wrong for parameters that give other answers.
  KeptCalls kept_calls;
  // It is the last field, because its cursors must be destroyed first.
  mutable IdleExecutions idle = {};

  std::vector<OutputColumn> ColumnsWithoutKeys() const {
    std::vector<OutputColumn> columns = plan->output;
    for (const CursorKey& key : cursor_keys) columns.resize(columns.size() - key.columns);
    return columns;
  }

  // Whether the table is among `targets`, or is a partition of such a table.
  bool Changes(TableId id) const {
    while (std::ranges::count(targets, id) == 0) {
      const Table* const table = catalog != nullptr ? catalog->FindTable(id) : nullptr;
      if (table == nullptr || !table->partition) return false;
      id = table->partition->parent;
    }
    return true;
  }

  // Whether a request for a plan at this level may get this one.
  bool SuitsLevel(Isolation wanted) const {
    if (writes) return isolation == Served(wanted);
    return !priced_with_locks || *priced_with_locks == PlainReadsLock(wanted);
  }

  // Whether it writes or locks rows, or calls a function that may.
  bool may_write() const { return writes || (traits & kWritesRows) != 0; }
};

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_PLANNED_STATEMENT_H_
