// PassSteps: runs the filters, projections and joins of a ShardWork on batches by column.
//
// Guarantees:  the output has the rows that the steps' cursors would return, though not in their
//              order. It has only the columns that its reader needs.
// Concurrency: immutable. Call Run() within Guarded().
#ifndef SQL_ENGINE_EXEC_SCAN_PASS_STEPS_H_
#define SQL_ENGINE_EXEC_SCAN_PASS_STEPS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/types/span.h"
#include "sql/engine/exec/scan/shard_work.h"
#include "sql/engine/expression/batches/batch_expressions.h"

namespace sql {

// The largest number of rows that the steps can make of one row.
size_t FanOutOf(absl::Span<const PassStep> steps);
// The number of columns that a step returns.
size_t WidthAfter(const PassStep& step, size_t input_width);

// For EXPLAIN ANALYZE.
struct StepCounts {
  // `sum` is a StepCounts or a StepFigures.
  template <typename Sum>
  void AddTo(Sum* sum) const {
    sum->rows += rows;
    sum->removed += removed;
  }

  uint64_t rows = 0;
  uint64_t removed = 0;  // The pairs that fail a join's condition.
};

class PassSteps {
 public:
  using Reader = absl::FunctionRef<absl::Status(const ColumnBatch&)>;

  // The input has `width` columns, and the reader needs `wanted` of those of the last step.
  PassSteps(absl::Span<const PassStep> steps, size_t width, std::vector<size_t> wanted);

  size_t size() const { return stages_.size(); }
  // The columns of the input that Run() needs.
  const std::vector<size_t>& slots() const { return slots_; }
  // Passes the output to `read`, in any number of batches. It adds to the counts of the input and
  // then of each step.
  absl::Status Run(const Evaluation& in, ColumnBatch batch, absl::Span<StepCounts> counts,
                   Reader read) const {
    return Push(0, std::move(batch), {in, counts, read});
  }

 private:
  struct Stage {
    PassStep step;
    BatchProjection values;
    std::optional<BatchFilter> condition = {};
    std::vector<size_t> paired = {};  // The columns of a join's pairs that anything reads.
  };
  struct Output {
    const Evaluation& in;
    absl::Span<StepCounts> counts;
    Reader read;
  };
  // Rows of a join's input and of its table.
  struct Pairs {
    std::vector<uint32_t> left;
    std::vector<uint32_t> right;
  };

  // Runs the stages from `stage` on.
  absl::Status Push(size_t stage, ColumnBatch batch, const Output& output) const;
  absl::Status Join(size_t stage, ColumnBatch batch, const Output& output) const;
  // Tests the pairs, flags the left rows that match, and passes the pairs on if the join returns
  // them. `matched` is empty for an inner join.
  absl::Status TestPairs(size_t stage, const ColumnBatch& batch, const Pairs& pairs,
                         RowFlags* matched, const Output& output) const;

  std::vector<Stage> stages_;
  std::vector<size_t> slots_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_PASS_STEPS_H_
