// Nested loop join, for any condition. Each left row is tested against all right rows.
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/joined_rows.h"
#include "sql/engine/exec/pacing.h"
#include "sql/engine/exec/spill/kept_buffer.h"
#include "sql/engine/exec/spill/row_store.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

class NestedLoopCursor final : public Cursor {
 public:
  NestedLoopCursor(const NestedLoopPlan* plan, ExecutionContext* context)
      : plan_(*plan),
        left_(OpenPlan(*plan->left, context)),
        right_(OpenPlan(*plan->right, context)),
        joined_(plan->kind, plan->condition.get(), plan->left->output.size(),
                plan->right->output.size(), context),
        meter_(plan->condition, left_.get()),
        rows_(context->memory) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (!begun_) CO_RETURN_IF_ERROR(co_await ReadRight());
    begun_ = true;
    const size_t enough = std::exchange(enough_, kBatchRows);
    Batch batch;
    while (!meter_.IsFull(batch) && !left_ended_) {
      if (!in_row_ && next_left_ == left_rows_.size()) {
        if (batch.size() >= enough) break;
        CO_ASSIGN_OR_RETURN(left_rows_, co_await left_->Next());
        next_left_ = 0;
        left_ended_ = left_rows_.empty();
        continue;
      }
      CO_RETURN_IF_ERROR(Guarded([&] { return Join(&batch); }));
      if (joined_.waits()) co_await joined_.Wait();
    }
    if (left_ended_ && joined_.keeps_unmatched_right()) CO_RETURN_IF_ERROR(AddUnmatched(&batch));
    co_return batch;
  }
  bool TakeHints(const CursorHints& hints) override {
    if (hints.rows) enough_ = ExpectOfLeftInput(*hints.rows, *plan_.left, left_.get());
    return hints.alternate && meter_.Alternate(left_->Hint({.alternate = true}));
  }
  bool Rewind() override {
    if (!left_->Rewind() || !right_->Rewind()) return false;
    meter_ = JoinMeter(plan_.condition, left_.get());
    joined_.Rewind();
    begun_ = left_ended_ = in_row_ = false;
    next_left_ = candidate_ = next_unmatched_ = 0;
    enough_ = kBatchRows;
    ClearBuffer(&matched_);
    ClearBuffer(&left_rows_);
    rows_.Rewind();
    reader_.Rewind();
    return true;
  }

 private:
  Task<absl::Status> ReadRight() {
    for (;;) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await right_->Next());
      if (batch.empty()) break;
      for (Row& row : batch) CO_RETURN_IF_ERROR(rows_.Add(std::move(row)));
    }
    matched_.resize(rows_.size());
    co_return absl::OkStatus();
  }

  // Joins one left row, and pauses if the batch fills up or the condition waits.
  absl::Status Join(Batch* batch) {
    if (!in_row_) joined_.Begin(std::move(left_rows_[next_left_++]));
    if (!in_row_) candidate_ = 0;
    in_row_ = true;
    for (; candidate_ < rows_.size() && !joined_.decided(); ++candidate_) {
      if (meter_.IsFull(*batch)) return absl::OkStatus();
      ASSIGN_OR_RETURN(const Row* const right, reader_.Get(candidate_));
      ASSIGN_OR_RETURN(const bool matches, joined_.Show(*right, batch));
      if (joined_.waits()) return absl::OkStatus();
      if (matches) matched_[candidate_] = true;
    }
    in_row_ = false;
    joined_.End(batch);
    return absl::OkStatus();
  }

  absl::Status AddUnmatched(Batch* batch) {
    for (; next_unmatched_ < rows_.size() && !meter_.IsFull(*batch); ++next_unmatched_) {
      if (matched_[next_unmatched_]) continue;
      ASSIGN_OR_RETURN(const Row* const right, reader_.Get(next_unmatched_));
      batch->push_back(joined_.WithoutLeft(*right));
    }
    return absl::OkStatus();
  }

  const NestedLoopPlan& plan_;
  const CursorPtr left_;
  const CursorPtr right_;
  bool begun_ = false;
  std::vector<bool> matched_;
  JoinedRows joined_;
  JoinMeter meter_;
  size_t enough_ = kBatchRows;  // The next batch may end at this many rows.
  Batch left_rows_;
  size_t next_left_ = 0;
  bool left_ended_ = false;
  bool in_row_ = false;  // The current left row is only partly joined.
  size_t candidate_ = 0;
  size_t next_unmatched_ = 0;
  RowStore rows_;  // The right rows.
  RowStore::Reader reader_{&rows_};
};

}  // namespace

CursorPtr OpenStep(const NestedLoopPlan& node, ExecutionContext* context) {
  return std::make_unique<NestedLoopCursor>(&node, context);
}

}  // namespace sql
