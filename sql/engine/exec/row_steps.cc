// The steps that look at one row at a time: VALUES, filters, LIMIT, UNION ALL.
#include <algorithm>
#include <array>
#include <limits>
#include <memory>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/column_flow.h"
#include "sql/engine/exec/key_table.h"
#include "sql/engine/exec/read_ahead.h"
#include "sql/engine/exec/scan/shard_work.h"
#include "sql/engine/exec/spill/batch_meter.h"
#include "sql/engine/exec/spill/kept_buffer.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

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

// Interprets `value`, which is the result of `count`.
absl::StatusOr<std::optional<uint64_t>> CountOf(const ExpressionPtr& count, const Datum& value,
                                                absl::string_view sqlstate,
                                                absl::string_view name) {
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
    for (BatchMeter meter;
         run_.next < plan_.rows.size() && batch.size() < run_.rows_max && !meter.IsFull(batch);
         ++run_.next) {
      RowEvaluator values(&plan_.rows[run_.next], On(&context_, nullptr));
      if (!values.Run()) co_await values.Finish();
      CO_ASSIGN_OR_RETURN(batch.emplace_back(), values.TakeRow());
    }
    co_return batch;
  }
  bool ended() const override { return run_.next == plan_.rows.size(); }
  bool TakeHints(const CursorHints& hints) override {
    if (!hints.alternate) return false;
    // A stable call may read a setting that the trigger of an earlier row changes.
    const auto is_ordered = [this](const ExpressionPtr& value) {
      return HasEffects(value) ||
             (context_.row_by_row && VolatilityOf(*value) != Volatility::kImmutable);
    };
    const auto has_ordered = [&](const auto& row) { return std::ranges::any_of(row, is_ordered); };
    if (plan_.rows.size() > 1 && std::ranges::any_of(plan_.rows, has_ordered)) run_.rows_max = 1;
    return run_.rows_max == 1;
  }
  bool Rewind() override {
    run_ = {};
    return true;
  }

 private:
  const ValuesPlan& plan_;
  const ExecutionContext& context_;

  struct RunState {
    size_t next = 0;
    size_t rows_max = kBatchRows;
  } run_;
};

// A filter with effects, such as WHERE pg_try_advisory_lock(id), returns one row at a time, so it
// tests no more rows than its reader takes.
class FilterCursor final : public TwoFormCursor {
 public:
  FilterCursor(const FilterPlan* plan, CursorPtr input, ExecutionContext* context)
      : condition_(plan->condition),
        input_(std::move(input)),
        context_(*context),
        ahead_(context, [this](size_t item, ExecutionContext* in) { return Rehearse(item, in); }) {
    SetPace();
  }

  bool ended() const override {
    return !has_result() && run_.next == rows_.size() && input_->ended();
  }
  bool TakeHints(const CursorHints& hints) override {
    run_.is_paced |= hints.sets_pace();
    if (hints.rows) {
      if (Waits(*condition_)) run_.rows_max = std::clamp<size_t>(*hints.rows, 1, run_.rows_max);
      ahead_.Expect(*hints.rows);
    }
    const CursorHints passed{.rows = hints.rows,
                             .alternate = hints.alternate && !has_effects_,
                             .any_order = hints.any_order && RunsByBatch(*condition_)};
    return input_->Hint(passed) || has_effects_;
  }
  Task<absl::StatusOr<bool>> Delegate(ShardWork* work) override {
    if (Waits(*condition_)) co_return false;
    CO_ASSIGN_OR_RETURN(const bool described, co_await input_->Delegate(work));
    work->steps.push_back({.kind = PassStep::Kind::kFilter, .condition = condition_});
    co_return described;
  }
  bool Rewind() override {
    if (!input_->Rewind()) return false;
    run_ = {};
    ClearBuffer(&rows_);
    DropResult();
    ahead_.Rewind();
    SetPace();
    return true;
  }

