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
    if (!run_.is_last_part && sorter_.remaining() == 0) CO_RETURN_IF_ERROR(co_await SortPart());
    if (run_.long_sort != nullptr) co_return co_await run_.long_sort->Next();
    co_return Guarded([&] { return sorter_.TakeBatch(plan_.input->output.size()); });
  }
  Task<absl::StatusOr<ColumnBatch>> NextColumns() override {
    return run_.long_sort != nullptr ? run_.long_sort->NextColumns() : Cursor::NextColumns();
  }
  bool by_column() const override { return run_.long_sort != nullptr; }
  bool ended() const override {
    return run_.long_sort != nullptr ? run_.long_sort->ended()
                                     : run_.is_last_part && sorter_.remaining() == 0;
  }
  bool TakeHints(const CursorHints& hints) override {
    if (hints.rows) run_.part_rows = std::clamp<size_t>(*hints.rows, 1, kBatchRows);
    return false;
  }
  bool Rewind() override {
    run_ = {};
    sorter_.Rewind();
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

  // Rewind() empties these, and keeps their memory for the next run.
  RowSorter sorter_;
  Batch later_;

  struct RunState {
    bool begun = false;
    bool is_last_part = false;
    std::optional<uint64_t> limit;
    // A part of a presorted input has this many rows, and those that tie with the last of them.
    uint64_t part_rows = kBatchRows;
    uint64_t added = 0;
    Row edge;  // The last row that was needed, once it has been read.
    CursorPtr long_sort;
  } run_;
};

absl::Status SortCursor::Begin() {
  ASSIGN_OR_RETURN(run_.limit, LimitOf(plan_.limit, &context_));
  const auto is_column = [](const SortKey& key) {
    return As<ColumnRef>(key.expression) != nullptr;
  };
  if (plan_.presorted > 0) {
    run_.part_rows = run_.limit.value_or(run_.part_rows);
    if (run_.part_rows < kBatchRows) input_->Hint({.rows = run_.part_rows + 1});
  } else if (run_.limit && *run_.limit > 0 && *run_.limit <= kBatchRows &&
             std::ranges::all_of(plan_.keys, is_column)) {
    const TopRows top{.order = order_.columns(), .count = *run_.limit};
    input_->Hint({.top = &top});
  }
  return absl::OkStatus();
}

Task<absl::Status> SortCursor::SortPart() {
  if (std::exchange(run_.begun, true)) {
    sorter_.Rewind();
    run_.part_rows = std::min<uint64_t>(2 * run_.part_rows, kBatchRows);
  } else {
    CO_RETURN_IF_ERROR(Begin());
  }
  run_.is_last_part = true;
  if (run_.limit == 0U) co_return absl::OkStatus();
  if (run_.limit) sorter_.set_limit(*run_.limit);
  run_.added = 0;
  if (!later_.empty()) CO_RETURN_IF_ERROR(Guarded([&] { return Add(std::exchange(later_, {})); }));
  for (size_t read = 0; later_.empty() && !input_->ended();) {
    // Under a limit, most rows are dropped at once, so they are not worth converting.
    if (plan_.presorted == 0 && (input_->by_column() || (!run_.limit && read >= kBatchRows))) {
      run_.long_sort =
          OpenLongSort(plan_, run_.limit.value_or(SIZE_MAX), &sorter_, input_.get(), &context_);
      co_return absl::OkStatus();
    }
    CO_ASSIGN_OR_RETURN(Batch batch, co_await input_->Next());
    if (batch.empty()) break;
    read += batch.size();
    CO_RETURN_IF_ERROR(Guarded([&] { return Add(std::move(batch)); }));
  }
  // The first part has all rows within a limit.
  run_.is_last_part = later_.empty() || run_.limit.has_value();
  co_return Guarded([&] { return sorter_.Finish(); });
}

absl::Status SortCursor::Add(Batch batch) {
  const auto presorted = absl::MakeConstSpan(order_.columns()).first(plan_.presorted);
  sorter_.Expect(batch.size());
  for (size_t i = 0; i < batch.size(); ++i) {
    Row& row = batch[i];
    RETURN_IF_ERROR(order_.AddKeys(&row));
    if (!presorted.empty()) {
      if (run_.added >= run_.part_rows && CompareRows(presorted, run_.edge, row) != 0) {
        row.resize(plan_.input->output.size());
        later_ = SplitBatch(&batch, i);
        break;
      }
      if (++run_.added == run_.part_rows) run_.edge = row;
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
