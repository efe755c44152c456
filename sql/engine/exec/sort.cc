// ORDER BY. With a limit of n rows, at most about 2n rows stay in memory.
//
// An input that comes sorted by the first keys is sorted in parts, each of which ends where these
// keys change. So the step reads little more than its caller takes.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/exec/long_sort.h"
#include "sql/engine/exec/row_order.h"
#include "sql/engine/exec/scan/nearest_scan.h"
#include "sql/engine/exec/scan/scan_hints.h"
#include "sql/engine/exec/spill/kept_buffer.h"
#include "sql/engine/exec/spill/row_sorter.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

class SortCursor final : public Cursor {
 public:
  SortCursor(const SortPlan* plan, ExecutionContext* context)
      : plan_(*plan),
        input_(plan->nearest != nullptr ? OpenNearestInput(*plan, context)
                                        : OpenPlan(*plan->input, context)),
        context_(*context),
        order_(&plan->keys, plan->input->output.size(), context),
        sorter_(order_.columns(), context->memory) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (!is_last_part_ && sorter_.remaining() == 0) CO_RETURN_IF_ERROR(co_await SortPart());
    if (long_sort_ != nullptr) co_return co_await long_sort_->Next();
    co_return Guarded([&] { return sorter_.TakeBatch(plan_.input->output.size()); });
  }
  Task<absl::StatusOr<ColumnBatch>> NextColumns() override {
    return long_sort_ != nullptr ? long_sort_->NextColumns() : Cursor::NextColumns();
  }
  bool by_column() const override { return long_sort_ != nullptr; }
  bool ended() const override {
    return long_sort_ != nullptr ? long_sort_->ended() : is_last_part_ && sorter_.remaining() == 0;
  }
  bool TakeHints(const CursorHints& hints) override {
    if (hints.rows) part_rows_ = std::clamp<size_t>(*hints.rows, 1, kBatchRows);
    return false;
  }
  bool Rewind() override {
    long_sort_.reset();
    sorter_.Rewind();
    begun_ = is_last_part_ = false;
    part_rows_ = kBatchRows;
    edge_.clear();
    ClearBuffer(&later_);
    return input_->Rewind();
  }

 private:
  Task<absl::Status> SortPart();
  absl::Status Begin();
  // Adds the rows that belong to the current part, and leaves the others in `later_`.
  absl::Status Add(Batch batch);

  const SortPlan& plan_;
  const CursorPtr input_;
  const ExecutionContext& context_;
  const RowOrder order_;
  RowSorter sorter_;
  bool begun_ = false;
  bool is_last_part_ = false;
  std::optional<uint64_t> limit_;
  // A part of a presorted input has this many rows, and those that tie with the last of them.
  uint64_t part_rows_ = kBatchRows;
  uint64_t added_ = 0;
  Row edge_;  // The last row that was needed, once it has been read.
  Batch later_;
  CursorPtr long_sort_;
};

absl::Status SortCursor::Begin() {
  ASSIGN_OR_RETURN(limit_, LimitOf(plan_.limit, &context_));
  const auto is_column = [](const SortKey& key) {
    return As<ColumnRef>(key.expression) != nullptr;
  };
  if (plan_.presorted > 0) {
    part_rows_ = limit_.value_or(part_rows_);
    if (part_rows_ < kBatchRows) input_->Hint({.rows = part_rows_ + 1});
  } else if (limit_ && *limit_ > 0 && *limit_ <= kBatchRows &&
             std::ranges::all_of(plan_.keys, is_column)) {
    const TopRows top{.order = order_.columns(), .count = *limit_};
    input_->Hint({.top = &top});
  }
  return absl::OkStatus();
}

Task<absl::Status> SortCursor::SortPart() {
  if (std::exchange(begun_, true)) {
    sorter_.Rewind();
    part_rows_ = std::min<uint64_t>(2 * part_rows_, kBatchRows);
  } else {
    CO_RETURN_IF_ERROR(Begin());
  }
  is_last_part_ = true;
  if (limit_ == 0U) co_return absl::OkStatus();
  if (limit_) sorter_.set_limit(*limit_);
  added_ = 0;
  if (!later_.empty()) CO_RETURN_IF_ERROR(Guarded([&] { return Add(std::exchange(later_, {})); }));
  for (size_t read = 0; later_.empty() && !input_->ended();) {
    // Under a limit, most rows are dropped at once, so they are not worth converting.
    if (plan_.presorted == 0 && (input_->by_column() || (!limit_ && read >= kBatchRows))) {
      long_sort_ =
          OpenLongSort(plan_, limit_.value_or(SIZE_MAX), &sorter_, input_.get(), &context_);
      co_return absl::OkStatus();
    }
    CO_ASSIGN_OR_RETURN(Batch batch, co_await input_->Next());
    if (batch.empty()) break;
    read += batch.size();
    CO_RETURN_IF_ERROR(Guarded([&] { return Add(std::move(batch)); }));
  }
  // The first part has all rows within a limit.
  is_last_part_ = later_.empty() || limit_.has_value();
  co_return Guarded([&] { return sorter_.Finish(); });
}

absl::Status SortCursor::Add(Batch batch) {
  const auto presorted = absl::MakeConstSpan(order_.columns()).first(plan_.presorted);
  sorter_.Expect(batch.size());
  for (size_t i = 0; i < batch.size(); ++i) {
    Row& row = batch[i];
    RETURN_IF_ERROR(order_.AddKeys(&row));
    if (!presorted.empty()) {
      if (added_ >= part_rows_ && CompareRows(presorted, edge_, row) != 0) {
        row.resize(plan_.input->output.size());
        later_ = SplitBatch(&batch, i);
        break;
      }
      if (++added_ == part_rows_) edge_ = row;
    }
    RETURN_IF_ERROR(sorter_.Add(std::move(row)));
  }
  return absl::OkStatus();
}

}  // namespace

CursorPtr OpenStep(const SortPlan& node, ExecutionContext* context) {
  return std::make_unique<SortCursor>(&node, context);
}

}  // namespace sql
