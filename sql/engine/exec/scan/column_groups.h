// ColumnGroups: partial aggregates over batches by column. Groups::Merge() adds them up.
//
// Guarantees:  the states, and the error if there is one, are those that Groups would have after
//              the same rows.
// Rules:       the expressions need nothing but their row, and no call has DISTINCT or ORDER BY.
//              Call it within Guarded(), and not again after an error.
// Concurrency: one thread. All instances may share the GroupRules.
#ifndef SQL_ENGINE_EXEC_SCAN_COLUMN_GROUPS_H_
#define SQL_ENGINE_EXEC_SCAN_COLUMN_GROUPS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "sql/engine/exec/column_keys.h"
#include "sql/engine/exec/spill/memory_budget.h"
#include "sql/engine/expression/batches/batch_expressions.h"
#include "sql/engine/expression/batches/group_states.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

// The expressions of an aggregation, prepared for batches. It is immutable.
struct GroupRules {
  struct Call {
    // Takes the arguments of `rows` rows, and their groups.
    using Adder = absl::FunctionRef<AddedRows(ColumnSpan arguments, size_t rows,
                                              absl::Span<const uint32_t> groups)>;

    // Adds each row to its group in `all_groups`, or to group 0 if that is empty. The selection is
    // a prefix of the rows. If a row fails, it drops the rows from that one on, and returns the
    // error.
    absl::Status Add(const Evaluation& in, absl::Span<const uint32_t> all_groups,
                     GroupStates* states, ColumnBatch* batch) const;
    absl::Status Add(const Evaluation& in, absl::Span<const uint32_t> all_groups, Adder add,
                     ColumnBatch* batch) const;

    const Function* aggregate = nullptr;
    BatchProjection arguments;  // The keys of the call's ORDER BY follow them.
    std::optional<BatchFilter> filter = {};
  };

  GroupRules(const std::vector<ExpressionPtr>& by, const std::vector<AggregateCallPlan>& plans);

  // Gathers `rows` from the columns in `slots` once, so that not each expression does.
  ColumnBatch Gather(const ColumnBatch& from, RowNumbers rows) const;

  std::vector<Type> key_types;
  BatchProjection keys;
  std::vector<Call> calls;
  std::vector<size_t> slots;       // The columns that they read, in ascending order.
  std::vector<size_t> call_slots;  // Those that the calls read.
};

class ColumnGroups {
 public:
  // Both arguments must outlive this object.
  ColumnGroups(const GroupRules* rules, MemoryBudget* memory);

  // Adds the selected rows.
  absl::Status Add(const ColumnBatch& rows);

  size_t size() const { return size_; }
  // Returns the keys of the groups, and then their partial states.
  ColumnBatch Save(RowNumbers groups);

 private:
  // Returns the error of the first row that fails, and drops the rows from that one on.
  // All rows of the batch up to that one are selected.
  absl::Status FindGroups(ColumnBatch* batch);
  absl::Status ChargeMemory();

  const GroupRules& rules_;
  ColumnKeys keys_;
  std::vector<std::unique_ptr<GroupStates>> states_;  // One for each call.
  size_t size_ = 0;
  std::vector<uint32_t> groups_;  // For each row of the batch. Empty without keys.
  MemoryShare memory_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_COLUMN_GROUPS_H_
