// AggregateCalls: the states of one step's aggregates, for groups that are numbered from 0.
//
// FILTER, DISTINCT and ORDER BY are applied here, before values reach an Accumulator (function.h).
// A call has one duplicate filter and one sorter for all groups, and both can spill.
#ifndef SQL_ENGINE_EXEC_AGGREGATE_CALLS_H_
#define SQL_ENGINE_EXEC_AGGREGATE_CALLS_H_

#include <cstddef>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/group/distinct_rows.h"
#include "sql/engine/exec/memory_hold.h"
#include "sql/engine/exec/scan/column_groups.h"
#include "sql/engine/exec/spill/row_sorter.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

class AggregateCalls {
 public:
  // Both arguments must outlive this object.
  AggregateCalls(const std::vector<AggregateCallPlan>* calls, const ExecutionContext* context);

  // Adds empty groups until there are `groups`.
  absl::Status Grow(size_t groups);
  absl::Status Add(const Row& row, size_t group);
  // Adds all rows of the batch, each to its group in `groups`, or to group 0 if that is empty.
  absl::Status AddColumns(const GroupRules& rules, ColumnBatch batch,
                          absl::Span<const uint32_t> groups);
  // Does the same with the partial states of all calls. No call may have DISTINCT or ORDER BY.
  absl::Status Merge(ColumnSpan saved, size_t rows, absl::Span<const uint32_t> groups);

  // Call it once, after the last Add(). It accumulates the values that DISTINCT and ORDER BY held
  // back.
  absl::Status EndInput();
  // Appends a group's final values to `results`, and frees its state.
  absl::Status Finish(size_t group, Row* results);
  // Does the same for several groups, with a column for each call.
  absl::Status FinishColumns(RowNumbers groups, std::vector<ColumnValuesPtr>* results);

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
  // Gives back the memory that its finished states have freed.
  void Release(Call* call);
  absl::Status AddEntry(const Row& row, size_t group, Call* call);
  absl::Status SortOrAccumulate(Row entry, Call* call);
  // These two do the same by column. `values` are the arguments and the sort keys.
  absl::Status AddEntries(ColumnSpan values, size_t rows, absl::Span<const uint32_t> groups,
                          Call* call);
  absl::Status SortOrAccumulateAll(ColumnBatch entries, Call* call);

  const ExecutionContext& context_;
  std::vector<Call> calls_;
  Row arguments_;
  MemoryHold memory_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_AGGREGATE_CALLS_H_
