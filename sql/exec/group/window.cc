// Window functions, such as row_number() OVER (PARTITION BY ... ORDER BY ...).
//
// The rows are sorted once per call, and the last call's window determines the output order.
#include <algorithm>
#include <optional>
#include <utility>

#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "sql/exec/group/frame_aggregate.h"
#include "sql/exec/group/frame_finder.h"
#include "sql/exec/row_order.h"
#include "sql/exec/spill/batch_meter.h"
#include "sql/exec/spill/row_sorter.h"
#include "sql/exec/step.h"
#include "sql/expression/function.h"
#include "sql/expression/window_place.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

// Evaluates a call's arguments on the stored rows.
class StoredPlace final : public WindowPlace {
 public:
  StoredPlace(const WindowCallPlan* call, const RowStore* rows, const ExecutionContext* context)
      : call_(*call), context_(*context), current_(rows), other_(rows) {
    argument_count = call->arguments.size();
  }

  absl::StatusOr<const Row*> At(size_t position) const {
    return (position == row ? current_ : other_).Get(position);
  }
  absl::StatusOr<Datum> Argument(size_t index, size_t of_row) const override {
    ASSIGN_OR_RETURN(const Row* const values, At(of_row));
    return Evaluate(*call_.arguments[index], On(&context_, values));
  }

 private:
  const WindowCallPlan& call_;
  const ExecutionContext& context_;
  // Separate readers, so that the current row and a distant row do not evict each other's page.
  mutable RowStore::Reader current_;
  mutable RowStore::Reader other_;
};

std::vector<SortKey> KeysOfWindow(const WindowCallPlan& call) {
  std::vector<SortKey> keys;
  keys.reserve(call.partition_by.size() + call.order_by.size());
  for (const ExpressionPtr& expression : call.partition_by) keys.push_back({expression, {}});
  keys.insert(keys.end(), call.order_by.begin(), call.order_by.end());
  return keys;
}

// Sorts its input for one call, and appends that call's column.
class WindowCursor final : public Cursor {
 public:
  // `width` is the number of input columns.
  WindowCursor(const WindowCallPlan* call, CursorPtr input, size_t width,
               const ExecutionContext* context)
      : call_(*call),
        input_(std::move(input)),
        context_(*context),
        width_(width),
        keys_(KeysOfWindow(*call)),
        order_(&keys_, width, context),
        rows_(context->memory),
        at_(call, &rows_, context),
        finder_(call, order_.columns(), &rows_, context, &at_) {
    if (call->function->is_aggregate()) aggregate_.emplace(call, &rows_, context);
  }

  Task<absl::StatusOr<Batch>> Next() override {
    if (input_ != nullptr) CO_RETURN_IF_ERROR(co_await ReadAll());
    if (aggregate_ && aggregate_->waits()) co_return co_await AwaitBatch();
    co_return Guarded(
        [&] { return CollectBatch(rows_.size() - at_.row, [&] { return NextRow(); }); });
  }
  void Expect(size_t rows) override { expected_ = std::clamp<size_t>(rows, 1, kBatchRows); }

 private:
  Task<absl::Status> ReadAll() {
    RowSorter sorter(order_.columns(), context_.memory);
    for (;;) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await input_->Next());
      if (batch.empty()) break;
      for (Row& row : batch) {
        CO_RETURN_IF_ERROR(order_.AddKeys(&row));
        CO_RETURN_IF_ERROR(Guarded([&] { return sorter.Add(std::move(row)); }));
      }
    }
    input_.reset();
    co_return Guarded([&] { return StoreSorted(&sorter); });
  }

  absl::Status StoreSorted(RowSorter* sorter) {
    RETURN_IF_ERROR(sorter->Finish());
    while (sorter->remaining() > 0) {
      ASSIGN_OR_RETURN(Row row, sorter->Take());
      if (aggregate_) RETURN_IF_ERROR(aggregate_->AddArguments(&row));
      RETURN_IF_ERROR(rows_.Add(std::move(row)));
    }
    return absl::OkStatus();
  }

  absl::StatusOr<Row> Arrive() {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    ASSIGN_OR_RETURN(const Row* const stored, at_.At(at_.row));
    Row row = *stored;
    RETURN_IF_ERROR(finder_.Arrive(row));
    return row;
  }

  Row Leave(Row row, Datum value) {
    ++at_.row;
    row.resize(width_);
    row.push_back(std::move(value));
    return row;
  }

  absl::StatusOr<Row> NextRow() {
    ASSIGN_OR_RETURN(Row row, Arrive());
    ASSIGN_OR_RETURN(Datum value, aggregate_ ? aggregate_->ValueAt(at_)
                                             : std::get<WindowBody>(call_.function->body)(at_));
    return Leave(std::move(row), std::move(value));
  }

  // The transition function may be slow or have effects, so it runs only for the expected rows.
  Task<absl::StatusOr<Batch>> AwaitBatch() {
    Batch batch;
    const size_t end = std::min(rows_.size(), at_.row + std::exchange(expected_, kBatchRows));
    for (BatchMeter meter; at_.row < end && !meter.IsFull(batch);) {
      CO_ASSIGN_OR_RETURN(Row row, Guarded([&] { return Arrive(); }));
      CO_ASSIGN_OR_RETURN(Datum value, co_await aggregate_->AwaitValueAt(&at_));
      batch.push_back(Leave(std::move(row), std::move(value)));
    }
    co_return batch;
  }

  const WindowCallPlan& call_;
  CursorPtr input_;  // Null once it has been read.
  const ExecutionContext& context_;
  const size_t width_;
  const std::vector<SortKey> keys_;
  const RowOrder order_;
  RowStore rows_;
  StoredPlace at_;
  FrameFinder finder_;
  std::optional<FrameAggregate> aggregate_;
  size_t expected_ = kBatchRows;
};

}  // namespace

CursorPtr OpenStep(const WindowPlan& node, ExecutionContext* context) {
  CursorPtr rows = OpenPlan(*node.input, context);
  size_t width = node.input->output.size();
  for (const WindowCallPlan& call : node.calls) {
    rows = std::make_unique<WindowCursor>(&call, std::move(rows), width++, context);
  }
  return rows;
}

}  // namespace sql
