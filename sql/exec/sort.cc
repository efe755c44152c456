// ORDER BY. With a limit of n rows, at most about 2n rows stay in memory.
#include <algorithm>
#include <limits>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/memory_hold.h"
#include "sql/exec/row_order.h"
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
        memory_(context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (!sorted_) {
      CO_RETURN_IF_ERROR(co_await ReadAll());
      sorted_ = true;
    }
    Batch batch = TakeBatch(&rows_, &next_);
    for (Row& row : batch) order_.DropKeys(&row);
    co_return batch;
  }

 private:
  Task<absl::Status> ReadAll();
  absl::Status Add(Batch batch);
  void KeepFirst();

  const SortPlan& plan_;
  const CursorPtr input_;
  const ExecutionContext& context_;
  const RowOrder order_;
  MemoryHold memory_;
  size_t wanted_ = std::numeric_limits<size_t>::max();
  bool sorted_ = false;
  // The first `kept_` rows are sorted. Once they reach the limit, a row is added only if it sorts
  // before the last of them.
  std::vector<Row> rows_;
  size_t kept_ = 0;
  size_t next_ = 0;
};

Task<absl::Status> SortCursor::ReadAll() {
  CO_ASSIGN_OR_RETURN(const std::optional<uint64_t> limit, LimitOf(plan_.limit, &context_));
  wanted_ = limit.value_or(wanted_);
  while (wanted_ > 0) {
    CO_ASSIGN_OR_RETURN(Batch batch, co_await input_->Next());
    if (batch.empty()) break;
    CO_RETURN_IF_ERROR(Guarded([&] { return Add(std::move(batch)); }));
  }
  co_return Guarded([&] { KeepFirst(); });
}

absl::Status SortCursor::Add(Batch batch) {
  for (Row& row : batch) {
    RETURN_IF_ERROR(order_.AddKeys(&row));
    if (kept_ == wanted_ && order_.Compare(row, rows_[kept_ - 1]) >= 0) continue;
    RETURN_IF_ERROR(memory_.Take(BytesOf(row)));
    rows_.push_back(std::move(row));
  }
  if (rows_.size() / 2 > wanted_ && rows_.size() > kBatchRows) KeepFirst();
  return absl::OkStatus();
}

void SortCursor::KeepFirst() {
  order_.Sort(&rows_);
  kept_ = std::min(wanted_, rows_.size());
  for (size_t i = kept_; i < rows_.size(); ++i) memory_.Give(BytesOf(rows_[i]));
  rows_.resize(kept_);
}

}  // namespace

CursorPtr OpenStep(const SortPlan& node, ExecutionContext* context) {
  return std::make_unique<SortCursor>(&node, context);
}

}  // namespace sql
