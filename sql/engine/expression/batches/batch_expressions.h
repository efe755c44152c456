// BatchFilter and BatchProjection: evaluate expressions on the rows of a ColumnBatch.
//
//   RETURN_IF_ERROR(filter.Narrow(in, &batch));
//   for (RowNumbers left = batch.selected; !left.empty();) {
//     ComputedColumns computed = projection.Compute(in, batch, left);
//     Use(computed.columns, computed.rows);
//     RETURN_IF_ERROR(computed.error);
//     left.remove_prefix(computed.rows);
//   }
//
// Guarantees:  the values, the errors and the row that fails first are those of the row evaluator
//              (evaluator.h) on one row after the other. If anything fails by column, the batch is
//              done again by rows. They obey cancellation, and bound the memory of their values.
// Concurrency: they are immutable, so threads may share them. A call uses what `in` points to as
//              the row evaluator does, except for `in.row`. Immutable expressions without
//              parameters and variables need nothing of it, and can run on any thread.
#ifndef SQL_ENGINE_EXPRESSION_BATCHES_BATCH_EXPRESSIONS_H_
#define SQL_ENGINE_EXPRESSION_BATCHES_BATCH_EXPRESSIONS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "sql/engine/expression/batches/column_batch.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/expression.h"

namespace sql {

struct BatchNode;  // Defined in batch_node.h.

// Whether the expression neither waits nor is volatile. Only then may its parts run in another
// order, or twice. The classes below run a volatile one by rows, and fail for one that waits.
bool RunsByBatch(const Expression& expression);

// The number of times that this thread has run the row evaluator for a row of a batch. Tests use it
// to see that loops do the work.
uint64_t BatchRowsEvaluatedSingly();

class BatchFilter {
 public:
  explicit BatchFilter(ExpressionPtr condition);
  BatchFilter(BatchFilter&& other) noexcept;
  ~BatchFilter();

  // The columns that it reads, in ascending order.
  const std::vector<size_t>& slots() const { return slots_; }

  // Keeps the selected rows for which the condition is true. If a row fails, it returns that error
  // and keeps only rows before that one. So filters for the terms of an AND can run in turn, also
  // after an error: the last error is that of the earliest row.
  absl::Status Narrow(const Evaluation& in, ColumnBatch* batch) const;
  // Like Narrow(), but a row that fails stays selected. Returns those rows.
  Selection NarrowDespiteErrors(const Evaluation& in, ColumnBatch* batch) const;

 private:
  // Returns false, and does nothing, if the batch must be done by rows.
  bool NarrowByColumns(const Evaluation& in, ColumnBatch* batch) const;
  // Stops at the first error if `failed` is null.
  absl::Status NarrowByRows(const Evaluation& in, ColumnBatch* batch, Selection* failed) const;

  ExpressionPtr condition_;
  std::vector<size_t> slots_;
  std::vector<BatchNode> terms_;  // Empty if it always runs by rows.
};

struct ComputedColumns {
  // There is one for each expression. Its rows follow the order of those that were asked for.
  std::vector<ColumnValuesPtr> columns = {};
  // The number of rows that are done. If it is less than was asked for, the next row has failed
  // with `error`, or else the values are large: the caller then asks again for the other rows.
  size_t rows = 0;
  absl::Status error = {};
};

// Computes a list of expressions, as RowEvaluator does.
class BatchProjection {
 public:
  explicit BatchProjection(std::vector<ExpressionPtr> expressions);
  BatchProjection(BatchProjection&& other) noexcept;
  ~BatchProjection();

  // The columns that it reads, in ascending order.
  const std::vector<size_t>& slots() const { return slots_; }

  // `rows` are distinct and ascend, like the batch's selection, which it ignores. It does at least
  // the first row, unless that fails.
  ComputedColumns Compute(const Evaluation& in, const ColumnBatch& batch, RowNumbers rows) const;

 private:
  // Returns false if the batch must be done by rows.
  bool ComputeByColumns(const Evaluation& in, const ColumnBatch& batch, RowNumbers rows,
                        std::vector<ColumnValuesPtr>* results) const;
  ComputedColumns ComputeByRows(const Evaluation& in, const ColumnBatch& batch,
                                RowNumbers rows) const;

  std::vector<ExpressionPtr> expressions_;
  std::vector<size_t> slots_;
  std::vector<BatchNode> nodes_;  // Empty if it always runs by rows.
};

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_BATCHES_BATCH_EXPRESSIONS_H_
