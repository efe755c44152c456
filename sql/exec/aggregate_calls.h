// AggregateCalls: the aggregates of one step, over any number of groups of rows.
//
// FILTER, DISTINCT and ORDER BY are applied here, before values reach an Accumulator (function.h).
#ifndef SQL_EXEC_AGGREGATE_CALLS_H_
#define SQL_EXEC_AGGREGATE_CALLS_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "sql/exec/execute.h"
#include "sql/exec/key_table.h"
#include "sql/exec/memory_hold.h"
#include "sql/exec/row_order.h"
#include "sql/expression/function.h"
#include "sql/plan/plan.h"

namespace sql {

class AggregateCalls {
 public:
  // Both arguments must outlive this object.
  AggregateCalls(const std::vector<AggregateCallPlan>* calls, const ExecutionContext* context);

  // The running state of one aggregate call for one group.
  struct State {
    std::unique_ptr<Accumulator> accumulator;
    std::unique_ptr<KeyTable> seen;  // For DISTINCT: the arguments seen so far.
    std::vector<Row> unsorted;       // For ORDER BY: each row's arguments, then its sort keys.
    size_t bytes = 0;
  };
  using Group = std::vector<State>;

  absl::StatusOr<Group> Begin();
  absl::Status Add(const Row& row, Group* group);
  // Save() appends a group's partial state to `values`, and Merge() adds such a state to a group.
  // Neither supports calls with DISTINCT or ORDER BY.
  static void Save(const Group& group, Row* values);
  absl::Status Merge(absl::Span<const Datum> values, Group* group);
  // Appends the final values to `results`. The group cannot be used afterwards.
  absl::Status Finish(Group* group, Row* results);

 private:
  struct Call {
    const AggregateCallPlan* plan = nullptr;
    std::vector<SortKey> order = {};  // The plan's sort keys, as columns of State::unsorted.
    std::optional<RowOrder> sorter = {};
    const ColumnRef* only_column = nullptr;  // The only argument, if it is a column.
  };

  absl::Status Accumulate(absl::Span<const Datum> arguments, State* state);
  // Charges the state's growth to the memory budget.
  absl::Status Count(State* state);
  absl::Status Collect(const Call& call, const Row& row, State* state);

  const ExecutionContext& context_;
  std::vector<Call> calls_;
  Row arguments_;
  MemoryHold memory_;
};

}  // namespace sql

#endif  // SQL_EXEC_AGGREGATE_CALLS_H_
