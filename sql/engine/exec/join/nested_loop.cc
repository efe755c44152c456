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
        rows_(context->memory) {
    run_.meter = JoinMeter(plan_.condition, left_.get());
  }

  Task<absl::StatusOr<Batch>> Next() override {
    if (!run_.begun) CO_RETURN_IF_ERROR(co_await ReadRight());
    run_.begun = true;
    const size_t enough = std::exchange(run_.enough, kBatchRows);
    Batch batch;
    while (!run_.meter.IsFull(batch) && !run_.left_ended) {
      if (!run_.in_row && run_.next_left == left_rows_.size()) {
        if (batch.size() >= enough) break;
        CO_ASSIGN_OR_RETURN(left_rows_, co_await left_->Next());
        run_.next_left = 0;
        run_.left_ended = left_rows_.empty();
        continue;
      }
      CO_RETURN_IF_ERROR(Guarded([&] { return Join(&batch); }));
      if (joined_.waits()) co_await joined_.Wait();
    }
    if (run_.left_ended && joined_.keeps_unmatched_right())
      CO_RETURN_IF_ERROR(AddUnmatched(&batch));
    co_return batch;
  }
  bool TakeHints(const CursorHints& hints) override {
    if (hints.rows) run_.enough = ExpectOfLeftInput(*hints.rows, *plan_.left, left_.get());
    return hints.alternate && run_.meter.Alternate(left_->Hint({.alternate = true}));
  }
  bool Rewind() override {
    if (!left_->Rewind() || !right_->Rewind()) return false;
    run_ = {};
    run_.meter = JoinMeter(plan_.condition, left_.get());
    joined_.Rewind();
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
    if (!run_.in_row) joined_.Begin(std::move(left_rows_[run_.next_left++]));
    if (!run_.in_row) run_.candidate = 0;
    run_.in_row = true;
    for (; run_.candidate < rows_.size() && !joined_.decided(); ++run_.candidate) {
      if (run_.meter.IsFull(*batch)) return absl::OkStatus();
      ASSIGN_OR_RETURN(const Row* const right, reader_.Get(run_.candidate));
      ASSIGN_OR_RETURN(const bool matches, joined_.Show(*right, batch));
      if (joined_.waits()) return absl::OkStatus();
      if (matches) matched_[run_.candidate] = true;
    }
    run_.in_row = false;
    joined_.End(batch);
    return absl::OkStatus();
  }

  absl::Status AddUnmatched(Batch* batch) {
    for (; run_.next_unmatched < rows_.size() && !run_.meter.IsFull(*batch);
         ++run_.next_unmatched) {
      if (matched_[run_.next_unmatched]) continue;
      ASSIGN_OR_RETURN(const Row* const right, reader_.Get(run_.next_unmatched));
      batch->push_back(joined_.WithoutLeft(*right));
    }
    return absl::OkStatus();
  }

  const NestedLoopPlan& plan_;
  const CursorPtr left_;
  const CursorPtr right_;

  // Rewind() empties these, and keeps their memory for the next run.
  std::vector<bool> matched_;
  JoinedRows joined_;
  Batch left_rows_;
  RowStore rows_;  // The right rows.
  RowStore::Reader reader_{&rows_};

  struct RunState {
    bool begun = false;
    JoinMeter meter;
    size_t enough = kBatchRows;  // The next batch may end at this many rows.
    size_t next_left = 0;
    bool left_ended = false;
    bool in_row = false;  // The current left row is only partly joined.
    size_t candidate = 0;
    size_t next_unmatched = 0;
  } run_;
};

}  // namespace

CursorPtr OpenStep(const NestedLoopPlan& node, ExecutionContext* context) {
  return std::make_unique<NestedLoopCursor>(&node, context);
}

}  // namespace sql
