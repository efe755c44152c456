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
         next_ < plan_.rows.size() && batch.size() < rows_max_ && !meter.IsFull(batch); ++next_) {
      RowEvaluator values(&plan_.rows[next_], On(&context_, nullptr));
      if (!values.Run()) co_await values.Finish();
      CO_ASSIGN_OR_RETURN(batch.emplace_back(), values.TakeRow());
    }
    co_return batch;
  }
  bool ended() const override { return next_ == plan_.rows.size(); }
  bool TakeHints(const CursorHints& hints) override {
    if (!hints.alternate) return false;
    // A stable call may read a setting that the trigger of an earlier row changes.
    const auto is_ordered = [this](const ExpressionPtr& value) {
      return HasEffects(value) ||
             (context_.row_by_row && VolatilityOf(*value) != Volatility::kImmutable);
    };
    const auto has_ordered = [&](const auto& row) { return std::ranges::any_of(row, is_ordered); };
    if (plan_.rows.size() > 1 && std::ranges::any_of(plan_.rows, has_ordered)) rows_max_ = 1;
    return rows_max_ == 1;
  }
  bool Rewind() override {
    next_ = 0;
    rows_max_ = kBatchRows;
    return true;
  }

 private:
  const ValuesPlan& plan_;
  const ExecutionContext& context_;
  size_t next_ = 0;
  size_t rows_max_ = kBatchRows;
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

  bool ended() const override { return !has_result() && next_ == rows_.size() && input_->ended(); }
  bool TakeHints(const CursorHints& hints) override {
    is_paced_ |= hints.sets_pace();
    if (hints.rows) {
      if (Waits(*condition_)) rows_max_ = std::clamp<size_t>(*hints.rows, 1, rows_max_);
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
    SetPace();
    ClearBuffer(&rows_);
    next_ = 0;
    is_paced_ = false;
    filter_.reset();
    DropResult();
    ahead_.Rewind();
    return true;
  }

 private:
  Task<absl::StatusOr<Batch>> NextByRow() override {
    Batch kept;
    while (kept.empty()) {
      if (next_ == rows_.size()) {
        ahead_.Reset();
        // The input may change to columns long before a row passes.
        if (filter_ == nullptr && ComputesByColumn()) co_return co_await Next();
        CO_ASSIGN_OR_RETURN(rows_, co_await input_->Next());
        next_ = 0;
        if (rows_.empty()) break;
      }
      for (; next_ < rows_.size() && kept.size() < rows_max_; ++next_) {
        Evaluator condition(*condition_, On(&context_, &rows_[next_]), Evaluator::Use::kFilter);
        if (!condition.Run()) co_await ahead_.Run(next_, rows_.size(), condition.Finish());
        CO_ASSIGN_OR_RETURN(const bool holds, condition.TakeIsTrue());
        if (!holds) continue;
        if (kept.empty()) kept.reserve(std::min(rows_max_, rows_.size() - next_));
        kept.push_back(std::move(rows_[next_]));
      }
    }
    co_return kept;
  }
  bool ComputesByColumn() const override {
    return !is_paced_ && next_ == rows_.size() && input_->by_column() &&
           (filter_ != nullptr || RunsByBatch(*condition_));
  }
  Task<absl::StatusOr<ColumnBatch>> ComputeColumns() override {
    if (filter_ == nullptr) filter_ = std::make_unique<BatchFilter>(condition_);
    absl::StatusOr<ColumnBatch> batch = co_await input_->NextColumns();
    if (!batch.ok() || batch->selected.empty()) {
      Stop(batch.status());
      co_return ColumnBatch();
    }
    if (absl::Status error = filter_->Narrow(On(&context_, nullptr), &*batch); !error.ok())
      Stop(std::move(error));
    co_return batch;
  }
  void SetPace() {
    rows_max_ = has_effects_ ? 1 : kBatchRows;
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
  size_t rows_max_ = kBatchRows;
  Batch rows_;
  size_t next_ = 0;
  bool is_paced_ = false;  // The caller may stop early, or has effects for each row.
  std::unique_ptr<BatchFilter> filter_;
  ReadAhead ahead_;
};

class LimitCursor final : public Cursor {
 public:
  LimitCursor(const LimitPlan* plan, ExecutionContext* context)
      : plan_(*plan), input_(OpenPlan(*plan->input, context)), context_(*context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    // As in PostgreSQL, OFFSET is computed first.
    for (; counts_known_ < counts_.size(); ++counts_known_) {
      const ExpressionPtr& written = counts_known_ == 0 ? plan_.offset : plan_.count;
      if (written == nullptr) continue;
      Evaluator count(*written, On(&context_, nullptr));
      if (!count.Run()) co_await count.Finish();
      CO_ASSIGN_OR_RETURN(counts_[counts_known_], count.TakeValue());
    }
    if (!begun_) CO_RETURN_IF_ERROR(Begin());
    while (left_ > 0 || !last_keys_.empty()) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await input_->Next());
      if (batch.empty()) break;
      const size_t skipped = std::min<uint64_t>(skip_, batch.size());
      skip_ -= skipped;
      batch.erase(batch.begin(), batch.begin() + static_cast<ptrdiff_t>(skipped));
      size_t taken = std::min<uint64_t>(left_, batch.size());
      left_ -= taken;
      if (left_ == 0 && !plan_.ties.empty())
        CO_RETURN_IF_ERROR(Guarded([&] { return TakeTies(batch, &taken); }));
      batch.resize(taken);
      if (!batch.empty()) co_return batch;
    }
    left_ = 0;
    last_keys_.clear();
    co_return Batch();
  }
  Task<absl::StatusOr<ColumnBatch>> NextColumns() override {
    return by_column() ? input_->NextColumns() : Cursor::NextColumns();
  }
  // It has passed the offset, and has no limit.
  bool by_column() const override {
    return begun_ && skip_ == 0 && counts_[1].is_null() && left_ > 0 && input_->by_column();
  }
  bool ended() const override {
    return begun_ && ((left_ == 0 && last_keys_.empty()) || input_->ended());
  }
  bool TakeHints(const CursorHints& hints) override {
    expected_ = hints.rows.value_or(expected_);
    return input_->Hint({.alternate = hints.alternate});
  }
  bool Rewind() override {
    expected_ = std::numeric_limits<size_t>::max();
    counts_ = {};
    counts_known_ = 0;
    begun_ = false;
    left_ = std::numeric_limits<uint64_t>::max();
    skip_ = 0;
    last_keys_.clear();
    return input_->Rewind();
  }

 private:
  absl::Status Begin() {
    begun_ = true;
    ASSIGN_OR_RETURN(const std::optional<uint64_t> count,
                     CountOf(plan_.count, counts_[1], sqlstate::kInvalidLimit, "LIMIT"));
    ASSIGN_OR_RETURN(const std::optional<uint64_t> offset,
                     CountOf(plan_.offset, counts_[0], sqlstate::kInvalidOffset, "OFFSET"));
    left_ = count.value_or(left_);
    skip_ = offset.value_or(0);
    // Effects must not run for rows beyond the limit.
    CursorHints hints{.alternate = count.has_value()};
    const uint64_t wanted = std::min<uint64_t>(left_, expected_);
    if (wanted < kBatchRows && skip_ < kBatchRows)
      hints.rows = wanted + skip_ + (plan_.ties.empty() ? 0 : 1);
    input_->Hint(hints);
    return absl::OkStatus();
  }

  // Extends the first `*taken` rows by those that tie with the last row within the count.
  absl::Status TakeTies(const Batch& batch, size_t* taken) {
    if (*taken > 0)
      RETURN_IF_ERROR(EvaluateAll(plan_.ties, &context_, &batch[*taken - 1], &last_keys_));
    for (Row keys; *taken < batch.size(); ++*taken) {
      RETURN_IF_ERROR(EvaluateAll(plan_.ties, &context_, &batch[*taken], &keys));
      for (size_t i = 0; i < keys.size(); ++i) {
        if (CompareForSort(plan_.ties[i]->type, {}, keys[i], last_keys_[i]) == 0) continue;
        last_keys_.clear();
        return absl::OkStatus();
      }
    }
    return absl::OkStatus();
  }

  const LimitPlan& plan_;
  const CursorPtr input_;
  const ExecutionContext& context_;
  size_t expected_ = std::numeric_limits<size_t>::max();
  std::array<Datum, 2> counts_;  // The values of OFFSET and LIMIT.
  size_t counts_known_ = 0;
  bool begun_ = false;
  uint64_t left_ = std::numeric_limits<uint64_t>::max();
  uint64_t skip_ = 0;
  Row last_keys_;  // Not empty while further rows may tie.
};

