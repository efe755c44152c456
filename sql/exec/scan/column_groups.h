// ColumnGroups: partial aggregates over batches by column. Groups::Merge() adds them up.
//
// Guarantees:  the states, and the error if there is one, are those that Groups would have after
//              the same rows.
// Rules:       the expressions need nothing but their row, and no call has DISTINCT or ORDER BY.
//              Call it within Guarded(), and not again after an error.
// Concurrency: one thread. All instances may share the GroupRules.
#ifndef SQL_EXEC_SCAN_COLUMN_GROUPS_H_
#define SQL_EXEC_SCAN_COLUMN_GROUPS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "sql/exec/column_keys.h"
#include "sql/exec/spill/memory_budget.h"
#include "sql/expression/batches/batch_expressions.h"
#include "sql/expression/batches/group_states.h"
#include "sql/plan/plan.h"

namespace sql {

// The expressions of an aggregation, prepared for batches. It is immutable.
struct GroupRules {
  struct Call {
    const Function* aggregate = nullptr;
    BatchProjection arguments;
    std::optional<BatchFilter> filter = {};
  };

  GroupRules(const std::vector<ExpressionPtr>& by, const std::vector<AggregateCallPlan>& plans);

  std::vector<Type> key_types;
  BatchProjection keys;
  std::vector<Call> calls;
  std::vector<size_t> slots;  // The columns that they read, in ascending order.
};

class ColumnGroups {
 public:
  // Both arguments must outlive this object.
  ColumnGroups(const GroupRules* rules, MemoryBudget* memory);

  // Adds the selected rows.
  absl::Status Add(const ColumnBatch& rows);

  size_t size() const { return size_; }
  // Returns a group's keys, and then its partial states.
  Row Save(size_t group);

 private:
  // These two return the error of the first row that fails, and drop the rows from that one on.
  // All rows of the batch up to that one are selected.
  absl::Status FindGroups(ColumnBatch* batch);
  absl::Status AddToCall(size_t call, ColumnBatch* batch);
  absl::Status ChargeMemory();

  const GroupRules& rules_;
  ColumnKeys keys_;
  std::vector<std::unique_ptr<GroupStates>> states_;  // One for each call.
  size_t size_ = 0;
  std::vector<uint32_t> groups_;  // For each row of the batch. Empty without keys.
  MemoryShare memory_;
};

}  // namespace sql

#endif  // SQL_EXEC_SCAN_COLUMN_GROUPS_H_
