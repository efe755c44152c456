// FrameAggregate: computes an aggregate over the frame of each row of a window.
//
// A frame that only grows keeps one accumulator. A frame that also loses rows is a queue, made of
// two stacks of partial states, so a row is added at most twice, whatever the size of the frame.
//
// Two kinds of aggregate start again for each such frame, as they do in PostgreSQL: those whose
// states cannot be merged, and sums of floats that would round differently in another order.
// A user's aggregate with an inverse function takes the lost rows out of its state instead.
//
// Bounds: the partial states spill to the statement's temporary file.
#ifndef SQL_ENGINE_EXEC_GROUP_FRAME_AGGREGATE_H_
#define SQL_ENGINE_EXEC_GROUP_FRAME_AGGREGATE_H_

#include <cstddef>
#include <deque>
#include <limits>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/memory_hold.h"
#include "sql/engine/exec/spill/row_store.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/window_place.h"
#include "sql/engine/plan/bind/routine_aggregate.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

class FrameAggregate {
 public:
  // All arguments outlive this object.
  FrameAggregate(const WindowCallPlan* call, const RowStore* rows, const ExecutionContext* context);

  // Appends the call's arguments and the result of its FILTER. Each row of the store needs this.
  // If that fails, no frame may reach the row or pass it.
  absl::Status AddArguments(Row* row) const;
  // Call it for each row, in order.
  absl::StatusOr<Datum> ValueAt(const WindowPlace& at);
  // Whether it runs a user's transition function that may wait. Then use AwaitValueAt() instead.
  bool waits() const { return transition_ != nullptr; }
  runtime::Task<absl::StatusOr<Datum>> AwaitValueAt(const WindowPlace* at);

 private:
  // The aggregate of a range whose ends move forward.
  struct Queue {
    Queue(const RowStore* input, MemoryBudget* budget) : rows(input), front(budget) {}

    RowStore::Reader rows;
    size_t middle = 0;
    size_t end = 0;
    RowStore front;  // Entry i is the saved state of the last i + 1 rows before `middle`.
    RowStore::Reader states{&front};
    std::unique_ptr<Accumulator> back;  // Has the rows from `middle` to `end`.
  };

  // Each sum of the partition's floats before `end` is a multiple of `unit`, and not above `total`.
  struct Floats {
    size_t end = 0;
    double unit = std::numeric_limits<double>::infinity();
    double total = 0;
  };

  absl::Span<const Datum> ArgumentsIn(const Row& row) const;
  // Whether the row passes FILTER, and a strict transition function does not skip it.
  bool EntersState(const Row& row) const;
  // Takes the rows before `begin` out of the state. It stops early if the inverse function returns
  // null, so that MissingRows() starts with a new state.
  runtime::Task<absl::Status> RemoveRowsBefore(size_t begin);
  // Returns the rows of `frame` that the state lacks. It may start with a new state.
  FrameRows MissingRows(const FrameRows& frame);
  absl::Status HoldMemory(size_t bytes);
  absl::Status Add(RowStore::Reader* rows, size_t position, Accumulator* accumulator) const;
  // Whether no sum of the partition's floats before `end` is rounded, in any order.
  absl::StatusOr<bool> SumsAreExact(size_t end);
  absl::StatusOr<Datum> Accumulated(const FrameRows& frame);
  absl::StatusOr<Datum> Merged(const FrameRows& frame);
  absl::Status Advance(RowRange range, Queue* queue) const;

  const WindowCallPlan& call_;
  const ExecutionContext& context_;
  RowStore::Reader rows_;
  RowStore::Reader lost_rows_;
  const Transition* const transition_;
  std::unique_ptr<Accumulator> accumulator_;  // Null if there is a `transition_`.
  std::optional<TransitionState> state_;      // Takes its place then.
  std::optional<FrameRows> added_;            // The rows that either of them has.
  size_t entered_ = 0;                        // The number of those that have entered `state_`.
  MemoryHold memory_;
  std::deque<Queue> queues_;  // One for each part of the frame, unless nothing can be merged.
  bool merges_ = false;       // Whether the current partition uses `queues_`.
  FrameRows frame_ = {};      // With `value_`, the previous row's result.
  Datum value_;
  Floats floats_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_GROUP_FRAME_AGGREGATE_H_
