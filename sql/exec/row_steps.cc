// The steps that look at one row at a time: VALUES, filters, LIMIT, UNION ALL.
#include <algorithm>
#include <limits>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/spill/batch_meter.h"
#include "sql/exec/step.h"
#include "sql/exec/waiting_calls.h"
#include "sql/plan/attribute.h"
#include "sql/types/error.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

absl::Status KeepWhere(const Expression& condition, const ExecutionContext* context, Batch* rows) {
  size_t kept = 0;
  for (size_t i = 0; i < rows->size(); ++i) {
    ASSIGN_OR_RETURN(const bool holds, Holds(condition, On(context, &(*rows)[i])));
    if (!holds) continue;
    if (kept != i) (*rows)[kept] = std::move((*rows)[i]);
    ++kept;
  }
  rows->resize(kept);
  return absl::OkStatus();
}

Batch SplitBatch(Batch* rows, size_t first) {
  Batch rest(std::make_move_iterator(rows->begin() + static_cast<ptrdiff_t>(first)),
             std::make_move_iterator(rows->end()));
  rows->resize(first);
  return rest;
}

Batch TakeBatch(std::vector<Row>* rows, size_t* next) {
  Batch batch;
  batch.reserve(std::min(kBatchRows, rows->size() - *next));
  BatchMeter meter;
  while (*next < rows->size() && !meter.IsFull(batch))
    batch.push_back(std::move((*rows)[(*next)++]));
  return batch;
}

namespace {

absl::StatusOr<std::optional<uint64_t>> CountOf(const ExpressionPtr& count,
                                                const ExecutionContext* context,
                                                absl::string_view sqlstate,
                                                absl::string_view name) {
  if (count == nullptr) return std::nullopt;
  ASSIGN_OR_RETURN(const Datum value, Evaluate(*count, On(context, nullptr)));
  if (value.is_null()) return std::nullopt;
  if (!IsHeldAs(kBigintType, value)) return InternalError("a row count is not an integer");
  if (value.integer() < 0) {
    return SqlError(sqlstate, absl::StrCat(name, " must not be negative"), count->position);
  }
  return static_cast<uint64_t>(value.integer());
}

class ValuesCursor final : public Cursor {
 public:
  ValuesCursor(const ValuesPlan* plan, const ExecutionContext* context)
      : plan_(*plan), context_(*context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    Batch batch;
    for (BatchMeter meter; next_ < plan_.rows.size() && !meter.IsFull(batch); ++next_) {
      CO_ASSIGN_OR_RETURN(Row row,
                          co_await EvaluateAllWaiting(&plan_.rows[next_], nullptr, &context_));
      batch.push_back(std::move(row));
    }
    co_return batch;
  }

 private:
  const ValuesPlan& plan_;
  const ExecutionContext& context_;
  size_t next_ = 0;
};

class FilterCursor final : public Cursor {
 public:
  FilterCursor(const FilterPlan* plan, CursorPtr input, const ExecutionContext* context)
      : condition_(*plan->condition), input_(std::move(input)), context_(*context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    for (;;) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await input_->Next());
      if (batch.empty()) co_return batch;
      CO_RETURN_IF_ERROR(KeepWhere(condition_, &context_, &batch));
      if (!batch.empty()) co_return batch;
    }
  }
  void Expect(size_t rows) override { input_->Expect(rows); }

 private:
  const Expression& condition_;
  const CursorPtr input_;
  const ExecutionContext& context_;
};

// A filter with effects, such as WHERE pg_try_advisory_lock(id). It returns one row at a time, so
// it tests no more rows than its reader takes.
class WaitingFilterCursor final : public Cursor {
 public:
  WaitingFilterCursor(const FilterPlan* plan, CursorPtr input, const ExecutionContext* context)
      : condition_(*plan->condition), input_(std::move(input)), context_(*context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    for (;;) {
      if (next_ == rows_.size()) {
        CO_ASSIGN_OR_RETURN(rows_, co_await input_->Next());
        next_ = 0;
        if (rows_.empty()) co_return Batch();
      }
      const Row& row = rows_[next_++];
      CO_ASSIGN_OR_RETURN(const Datum holds,
                          co_await EvaluateWaiting(&condition_, &row, &context_));
      if (IsTrue(holds)) co_return Batch(1, row);
    }
  }
  void Expect(size_t rows) override { input_->Expect(rows); }

