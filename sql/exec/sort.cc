// ORDER BY. With a limit of n rows, at most about 2n rows stay in memory.
#include <algorithm>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/row_order.h"
#include "sql/exec/scan/scan_hints.h"
#include "sql/exec/spill/row_sorter.h"
#include "sql/exec/step.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

class SortCursor final : public Cursor {
 public:
  SortCursor(const SortPlan* plan, ExecutionContext* context)
      : plan_(*plan),
        input_(OpenPlan(*plan->input, context)),
        context_(*context),
        order_(&plan->keys, plan->input->output.size(), context),
        sorter_(order_.columns(), context->memory) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (!sorted_) {
      CO_RETURN_IF_ERROR(co_await ReadAll());
      sorted_ = true;
    }
    co_return Guarded([&] { return sorter_.TakeBatch(plan_.input->output.size()); });
  }
  bool ended() const override { return sorted_ && sorter_.remaining() == 0; }
  bool Rewind() override {
    sorter_.Rewind();
    sorted_ = false;
    return input_->Rewind();
  }

 private:
  Task<absl::Status> ReadAll();
  absl::Status Add(Batch batch);

  const SortPlan& plan_;
  const CursorPtr input_;
  const ExecutionContext& context_;
  const RowOrder order_;
  RowSorter sorter_;
  bool sorted_ = false;
};

Task<absl::Status> SortCursor::ReadAll() {
  CO_ASSIGN_OR_RETURN(const std::optional<uint64_t> limit, LimitOf(plan_.limit, &context_));
  if (limit == 0u) co_return absl::OkStatus();
  if (limit) sorter_.set_limit(*limit);
  const auto is_column = [](const SortKey& key) {
    return As<ColumnRef>(key.expression) != nullptr;
  };
  if (limit && *limit <= kBatchRows && std::ranges::all_of(plan_.keys, is_column)) {
    input_->ExpectTop({.order = order_.columns(), .count = *limit});
  }
  while (!input_->ended()) {
    CO_ASSIGN_OR_RETURN(Batch batch, co_await input_->Next());
    if (batch.empty()) break;
    CO_RETURN_IF_ERROR(Guarded([&] { return Add(std::move(batch)); }));
  }
  co_return Guarded([&] { return sorter_.Finish(); });
}

absl::Status SortCursor::Add(Batch batch) {
  sorter_.Expect(batch.size());
  for (Row& row : batch) {
    RETURN_IF_ERROR(order_.AddKeys(&row));
    RETURN_IF_ERROR(sorter_.Add(std::move(row)));
  }
  return absl::OkStatus();
}

}  // namespace

CursorPtr OpenStep(const SortPlan& node, ExecutionContext* context) {
  return std::make_unique<SortCursor>(&node, context);
}

}  // namespace sql
