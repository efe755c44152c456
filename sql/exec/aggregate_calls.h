// AggregateCalls: the states of one step's aggregates, for groups that are numbered from 0.
//
// FILTER, DISTINCT and ORDER BY are applied here, before values reach an Accumulator (function.h).
// A call has one duplicate filter and one sorter for all groups, and both can spill.
#ifndef SQL_EXEC_AGGREGATE_CALLS_H_
#define SQL_EXEC_AGGREGATE_CALLS_H_

#include <cstddef>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "sql/exec/execute.h"
#include "sql/exec/group/distinct_rows.h"
#include "sql/exec/memory_hold.h"
#include "sql/exec/scan/column_groups.h"
#include "sql/exec/spill/row_sorter.h"
#include "sql/expression/function.h"
#include "sql/plan/plan.h"

namespace sql {

class AggregateCalls {
 public:
  // Both arguments must outlive this object.
  AggregateCalls(const std::vector<AggregateCallPlan>* calls, const ExecutionContext* context);

  absl::Status AddGroup();
  absl::Status Add(const Row& row, size_t group);
  // Adds rows from GroupRules::Gather(), each to its group in `groups`, or to group 0 if that is
  // empty. No call may have DISTINCT or ORDER BY.
  absl::Status AddColumns(const GroupRules& rules, ColumnBatch batch,
                          absl::Span<const uint32_t> groups);
  // Adds the partial states of all calls to a group. No call may have DISTINCT or ORDER BY.
  absl::Status Merge(absl::Span<const Datum> values, size_t group);

  // Call it once, after the last Add(). It accumulates the values that DISTINCT and ORDER BY held
  // back.
  absl::Status EndInput();
  // Appends a group's final values to `results`, and frees its state.
  absl::Status Finish(size_t group, Row* results);

  // The memory of the accumulators.
  size_t bytes() const { return memory_.held(); }

 private:
  // An entry of `distinct` or `sorter` holds the group's number, the arguments and the sort keys.
  struct Call {
    const AggregateCallPlan* plan = nullptr;
    const ColumnRef* only_column = nullptr;  // The only argument, if it is a column.
    std::unique_ptr<DistinctRows> distinct = {};
    std::unique_ptr<RowSorter> sorter = {};
    std::unique_ptr<GroupStates> states = {};
    size_t bytes = 0;  // What the budget counts for the states.
  };

  absl::Status Accumulate(absl::Span<const Datum> arguments, size_t group, Call* call);
  // Charges the growth of the call's states to the memory budget.
  absl::Status Count(Call* call);
  absl::Status AddEntry(const Row& row, size_t group, Call* call);
  absl::Status SortOrAccumulate(Row entry, Call* call);

  const ExecutionContext& context_;
  std::vector<Call> calls_;
  Row arguments_;
  MemoryHold memory_;
};

}  // namespace sql

#endif  // SQL_EXEC_AGGREGATE_CALLS_H_