 private:
  const Expression& condition_;
  const CursorPtr input_;
  const ExecutionContext& context_;
  Batch rows_;
  size_t next_ = 0;
};

class LimitCursor final : public Cursor {
 public:
  LimitCursor(const LimitPlan* plan, ExecutionContext* context)
      : plan_(*plan), input_(OpenPlan(*plan->input, context)), context_(*context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (!begun_) CO_RETURN_IF_ERROR(Begin());
    while (left_ > 0) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await input_->Next());
      if (batch.empty()) break;
      const size_t skipped = std::min<uint64_t>(skip_, batch.size());
      skip_ -= skipped;
      batch.erase(batch.begin(), batch.begin() + static_cast<ptrdiff_t>(skipped));
      if (batch.size() > left_) batch.resize(left_);
      left_ -= batch.size();
      if (!batch.empty()) co_return batch;
    }
    left_ = 0;
    co_return Batch();
  }
  void Expect(size_t rows) override { expected_ = rows; }

 private:
  absl::Status Begin() {
    begun_ = true;
    ASSIGN_OR_RETURN(const std::optional<uint64_t> count, LimitOf(plan_.count, &context_));
    ASSIGN_OR_RETURN(const std::optional<uint64_t> offset,
                     CountOf(plan_.offset, &context_, sqlstate::kInvalidOffset, "OFFSET"));
    left_ = count.value_or(left_);
    skip_ = offset.value_or(0);
    const uint64_t wanted = std::min<uint64_t>(left_, expected_);
    if (wanted < kBatchRows && skip_ < kBatchRows) input_->Expect(wanted + skip_);
    return absl::OkStatus();
  }

  const LimitPlan& plan_;
  const CursorPtr input_;
  const ExecutionContext& context_;
  size_t expected_ = std::numeric_limits<size_t>::max();
  bool begun_ = false;
  uint64_t left_ = std::numeric_limits<uint64_t>::max();
  uint64_t skip_ = 0;
};

class AppendCursor final : public Cursor {
 public:
  AppendCursor(const AppendPlan* plan, ExecutionContext* context) {
    for (const PlanPtr& input : plan->inputs) inputs_.push_back(OpenPlan(*input, context));
  }

  Task<absl::StatusOr<Batch>> Next() override {
    for (; next_ < inputs_.size(); ++next_) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await inputs_[next_]->Next());
      if (!batch.empty()) co_return batch;
      inputs_[next_].reset();
    }
    co_return Batch();
  }
  void Expect(size_t rows) override {
    for (const CursorPtr& input : inputs_) input->Expect(rows);
  }

 private:
  std::vector<CursorPtr> inputs_;
  size_t next_ = 0;
};

}  // namespace

absl::StatusOr<std::optional<uint64_t>> LimitOf(const ExpressionPtr& limit,
                                                const ExecutionContext* context) {
  return CountOf(limit, context, sqlstate::kInvalidLimit, "LIMIT");
}

CursorPtr OpenStep(const ValuesPlan& node, ExecutionContext* context) {
  return std::make_unique<ValuesCursor>(&node, context);
}
CursorPtr OpenFilter(const FilterPlan& node, CursorPtr input, ExecutionContext* context) {
  if (Waits(*node.condition))
    return std::make_unique<WaitingFilterCursor>(&node, std::move(input), context);
  return std::make_unique<FilterCursor>(&node, std::move(input), context);
}
CursorPtr OpenStep(const FilterPlan& node, ExecutionContext* context) {
  return OpenFilter(node, OpenPlan(*node.input, context), context);
}
CursorPtr OpenStep(const LimitPlan& node, ExecutionContext* context) {
  return std::make_unique<LimitCursor>(&node, context);
}
CursorPtr OpenStep(const AppendPlan& node, ExecutionContext* context) {
  return std::make_unique<AppendCursor>(&node, context);
}

}  // namespace sql