 private:
  Task<absl::StatusOr<Batch>> NextByRow() override {
    Batch kept;
    while (kept.empty()) {
      if (run_.next == rows_.size()) {
        ahead_.Reset();
        // The input may change to columns long before a row passes.
        if (run_.filter == nullptr && ComputesByColumn()) co_return co_await Next();
        CO_ASSIGN_OR_RETURN(rows_, co_await input_->Next());
        run_.next = 0;
        if (rows_.empty()) break;
      }
      for (; run_.next < rows_.size() && kept.size() < run_.rows_max; ++run_.next) {
        Evaluator condition(*condition_, On(&context_, &rows_[run_.next]), Evaluator::Use::kFilter);
        if (!condition.Run()) co_await ahead_.Run(run_.next, rows_.size(), condition.Finish());
        CO_ASSIGN_OR_RETURN(const bool holds, condition.TakeIsTrue());
        if (!holds) continue;
        if (kept.empty()) kept.reserve(std::min(run_.rows_max, rows_.size() - run_.next));
        kept.push_back(std::move(rows_[run_.next]));
      }
    }
    co_return kept;
  }
  bool ComputesByColumn() const override {
    return !run_.is_paced && run_.next == rows_.size() && input_->by_column() &&
           (run_.filter != nullptr || RunsByBatch(*condition_));
  }
  Task<absl::StatusOr<ColumnBatch>> ComputeColumns() override {
    if (run_.filter == nullptr) run_.filter = std::make_unique<BatchFilter>(condition_);
    absl::StatusOr<ColumnBatch> batch = co_await input_->NextColumns();
    if (!batch.ok() || batch->selected.empty()) {
      Stop(batch.status());
      co_return ColumnBatch();
    }
    if (absl::Status error = run_.filter->Narrow(On(&context_, nullptr), &*batch); !error.ok())
      Stop(std::move(error));
    co_return batch;
  }
  void SetPace() {
    run_.rows_max = has_effects_ ? 1 : kBatchRows;
    if (has_effects_) input_->Hint({.alternate = true});
  }
  Task<absl::Status> Rehearse(size_t row, ExecutionContext* context) const {
    Evaluator condition(*condition_, On(context, &rows_[row]), Evaluator::Use::kFilter);
    if (!condition.Run()) co_await condition.Finish();
    co_return condition.TakeIsTrue().status();
  }

  const ExpressionPtr& condition_;
  const bool has_effects_ = HasEffects(condition_);
  const CursorPtr input_;
  const ExecutionContext& context_;
  ReadAhead ahead_;

  // Rewind() empties this, and keeps its memory for the next run.
  Batch rows_;

  struct RunState {
    size_t rows_max = kBatchRows;
    size_t next = 0;
    bool is_paced = false;  // The caller may stop early, or has effects for each row.
    std::unique_ptr<BatchFilter> filter;
  } run_;
};

class LimitCursor final : public Cursor {
 public:
  LimitCursor(const LimitPlan* plan, ExecutionContext* context)
      : plan_(*plan), input_(OpenPlan(*plan->input, context)), context_(*context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    // As in PostgreSQL, OFFSET is computed first.
    for (; run_.counts_known < run_.counts.size(); ++run_.counts_known) {
      const ExpressionPtr& written = run_.counts_known == 0 ? plan_.offset : plan_.count;
      if (written == nullptr) continue;
      Evaluator count(*written, On(&context_, nullptr));
      if (!count.Run()) co_await count.Finish();
      CO_ASSIGN_OR_RETURN(run_.counts[run_.counts_known], count.TakeValue());
    }
    if (!run_.begun) CO_RETURN_IF_ERROR(Begin());
    while (run_.left > 0 || !run_.last_keys.empty()) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await input_->Next());
      if (batch.empty()) break;
      const size_t skipped = std::min<uint64_t>(run_.skip, batch.size());
      run_.skip -= skipped;
      batch.erase(batch.begin(), batch.begin() + static_cast<ptrdiff_t>(skipped));
      size_t taken = std::min<uint64_t>(run_.left, batch.size());
      run_.left -= taken;
      if (run_.left == 0 && !plan_.ties.empty())
        CO_RETURN_IF_ERROR(Guarded([&] { return TakeTies(batch, &taken); }));
      batch.resize(taken);
      if (!batch.empty()) co_return batch;
    }
    run_.left = 0;
    run_.last_keys.clear();
    co_return Batch();
  }
  Task<absl::StatusOr<ColumnBatch>> NextColumns() override {
    return by_column() ? input_->NextColumns() : Cursor::NextColumns();
  }
  // It has passed the offset, and has no limit.
  bool by_column() const override {
    return run_.begun && run_.skip == 0 && run_.counts[1].is_null() && run_.left > 0 &&
           input_->by_column();
  }
  bool ended() const override {
    return run_.begun && ((run_.left == 0 && run_.last_keys.empty()) || input_->ended());
  }
  bool TakeHints(const CursorHints& hints) override {
    run_.expected = hints.rows.value_or(run_.expected);
    return input_->Hint({.alternate = hints.alternate});
  }
  bool Rewind() override {
    run_ = {};
    return input_->Rewind();
  }

 private:
  absl::Status Begin() {
    run_.begun = true;
    ASSIGN_OR_RETURN(const std::optional<uint64_t> count,
                     CountOf(plan_.count, run_.counts[1], sqlstate::kInvalidLimit, "LIMIT"));
    ASSIGN_OR_RETURN(const std::optional<uint64_t> offset,
                     CountOf(plan_.offset, run_.counts[0], sqlstate::kInvalidOffset, "OFFSET"));
    run_.left = count.value_or(run_.left);
    run_.skip = offset.value_or(0);
    // Effects must not run for rows beyond the limit.
    CursorHints hints{.alternate = count.has_value()};
    const uint64_t wanted = std::min<uint64_t>(run_.left, run_.expected);
    if (wanted < kBatchRows && run_.skip < kBatchRows)
      hints.rows = wanted + run_.skip + (plan_.ties.empty() ? 0 : 1);
    input_->Hint(hints);
    return absl::OkStatus();
  }

  // Extends the first `*taken` rows by those that tie with the last row within the count.
  absl::Status TakeTies(const Batch& batch, size_t* taken) {
    if (*taken > 0)
      RETURN_IF_ERROR(EvaluateAll(plan_.ties, &context_, &batch[*taken - 1], &run_.last_keys));
    for (Row keys; *taken < batch.size(); ++*taken) {
      RETURN_IF_ERROR(EvaluateAll(plan_.ties, &context_, &batch[*taken], &keys));
      for (size_t i = 0; i < keys.size(); ++i) {
        if (CompareForSort(plan_.ties[i]->type, {}, keys[i], run_.last_keys[i]) == 0) continue;
        run_.last_keys.clear();
        return absl::OkStatus();
      }
    }
    return absl::OkStatus();
  }

  const LimitPlan& plan_;
  const CursorPtr input_;
  const ExecutionContext& context_;

  struct RunState {
    size_t expected = std::numeric_limits<size_t>::max();
    std::array<Datum, 2> counts;  // The values of OFFSET and LIMIT.
    size_t counts_known = 0;
    bool begun = false;
    uint64_t left = std::numeric_limits<uint64_t>::max();
    uint64_t skip = 0;
    Row last_keys;  // Not empty while further rows may tie.
  } run_;
};