class AppendCursor final : public Cursor, public WorkParts {
 public:
  AppendCursor(const AppendPlan* plan, ExecutionContext* context) : plan_(*plan) {
    for (const PlanPtr& input : plan->inputs) inputs_.push_back(OpenPlan(*input, context));
  }

  Task<absl::StatusOr<Batch>> Next() override {
    for (; next_ < inputs_.size(); ++next_) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await inputs_[next_]->Next());
      if (!batch.empty()) co_return batch;
      RewindOrClose(&inputs_[next_]);
    }
    co_return Batch();
  }
  Task<absl::StatusOr<ColumnBatch>> NextColumns() override {
    for (; next_ < inputs_.size(); ++next_) {
      CO_ASSIGN_OR_RETURN(ColumnBatch batch, co_await inputs_[next_]->NextColumns());
      if (!batch.selected.empty()) co_return batch;
      RewindOrClose(&inputs_[next_]);
    }
    co_return ColumnBatch();
  }
  bool by_column() const override { return next_ < inputs_.size() && inputs_[next_]->by_column(); }
  bool TakeHints(const CursorHints& hints) override {
    CursorHints passed = hints.Pace();
    passed.any_order = hints.any_order;
    bool any = false;
    for (size_t i = next_; i < inputs_.size(); ++i) any |= inputs_[i]->Hint(passed);
    return any;
  }
  Task<absl::StatusOr<bool>> Delegate(ShardWork* work) override {
    work->parts = this;
    co_return true;
  }
  Task<absl::StatusOr<Part>> TakePart() override {
    if (next_ == inputs_.size()) co_return Part();
    const size_t input = next_++;
    co_return Part{.cursor = std::move(inputs_[input]),
                   .plan = plan_.inputs[input].get(),
                   .conversion = {.condition = MakeConstant(kBooleanType, Datum(true))}};
  }
  bool Rewind() override {
    next_ = 0;
    return std::ranges::all_of(
        inputs_, [](const CursorPtr& input) { return input != nullptr && input->Rewind(); });
  }

 private:
  const AppendPlan& plan_;
  std::vector<CursorPtr> inputs_;
  size_t next_ = 0;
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
