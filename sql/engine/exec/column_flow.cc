#include "sql/engine/exec/column_flow.h"

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

Task<absl::StatusOr<ColumnBatch>> Cursor::NextColumns() {
  CO_ASSIGN_OR_RETURN(const Batch rows, co_await Next());
  if (rows.empty()) co_return ColumnBatch();
  const size_t width = rows.front().size();
  if (std::ranges::any_of(rows, [width](const Row& row) { return row.size() != width; }))
    co_return InternalError("the rows of a batch differ in width");
  co_return ColumnBatch::OfRows(rows, width);
}

Row RowOfBatch(const ColumnBatch& batch, size_t row) {
  Row values;
  values.reserve(batch.columns.size());
  for (const ColumnValuesPtr& column : batch.columns) values.push_back(column->At(row));
  return values;
}

ColumnBatch PendingColumns::TakeAll() {
  Selection& selected = batch_.selected;
  selected.erase(selected.begin(),
                 selected.begin() + static_cast<ptrdiff_t>(std::exchange(next_, 0)));
  return std::exchange(batch_, {});
}

KeyColumns::KeyColumns(const std::vector<ExpressionPtr>& keys, size_t width)
    : width_(width), keyed_width_(width) {
  std::vector<ExpressionPtr> computed;
  slots_.reserve(keys.size());
  for (const ExpressionPtr& key : keys) {
    const auto* const column = As<ColumnRef>(key);
    slots_.push_back(column != nullptr ? column->slot : keyed_width_++);
    if (column == nullptr) computed.push_back(key);
  }
  if (!computed.empty()) computed_.emplace(std::move(computed));
}

ColumnBatch KeyColumns::Take(const Evaluation& in, PendingColumns* input,
                             absl::Status* error) const {
  if (input->batch().columns.size() != width_) {
    *error = InternalError("a batch has other columns than its plan");
    return {};
  }
  if (!computed_) {
    ColumnBatch batch = input->TakeAll();
    return batch.selected.size() == batch.size ? std::move(batch) : batch.Compacted();
  }
  const ColumnBatch& batch = input->batch();
  const ComputedColumns keys = computed_->Compute(in, batch, input->rows());
  *error = keys.error;
  std::vector<ColumnValuesPtr> columns =
      keys.rows == batch.size ? batch.columns
                              : GatherColumns(batch.columns, input->rows().first(keys.rows));
  columns.insert(columns.end(), keys.columns.begin(), keys.columns.end());
  input->Skip(keys.rows);
  return ColumnBatch::Of(std::move(columns), keys.rows);
}

std::vector<ColumnValuesPtr> KeyColumns::Of(const ColumnBatch& keyed) const {
  std::vector<ColumnValuesPtr> keys;
  keys.reserve(slots_.size());
  for (const size_t slot : slots_) keys.push_back(keyed.columns[slot]);
  return keys;
}

Task<absl::StatusOr<ColumnBatch>> TwoFormCursor::NextByColumn() {
  if (result_.output != nullptr && !result_.output->empty()) co_return result_.output->TakeAll();
  while (!result_.stop) {
    if (!ComputesByColumn()) co_return co_await Cursor::NextColumns();
    CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
    absl::StatusOr<ColumnBatch> batch = co_await ComputeColumns();
    if (!batch.ok() || !batch->selected.empty()) co_return batch;
  }
  CO_RETURN_IF_ERROR(*result_.stop);
  co_return ColumnBatch();
}

// It joins small batches, because the caller may send a request for each batch of rows.
Task<absl::StatusOr<Batch>> TwoFormCursor::RowsOfColumns() {
  if (result_.output == nullptr) result_.output = std::make_unique<PendingColumns>();
  Batch rows;
  for (BatchMeter meter;;) {
    result_.output->TakeRows(&meter, &rows);
    if (2 * rows.size() > kBatchRows || meter.IsFull(rows)) co_return rows;
    if (result_.stop || !ComputesByColumn()) break;
    CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
    CO_ASSIGN_OR_RETURN(ColumnBatch batch, co_await ComputeColumns());
    result_.output->Set(std::move(batch));
  }
  if (!rows.empty()) co_return rows;
  if (!result_.stop) co_return co_await NextByRow();
  CO_RETURN_IF_ERROR(*result_.stop);
  co_return rows;
}

}  // namespace sql
