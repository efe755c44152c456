// BatchRun: one attempt to compute BatchNodes on the columns of a batch.
//
// A part gets only the rows for which the row evaluator would compute it: its columns are gathered
// first. So no loop knows of selections.
//
// Guarantees:  if it returns values, the row evaluator returns the same for each row, and no error.
//              It *gives up* at any error, at an interrupt, and when its values get too large. It
//              does not say why: the caller then evaluates row by row (batch_expressions.h).
// Rules:       call it within Guarded().
#ifndef SQL_ENGINE_EXPRESSION_BATCHES_BATCH_RUN_H_
#define SQL_ENGINE_EXPRESSION_BATCHES_BATCH_RUN_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/types/span.h"
#include "sql/engine/expression/batches/batch_node.h"
#include "sql/engine/expression/batches/column_batch.h"
#include "sql/engine/expression/evaluate.h"

namespace sql {

// The limit of the values that the row evaluator computes for one batch. ValueBudget bounds only a
// single row.
inline constexpr size_t kBatchValueBytesMax = 32 << 20;

// Presents one row of some columns after the other to the row evaluator.
class RowLoader {
 public:
  // The columns and `slots`, which ascend, must outlive it. If a column is absent, the rows are
  // empty, and the row evaluator reports that.
  RowLoader(ColumnSpan columns, absl::Span<const size_t> slots, const Evaluation& in);
  RowLoader(const RowLoader&) = delete;
  RowLoader& operator=(const RowLoader&) = delete;

  // The result is valid until the next call.
  const Evaluation& Load(size_t row);

  // The number of rows that this thread has loaded.
  static uint64_t loaded();

 private:
  const ColumnSpan columns_;
  std::vector<size_t> varying_;  // The slots whose columns are not constant.
  Row row_;
  Evaluation in_;
};

class BatchRun {
 public:
  struct Input {
    ColumnSpan columns;
    size_t rows = 0;  // It is not 0.
  };

  // Whether none of these columns is absent. All that follows requires it.
  static bool HasColumns(ColumnSpan columns, absl::Span<const size_t> slots);
  // Gathers `rows` from the columns in `slots`. The other columns of the result are absent.
  static std::vector<ColumnValuesPtr> Gather(Input input, absl::Span<const size_t> slots,
                                             RowNumbers rows);

  // `in` must outlive the run.
  explicit BatchRun(const Evaluation* in) : in_(*in) {}

  // Returns a value for each row, or null if it gives up.
  ColumnValuesPtr Compute(const BatchNode& node, Input input);
  // Removes the rows for which the condition is not true. Returns false if it gives up.
  bool Narrow(const BatchNode& condition, Input input, Selection* rows);

 private:
  // Like Compute(), for some of the rows. There is at least one.
  ColumnValuesPtr ComputeFor(const BatchNode& node, Input input, const Selection& rows);
  ColumnValuesPtr ComputeForEntries(const BatchNode& node, const ColumnValues& coded);
  ColumnValuesPtr ComputeFixed(const BatchNode& node, size_t rows);
  ColumnValuesPtr ComputeByRows(const Expression& expression, absl::Span<const size_t> slots,
                                Input input);
  ColumnValuesPtr ComputeCall(const BatchNode& node, Input input);
  std::optional<ColumnValues> RunLoop(const BatchNode& node, Input arguments);
  ColumnValuesPtr ComputeSearch(const BatchNode& node, Input input);
  ColumnValuesPtr ComputeTerms(const BatchNode& node, Input input);
  ColumnValuesPtr ComputeTest(const BatchNode& node, Input input);
  ColumnValuesPtr ComputeCase(const BatchNode& node, Input input);
  ColumnValuesPtr ComputeCoalesce(const BatchNode& node, Input input);
  ColumnValuesPtr ComputeLet(const BatchNode& node, Input input);
  // Counts a value that the row evaluator has computed. Returns false if the run must give up.
  bool Count(const Datum& value);

  const Evaluation& in_;
  size_t bytes_ = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_BATCHES_BATCH_RUN_H_
