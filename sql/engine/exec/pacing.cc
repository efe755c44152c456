#include "sql/engine/exec/pacing.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/kept_rows.h"
#include "sql/engine/exec/spill/kept_buffer.h"
#include "sql/engine/exec/spill/row_store.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/plan/trees/step_parts.h"

namespace sql {

using runtime::Task;

namespace {

class OneByOneCursor final : public Cursor {
 public:
  explicit OneByOneCursor(CursorPtr input) : input_(std::move(input)) {
    input_->Hint({.alternate = true});
  }

  Task<absl::StatusOr<Batch>> Next() override {
    if (run_.next == rows_.size()) {
      CO_ASSIGN_OR_RETURN(rows_, co_await input_->Next());
      run_.next = 0;
    }
    Batch one;
    if (!rows_.empty()) one.push_back(std::move(rows_[run_.next++]));
    co_return one;
  }
  bool TakeHints(const CursorHints& hints) override {
    input_->Hint({.rows = hints.rows});
    return true;
  }
  bool Rewind() override {
    if (!input_->Rewind()) return false;
    run_ = {};
    ClearBuffer(&rows_);
    input_->Hint({.alternate = true});
    return true;
  }

 private:
  const CursorPtr input_;

  // Rewind() empties this, and keeps its memory for the next run.
  Batch rows_;

  struct RunState {
    size_t next = 0;
  } run_;
};

class AllFirstCursor final : public Cursor {
 public:
  AllFirstCursor(CursorPtr input, const ExecutionContext* context)
      : input_(std::move(input)), rows_(context->memory) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (!std::exchange(run_.begun, true)) {
      CO_RETURN_IF_ERROR(co_await StoreAll(input_.get(), &rows_));
      RewindOrClose(&input_);
    }
    co_return rows_.TakeBatch(&run_.next);
  }
  bool Rewind() override {
    run_ = {};
    rows_.Rewind();
    return input_ != nullptr && input_->Rewind();
  }

 private:
  CursorPtr input_;  // May be null once it has been read.

  // Rewind() empties this, and keeps its memory for the next run.
  RowStore rows_;

  struct RunState {
    bool begun = false;
    size_t next = 0;
  } run_;
};

}  // namespace

bool RunHasEffects(const Plan& plan, const ExecutionContext& context) {
  if (!context.has_volatile_calls && !context.row_by_row) return false;
  const auto is_volatile = [](const Call* call) {
    return call->function->volatility == Volatility::kVolatile;
  };
  std::set<size_t> seen;
  for (std::vector<const Plan*> open = {&plan}; !open.empty();) {
    const Plan& step = *open.back();
    open.pop_back();
    if (!seen.insert(step.step).second) continue;
    if (IsWriteStep(step)) {
      if (context.row_by_row) return true;
      continue;
    }
    // A step above this plan supplies the query, so its calls are unknown.
    const auto* const common = std::get_if<CommonTablePlan>(&step.node);
    if (common != nullptr && common->query == nullptr) return true;
    const StepParts parts = PartsOfStep(step);
    if (std::ranges::any_of(parts.calls, is_volatile)) return true;
    open.insert(open.end(), parts.plans.begin(), parts.plans.end());
  }
  return false;
}

size_t ExpectOfLeftInput(size_t rows, const Plan& plan, Cursor* left) {
  constexpr double kLeftRowsForOneMax = 4;
  if (rows == 0 || rows >= kBatchRows || plan.rows > kLeftRowsForOneMax * static_cast<double>(rows))
    return kBatchRows;
  left->Hint({.rows = std::max(rows, static_cast<size_t>(plan.rows)) + 1});
  return rows;
}

CursorPtr OneByOne(CursorPtr input) { return std::make_unique<OneByOneCursor>(std::move(input)); }

CursorPtr AllFirst(CursorPtr input, const ExecutionContext* context) {
  return std::make_unique<AllFirstCursor>(std::move(input), context);
}

}  // namespace sql
