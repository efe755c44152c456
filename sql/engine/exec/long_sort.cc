#include "sql/engine/exec/long_sort.h"

#include <memory>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/column_flow.h"
#include "sql/engine/exec/spill/column_sorter.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

std::vector<ExpressionPtr> ExpressionsOfKeys(const std::vector<SortKey>& keys) {
  std::vector<ExpressionPtr> expressions;
  expressions.reserve(keys.size());
  for (const SortKey& key : keys) expressions.push_back(key.expression);
  return expressions;
}

class LongSortCursor final : public Cursor {
 public:
  LongSortCursor(const SortPlan& plan, size_t limit, RowSorter* earlier, Cursor* input,
                 const ExecutionContext* context)
      : width_(plan.input->output.size()),
        keys_(ExpressionsOfKeys(plan.keys), width_),
        earlier_(earlier),
        input_(*input),
        context_(*context),
        sorter_(earlier->columns(), context->memory, limit) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (output_.empty()) {
      CO_ASSIGN_OR_RETURN(ColumnBatch batch, co_await NextColumns());
      output_.Set(std::move(batch));
    }
    Batch rows;
    BatchMeter meter;
    output_.TakeRows(&meter, &rows);
    co_return rows;
  }
  Task<absl::StatusOr<ColumnBatch>> NextColumns() override {
    if (!output_.empty()) co_return output_.TakeAll();
    if (earlier_ != nullptr) CO_RETURN_IF_ERROR(co_await ReadAll());
    co_return co_await sorter_.Take(width_);
  }
  bool by_column() const override { return true; }
  bool ended() const override {
    return earlier_ == nullptr && output_.empty() && sorter_.remaining() == 0;
  }

 private:
  Task<absl::Status> ReadAll() {
    CO_RETURN_IF_ERROR(Guarded([&] { return earlier_->Finish(); }));
    while (earlier_->remaining() > 0) {
      CO_ASSIGN_OR_RETURN(const Batch rows,
                          Guarded([&] { return earlier_->TakeBatch(keys_.keyed_width()); }));
      CO_RETURN_IF_ERROR(co_await sorter_.Add(ColumnBatch::OfRows(rows, keys_.keyed_width())));
    }
    std::exchange(earlier_, nullptr)->Rewind();
    while (!input_.ended()) {
      CO_ASSIGN_OR_RETURN(ColumnBatch batch, co_await input_.NextColumns());
      if (batch.selected.empty()) break;
      PendingColumns rows;
      for (rows.Set(std::move(batch)); !rows.empty();) {
        absl::Status error;
        ColumnBatch keyed;
        CO_RETURN_IF_ERROR(
            Guarded([&] { keyed = keys_.Take(On(&context_, nullptr), &rows, &error); }));
        CO_RETURN_IF_ERROR(error);
        CO_RETURN_IF_ERROR(co_await sorter_.Add(std::move(keyed)));
      }
    }
    co_return co_await sorter_.Finish();
  }

  const size_t width_;
  const KeyColumns keys_;
  RowSorter* earlier_;  // Null once its rows are in `sorter_`.
  Cursor& input_;
  const ExecutionContext& context_;
  ColumnSorter sorter_;
  PendingColumns output_;
};

}  // namespace

CursorPtr OpenLongSort(const SortPlan& plan, size_t limit, RowSorter* earlier, Cursor* input,
                       const ExecutionContext* context) {
  return std::make_unique<LongSortCursor>(plan, limit, earlier, input, context);
}

}  // namespace sql
