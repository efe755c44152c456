// GroupStates: the states of one aggregate for groups that are numbered from 0. They take single
// rows and whole columns, in any mixture.
//
// Guarantees:  each state is the aggregate's own Accumulator (function.h), and ends as if it had
//              got its rows one by one, in their order. That includes the rounding of floats.
// Rules:       the aggregate's record must outlive it. Call it within Guarded().
// Concurrency: one thread at a time.
#ifndef SQL_ENGINE_EXPRESSION_BATCHES_GROUP_STATES_H_
#define SQL_ENGINE_EXPRESSION_BATCHES_GROUP_STATES_H_

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "sql/engine/expression/batches/column_batch.h"
#include "sql/engine/expression/batches/column_builder.h"
#include "sql/engine/expression/function.h"

namespace sql {

// How far the adding of columns has come. If `error` is set, the row after these has failed.
struct AddedRows {
  size_t rows = 0;
  absl::Status error = {};
};

class GroupStates {
 public:
  // The result has no group yet.
  static std::unique_ptr<GroupStates> Of(const Function* aggregate);

  virtual ~GroupStates() = default;

  // Adds empty groups until there are `groups`.
  void Grow(size_t groups);
  size_t size() const { return size_; }
  // The memory of the states. It takes constant time.
  size_t bytes() const { return bytes_; }

  // Adds row i of the arguments to group `groups[i]`. The columns may have further rows.
  AddedRows AddColumns(ColumnSpan arguments, absl::Span<const uint32_t> groups) {
    return groups.empty() ? AddedRows()
                          : AddAll(arguments, groups.size(), ColumnView(groups.data()));
  }
  // Adds the first `rows` rows of the arguments to one group.
  AddedRows AddColumnsTo(uint32_t group, ColumnSpan arguments, size_t rows) {
    return rows == 0 ? AddedRows() : AddAll(arguments, rows, ColumnView(&group, true));
  }

  // These call the group's Accumulator.
  void Preview(size_t group, absl::Span<const Datum> arguments);
  absl::Status Add(size_t group, absl::Span<const Datum> arguments);
  size_t saved_values(size_t group) { return StateOf(group).saved_values(); }
  void Save(size_t group, Row* values) { StateOf(group).Save(values); }
  absl::Status Merge(size_t group, absl::Span<const Datum> values);
  // The group cannot be used afterwards. Its memory may be freed.
  absl::StatusOr<Datum> Finish(size_t group);
  // Finishes each of the groups, and appends its result.
  virtual absl::Status FinishAll(RowNumbers groups, ColumnBuilder* results);

 protected:
  explicit GroupStates(const Function* aggregate) : aggregate_(*aggregate) {}

  const Function& aggregate() const { return aggregate_; }

  // Returns the memory of the new state.
  virtual size_t AddState() = 0;
  virtual Accumulator& StateOf(size_t group) = 0;
  // Returns the memory that it has freed.
  virtual size_t Free(size_t /*group*/) { return 0; }
  // There is at least one row. This version adds them one by one.
  virtual AddedRows AddAll(ColumnSpan arguments, size_t rows, ColumnView<uint32_t> groups);

 private:
  // Calls `change` with the group's state, and counts the change of its size.
  template <typename Change>
  auto Counted(size_t group, const Change& change);

  const Function& aggregate_;
  size_t size_ = 0;
  size_t bytes_ = 0;
};

// The aggregates whose states have loops (packed_states.h). The table lies beside their classes.
struct PackedStatesEntry {
  AggregateBody body;
  std::unique_ptr<GroupStates> (*make)(const Function* aggregate);
};
absl::Span<const PackedStatesEntry> PackedAggregates();

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_BATCHES_GROUP_STATES_H_