class AppendCursor final : public Cursor, public WorkParts {
 public:
  AppendCursor(const AppendPlan* plan, ExecutionContext* context) : plan_(*plan) {
    for (const PlanPtr& input : plan->inputs) inputs_.push_back(OpenPlan(*input, context));
  }

  Task<absl::StatusOr<Batch>> Next() override {
    for (; run_.next < inputs_.size(); ++run_.next) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await inputs_[run_.next]->Next());
      if (!batch.empty()) co_return batch;
      RewindOrClose(&inputs_[run_.next]);
    }
    co_return Batch();
  }
  Task<absl::StatusOr<ColumnBatch>> NextColumns() override {
    for (; run_.next < inputs_.size(); ++run_.next) {
      CO_ASSIGN_OR_RETURN(ColumnBatch batch, co_await inputs_[run_.next]->NextColumns());
      if (!batch.selected.empty()) co_return batch;
      RewindOrClose(&inputs_[run_.next]);
    }
    co_return ColumnBatch();
  }
  bool by_column() const override {
    return run_.next < inputs_.size() && inputs_[run_.next]->by_column();
  }
  bool TakeHints(const CursorHints& hints) override {
    CursorHints passed = hints.Pace();
    passed.any_order = hints.any_order;
    bool any = false;
    for (size_t i = run_.next; i < inputs_.size(); ++i) any |= inputs_[i]->Hint(passed);
    return any;
  }
  Task<absl::StatusOr<bool>> Delegate(ShardWork* work) override {
    work->parts = this;
    co_return true;
  }
  Task<absl::StatusOr<Part>> TakePart() override {
    if (run_.next == inputs_.size()) co_return Part();
    const size_t input = run_.next++;
    co_return Part{.cursor = std::move(inputs_[input]),
                   .plan = plan_.inputs[input].get(),
                   .conversion = {.condition = MakeConstant(kBooleanType, Datum(true))}};
  }
  bool Rewind() override {
    run_ = {};
    return std::ranges::all_of(
        inputs_, [](const CursorPtr& input) { return input != nullptr && input->Rewind(); });
  }

 private:
  const AppendPlan& plan_;
  std::vector<CursorPtr> inputs_;

  struct RunState {
    size_t next = 0;
  } run_;
};

}  // namespace

absl::StatusOr<std::optional<uint64_t>> LimitOf(const ExpressionPtr& limit,
                                                const ExecutionContext* context) {
  if (limit == nullptr) return std::nullopt;
  ASSIGN_OR_RETURN(const Datum value, Evaluate(*limit, On(context, nullptr)));
  return CountOf(limit, value, sqlstate::kInvalidLimit, "LIMIT");
}

CursorPtr OpenStep(const ValuesPlan& node, ExecutionContext* context) {
  return std::make_unique<ValuesCursor>(&node, context);
}
CursorPtr OpenFilter(const FilterPlan& node, CursorPtr input, ExecutionContext* context) {
  return std::make_unique<FilterCursor>(&node, std::move(input), context);
}
CursorPtr OpenStep(const FilterPlan& node, ExecutionContext* context) {
  return OpenFilter(node, OpenPlan(*node.input, context), context);
}
CursorPtr OpenStep(const LimitPlan& node, ExecutionContext* context) {
  return std::make_unique<LimitCursor>(&node, context);
}
CursorPtr OpenStep(const AppendPlan& node, ExecutionContext* context) {
  if (!node.order.empty()) return OpenMergeAppend(node, context);
  return std::make_unique<AppendCursor>(&node, context);
}

}  // namespace sql
