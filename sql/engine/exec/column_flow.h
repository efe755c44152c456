// Helps steps to pass batches by column to each other (Cursor::NextColumns()).
#ifndef SQL_ENGINE_EXEC_COLUMN_FLOW_H_
#define SQL_ENGINE_EXEC_COLUMN_FLOW_H_

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/expression/batches/batch_expressions.h"
#include "sql/engine/expression/batches/column_batch.h"

namespace sql {

Row RowOfBatch(const ColumnBatch& batch, size_t row);

// The selected rows of a batch that a step has not used yet.
class PendingColumns {
 public:
  void Set(ColumnBatch batch) {
    batch_ = std::move(batch);
    next_ = 0;
  }
  bool empty() const { return next_ == batch_.selected.size(); }
  const ColumnBatch& batch() const { return batch_; }
  RowNumbers rows() const { return RowNumbers(batch_.selected).subspan(next_); }
  void Skip(size_t rows) { next_ += rows; }

  Row TakeRow() { return RowOfBatch(batch_, batch_.selected[next_++]); }
  // Appends rows until none is left or `meter`, such as a BatchMeter, says that `rows` is full.
  template <typename Meter>
  void TakeRows(Meter* meter, Batch* rows) {
    if (rows->empty()) rows->reserve(std::min(kBatchRows, this->rows().size()));
    while (!empty() && !meter->IsFull(*rows)) rows->push_back(TakeRow());
  }
  ColumnBatch TakeAll();

 private:
  ColumnBatch batch_;
  size_t next_ = 0;  // In the selection.
};

// Finds the keys of a sort or a join in a batch. A key that is not a plain column is computed, and
// becomes a further column. It is immutable.
class KeyColumns {
 public:
  // `width` is the number of columns of a row without its computed keys.
  KeyColumns(const std::vector<ExpressionPtr>& keys, size_t width);

  // Takes the next rows of `input`, and returns them with their keys. All are selected. If the key
  // of a row fails, it sets `*error` and returns only the rows before that one.
  ColumnBatch Take(const Evaluation& in, PendingColumns* input, absl::Status* error) const;
  // The positions of the keys in such a batch, and the keys themselves.
  const std::vector<size_t>& slots() const { return slots_; }
  std::vector<ColumnValuesPtr> Of(const ColumnBatch& keyed) const;
  size_t keyed_width() const { return keyed_width_; }

 private:
  size_t width_;
  size_t keyed_width_;
  std::vector<size_t> slots_;
  std::optional<BatchProjection> computed_;
};

// A step that computes by row or by column, as its input comes. It converts its output if the
// caller asks for the other form.
class TwoFormCursor : public Cursor {
 public:
  runtime::Task<absl::StatusOr<Batch>> Next() final {
    return by_column() ? RowsOfColumns() : NextByRow();
  }
  runtime::Task<absl::StatusOr<ColumnBatch>> NextColumns() final {
    return by_column() ? NextByColumn() : Cursor::NextColumns();
  }
  bool by_column() const final { return has_result() || ComputesByColumn(); }

 protected:
  virtual runtime::Task<absl::StatusOr<Batch>> NextByRow() = 0;
  // Whether the next call must be to ComputeColumns() instead.
  virtual bool ComputesByColumn() const = 0;
  // Its result may have no rows. It must call Stop() at the end of the rows.
  virtual runtime::Task<absl::StatusOr<ColumnBatch>> ComputeColumns() = 0;

  // Ends the result after the rows of the running ComputeColumns(), with an error or without.
  void Stop(absl::Status status) { result_.stop = std::move(status); }
  // Whether rows, an error or the end are waiting for the caller.
  bool has_result() const {
    return result_.stop.has_value() || (result_.output != nullptr && !result_.output->empty());
  }
  void DropResult() { result_ = {}; }

 private:
  runtime::Task<absl::StatusOr<ColumnBatch>> NextByColumn();
  runtime::Task<absl::StatusOr<Batch>> RowsOfColumns();

  struct PendingResult {
    std::unique_ptr<PendingColumns> output;
    std::optional<absl::Status> stop;
  } result_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_COLUMN_FLOW_H_
