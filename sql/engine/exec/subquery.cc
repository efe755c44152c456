#include "sql/engine/exec/subquery.h"

#include <algorithm>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/join/hash_join.h"
#include "sql/engine/exec/join/resumed_cursor.h"
#include "sql/engine/exec/joined_rows.h"
#include "sql/engine/exec/kept_rows.h"
#include "sql/engine/exec/memory_hold.h"
#include "sql/engine/exec/pacing.h"
#include "sql/engine/exec/read_ahead.h"
#include "sql/engine/exec/rehearsal.h"
#include "sql/engine/exec/spill/batch_meter.h"
#include "sql/engine/exec/spill/kept_buffer.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/types/containers/array_shape.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/value_coding.h"

namespace sql {

using runtime::Task;

namespace {

Task<absl::StatusOr<Datum>> OnlyValue(Cursor* subquery) {
  subquery->Hint({.rows = 2});
  CO_ASSIGN_OR_RETURN(Batch batch, co_await subquery->Next());
  if (batch.empty()) co_return Datum();
  CO_ASSIGN_OR_RETURN(const Batch second, co_await subquery->Next());
  if (batch.size() + second.size() > 1) {
    co_return SqlError(sqlstate::kCardinalityViolation,
                       "more than one row returned by a subquery used as an expression");
  }
  co_return std::move(batch[0][0]);
}

Task<absl::StatusOr<Datum>> AllValues(Cursor* subquery, bool of_arrays,
                                      const ExecutionContext* context) {
  Array array;
  MemoryHold memory(context);
  for (;;) {
    CO_ASSIGN_OR_RETURN(Batch batch, co_await subquery->Next());
    if (batch.empty() && of_arrays) {
      CO_ASSIGN_OR_RETURN(array, StackArrays(array.elements));
    }
    if (batch.empty()) co_return Datum(std::move(array));
    for (Row& row : batch) {
      CO_RETURN_IF_ERROR(memory.Take(row[0].bytes()));
      array.elements.push_back(std::move(row[0]));
    }
  }
}

// Runs a subquery whose variables are set.
Task<absl::StatusOr<Datum>> ResultOfSubquery(SubqueryPlan::Kind kind, const Plan* plan,
                                             ExecutionContext* context) {
  CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
  const CursorPtr subquery = OpenPlan(*plan, context);
  if (kind == SubqueryPlan::Kind::kScalar) co_return co_await OnlyValue(subquery.get());
  if (kind == SubqueryPlan::Kind::kArray)
    co_return co_await AllValues(subquery.get(), plan->output[0].type.array, context);
  subquery->Hint({.rows = 1, .alternate = true});
  CO_ASSIGN_OR_RETURN(const Batch batch, co_await subquery->Next());
  co_return Datum(!batch.empty());
}

// These two run a subquery of the kind kAny, whose variables are set.
Task<absl::Status> LoadMembers(const Subplan* plan, MemberSet* members, ExecutionContext* context) {
  for (const CursorPtr subquery = OpenPlan(*plan->query, context);;) {
    CO_ASSIGN_OR_RETURN(const Batch batch, co_await subquery->Next());
    if (batch.empty()) co_return absl::OkStatus();
    for (const Row& row : batch)
      CO_RETURN_IF_ERROR(Guarded([&] { return members->Add(row[0].record().fields); }));
  }
}

Task<absl::StatusOr<Datum>> SearchRows(const Subplan* plan, const Row* values,
                                       ExecutionContext* context) {
  Datum result(false);
  for (const CursorPtr subquery = OpenPlan(*plan->query, context);;) {
    CO_ASSIGN_OR_RETURN(const Batch batch, co_await subquery->Next());
    if (batch.empty()) co_return result;
    for (const Row& row : batch) {
      Datum equal;
      CO_RETURN_IF_ERROR(Guarded(
          [&] { equal = EqualityOfRows(plan->compared, *values, row[0].record().fields); }));
      if (equal.is_null()) result = Datum();
      if (!equal.is_null() && equal.boolean()) co_return equal;
    }
  }
}

class SubqueryCursor final : public Cursor {
 public:
  SubqueryCursor(const SubqueryPlan* plan, ExecutionContext* context)
      : plan_(*plan),
        input_(OpenPlan(*plan->input, context)),
        context_(*context),
        ahead_(context, [this](size_t item, ExecutionContext* in) { return Rehearse(item, in); }) {
    if (has_effects_) input_->Hint({.alternate = true});
  }

  Task<absl::StatusOr<Batch>> Next() override {
    if (rows_.empty()) {
      const bool announces = plan_.announces_runs && !has_effects_ && !run_.may_stop_early &&
                             !context_.has_volatile_calls && context_.rehearsal == nullptr;
      CO_ASSIGN_OR_RETURN(
          rows_, co_await (announces || !run_.later.empty() ? NextAnnounced() : input_->Next()));
    }
    size_t done = 0;
    for (BatchMeter meter; done < rows_.size() && !meter.IsFull(rows_, done); ++done) {
      Row& row = rows_[done];
      if (!run_.value || reads_input_) {
        const size_t runs = reads_input_ ? rows_.size() : 1;
        CO_RETURN_IF_ERROR(SetVariables(plan_.arguments, row, &context_));
        CO_ASSIGN_OR_RETURN(run_.value, co_await (plan_.shared ? SharedResult()
                                                               : ahead_.Run(done, runs, Result())));
      }
      row.push_back(*run_.value);
    }
    ahead_.Reset();
    co_return std::exchange(rows_, SplitBatch(&rows_, done));
  }
  bool TakeHints(const CursorHints& hints) override {
    run_.may_stop_early |= hints.sets_pace();
    if (hints.alternate && has_effects_ && reads_input_ && !std::exchange(run_.single, true))
      input_ = OneByOne(std::move(input_));
    return input_->Hint(hints.Pace());
  }
  bool Rewind() override {
    if (run_.single || !input_->Rewind()) return false;
    run_ = {};
    ClearBuffer(&rows_);
    ahead_.Rewind();
    if (has_effects_) input_->Hint({.alternate = true});
    return true;
  }

 private:
  // Like `input_->Next()`, but it reads several batches ahead and announces their runs.
  Task<absl::StatusOr<Batch>> NextAnnounced();
  void AnnounceLater();
  Task<absl::StatusOr<Datum>> Result() const {
    return ResultOfSubquery(plan_.kind, plan_.subquery.get(), &context_);
  }
  Task<absl::Status> Rehearse(size_t row, ExecutionContext* context) const {
    CO_RETURN_IF_ERROR(SetVariables(plan_.arguments, rows_[row], context));
    co_return (co_await ResultOfSubquery(plan_.kind, plan_.subquery.get(), context)).status();
  }
  Task<absl::StatusOr<Datum>> SharedResult() const {
    KeptRows& kept = *context_.kept;
    KeptRows::Result& result = kept.Of(plan_);
    if (!result.value || !kept.Reuse(result.dependence)) {
      if (context_.rehearsal != nullptr) co_return Rehearsal::Stop();
      const KeptRows::Dependence outer = kept.BeginResult();
      CO_ASSIGN_OR_RETURN(result.value, co_await Result());
      result.dependence = kept.EndResult(outer);
    }
    co_return *result.value;
  }

  const SubqueryPlan& plan_;
  CursorPtr input_;
  ExecutionContext& context_;
  const bool has_effects_ = RunHasEffects(*plan_.subquery, context_);
  // Otherwise the subquery reads at most the rows of outer queries, and runs only once.
  const bool reads_input_ = std::ranges::any_of(plan_.arguments, [](const SubqueryArgument& one) {
    return As<VariableRef>(one.value) == nullptr;
  });
  ReadAhead ahead_;

  // Rewind() empties this, and keeps its memory for the next run.
  Batch rows_;  // The input rows that were not yet returned.

  struct RunState {
    bool single = false;                     // `input_` returns one row at a time.
    std::optional<Datum> value;              // The last result of the subquery.
    std::list<absl::StatusOr<Batch>> later;  // What the input has returned after `rows_`.
    bool may_stop_early = false;
  } run_;
};

Task<absl::StatusOr<Batch>> SubqueryCursor::NextAnnounced() {
  constexpr size_t kAnnouncedRunsMax = 16 * kBatchRows;
  if (run_.later.empty()) {
    for (size_t rows = 0, bytes = 0; rows < kAnnouncedRunsMax && bytes < kBatchBytes;) {
      const absl::StatusOr<Batch>& batch = run_.later.emplace_back(co_await input_->Next());
      // Only a data exception waits for the rows before it. Others may have ended the transaction.
      if (!batch.ok() && !ReportOf(batch.status()).sqlstate.starts_with("22"))
        co_return batch.status();
      if (!batch.ok() || batch->empty()) break;
      rows += batch->size();
      for (const Row& row : *batch) bytes += BytesOf(row);
    }
    AnnounceLater();
  }
  absl::StatusOr<Batch> first = std::move(run_.later.front());
  run_.later.pop_front();
  co_return first;
}

void SubqueryCursor::AnnounceLater() {
  for (const SubqueryArgument& argument : plan_.arguments) {
    const auto* const column = As<ColumnRef>(argument.value);
    if (column == nullptr) continue;
    AnnouncedRuns& runs = context_.kept->RunsWith(argument.variable);
    ++runs.number;
    runs.values.clear();
    for (const absl::StatusOr<Batch>& batch : run_.later) {
      if (!batch.ok()) break;
      for (const Row& row : *batch) {
        if (!row[column->slot].is_null()) runs.values.push_back(row[column->slot]);
      }
    }
  }
}

class LateralJoinCursor final : public Cursor {
 public:
  LateralJoinCursor(const LateralJoinPlan* plan, ExecutionContext* context)
      : plan_(*plan),
        input_(OpenPlan(*plan->input, context)),
        context_(*context),
        joined_(plan->kind, plan->condition.get(), plan->input->output.size(),
                plan->subquery->output.size(), context),
        meter_(plan->condition, input_.get()),
        ahead_(context, [this](size_t item, ExecutionContext* in) { return Rehearse(item, in); }) {
    if (has_effects_) input_->Hint({.alternate = true});
  }

  Task<absl::StatusOr<Batch>> Next() override {
    Batch batch;
    const size_t rows_max = std::exchange(expected_, kBatchRows);
    while (hashed_ == nullptr && !meter_.IsFull(batch) && batch.size() < rows_max) {
      if (!in_run_) {
        // Return the rows at hand before reading more.
        if (!batch.empty() && (next_left_ == left_rows_.size() || runs_left_ == 0)) break;
        if (next_left_ == left_rows_.size()) {
          ahead_.Reset();
          CO_ASSIGN_OR_RETURN(left_rows_, co_await input_->Next());
          next_left_ = 0;
          if (left_rows_.empty()) break;
        }
        CO_RETURN_IF_ERROR(runs_left_ == 0 ? GiveWay() : BeginRun());
      } else if (next_right_ == right_rows_.size()) {
        const size_t end = next_left_ + std::min(runs_left_, left_rows_.size() - next_left_);
        CO_ASSIGN_OR_RETURN(right_rows_,
                            co_await ahead_.Run(next_left_ - 1, end, subquery_->Next()));
        next_right_ = 0;
        if (right_rows_.empty()) EndRun(&batch);
      } else {
        CO_RETURN_IF_ERROR(joined_.Show(right_rows_[next_right_], &batch).status());
        if (joined_.waits()) {
          co_await joined_.Wait();
          continue;
        }
        ++next_right_;
        if (joined_.decided()) EndRun(&batch);
      }
    }
    if (hashed_ == nullptr) co_return batch;
    CO_ASSIGN_OR_RETURN(batch, co_await hashed_->Next());
    for (Row& row : batch) row.resize(joined_.width());
    co_return batch;
  }
  bool TakeHints(const CursorHints& hints) override {
    if (hints.rows) {
      expected_ = std::max<size_t>(*hints.rows, 1);
      if (plan_.condition == nullptr) rows_of_run_ = std::min(rows_of_run_, expected_);
      ahead_.Expect(*hints.rows);
    }
    const bool input_alternates = input_->Hint(hints.Pace());
    return hints.alternate && meter_.Alternate(input_alternates || has_effects_);
  }

 private:
  absl::Status BeginRun() {
    RETURN_IF_ERROR(SetVariables(plan_.arguments, left_rows_[next_left_], &context_));
    for (const size_t slot : plan_.unneeded) left_rows_[next_left_][slot] = Datum();
    joined_.Begin(std::move(left_rows_[next_left_++]));
    if (subquery_ == nullptr) subquery_ = OpenPlan(*plan_.subquery, &context_);
    if (rows_of_run_ < kBatchRows) subquery_->Hint({.rows = rows_of_run_});
    if (meter_.alternates()) subquery_->Hint({.alternate = true});
    in_run_ = true;
    --runs_left_;
    return absl::OkStatus();
  }

  void EndRun(Batch* batch) {
    joined_.End(batch);
    RewindOrClose(&subquery_);
    right_rows_.clear();
    next_right_ = 0;
    in_run_ = false;
  }

  // Hands the remaining left rows to the hash join.
  absl::Status GiveWay() {
    ahead_.Reset();
    subquery_.reset();
    return Guarded([&] {
      hashed_ = OpenHashJoin(
          {.plan = std::get<HashJoinPlan>(plan_.hashed->node)}, &context_,
          std::make_unique<ResumedCursor>(SplitBatch(&left_rows_, next_left_), input_.get()));
      if (meter_.alternates()) hashed_->Hint({.alternate = true});
    });
  }

  Task<absl::Status> Rehearse(size_t left, ExecutionContext* context) const {
    CO_RETURN_IF_ERROR(SetVariables(plan_.arguments, left_rows_[left], context));
    const CursorPtr subquery = OpenPlan(*plan_.subquery, context);
    if (rows_of_run_ < kBatchRows) subquery->Hint({.rows = rows_of_run_});
    // The subquery may have no end.
    for (size_t rows = 0; rows < (joined_.needs_right() ? kBatchRows : 1);) {
      CO_ASSIGN_OR_RETURN(const Batch batch, co_await subquery->Next());
      if (batch.empty()) break;
      rows += batch.size();
    }
    co_return absl::OkStatus();
  }

  const LateralJoinPlan& plan_;
  const CursorPtr input_;
  ExecutionContext& context_;
  const bool has_effects_ = RunHasEffects(*plan_.subquery, context_);
  JoinedRows joined_;
  JoinMeter meter_;
  Batch left_rows_;
  size_t next_left_ = 0;
  CursorPtr subquery_;   // Between two runs it is null or rewound.
  bool in_run_ = false;  // The subquery runs for the left row before `next_left_`.
  size_t rows_of_run_ = joined_.needs_right() ? kBatchRows : 1;  // What a run is expected to give.
  size_t runs_left_ = plan_.hashed != nullptr ? plan_.hashed_after : SIZE_MAX;
  CursorPtr hashed_;  // Set once the hash join has taken over.
  Batch right_rows_;
  size_t next_right_ = 0;
  size_t expected_ = kBatchRows;  // The number of rows wanted in the next batch.
  ReadAhead ahead_;
};

}  // namespace

const Datum* SubqueryRunner::Find(const SubqueryExpression& subquery, const Row& arguments) {
  if (subquery.is_volatile) return nullptr;
  const auto values = arguments.begin() + std::ssize(subquery.plan->variables);
  if (real_ != nullptr)
    return values == arguments.begin() ? real_->Find(subquery, arguments) : nullptr;
  const auto found = last_runs_.find(subquery.number);
  if (found == last_runs_.end()) return nullptr;
  LastRun& last = found->second;
  if (last.is_too_large ||
      !std::equal(last.arguments.begin(), last.arguments.end(), arguments.begin(), values,
                  AreIdentical) ||
      !context_.kept->Reuse(last.dependence))
    return nullptr;
  if (last.members != nullptr) last.result = last.members->Contains(Row(values, arguments.end()));
  return &last.result;
}

Task<absl::StatusOr<Datum>> SubqueryRunner::Run(const SubqueryExpression* subquery, Row arguments) {
  const Subplan& plan = *subquery->plan;
  Row values(arguments.begin() + std::ssize(plan.variables), arguments.end());
  arguments.resize(plan.variables.size());
  for (size_t i = 0; i < arguments.size(); ++i)
    context_.variables[plan.variables[i]] = arguments[i];
  if (real_ != nullptr && arguments.empty()) co_return Rehearsal::Stop();
  if (plan.kind == SubqueryPlan::Kind::kAny)
    co_return co_await LookFor(std::move(values), subquery, std::move(arguments));
  if (real_ != nullptr) co_return co_await ResultOfSubquery(plan.kind, plan.query.get(), &context_);
  LastRun run{.arguments = std::move(arguments)};
  const KeptRows::Dependence outer = context_.kept->BeginResult();
  CO_ASSIGN_OR_RETURN(run.result,
                      co_await ResultOfSubquery(plan.kind, plan.query.get(), &context_));
  run.dependence = context_.kept->EndResult(outer);
  LastRun& last = last_runs_[subquery->number];
  CO_RETURN_IF_ERROR(Remember(std::move(run), &last));
  co_return last.result;
}

// Rows that do not fit into memory are read again for each test.
Task<absl::StatusOr<Datum>> SubqueryRunner::LookFor(Row values, const SubqueryExpression* subquery,
                                                    Row outer) {
  const Subplan* const plan = subquery->plan.get();
  const auto known = last_runs_.find(subquery->number);
  if (real_ != nullptr || subquery->is_volatile ||
      (known != last_runs_.end() && known->second.is_too_large))
    co_return co_await SearchRows(plan, &values, &context_);
  if (known != last_runs_.end()) known->second.members.reset();
  LastRun run{.arguments = std::move(outer),
              .members = std::make_unique<MemberSet>(plan->compared, &context_)};
  const KeptRows::Dependence around = context_.kept->BeginResult();
  const absl::Status loaded = co_await LoadMembers(plan, run.members.get(), &context_);
  run.dependence = context_.kept->EndResult(around);
  if (HasState(loaded, sqlstate::kOutOfMemory)) {
    run = {.is_too_large = true};
  } else {
    CO_RETURN_IF_ERROR(loaded);
    CO_RETURN_IF_ERROR(Guarded([&] { run.result = run.members->Contains(values); }));
  }
  LastRun& last = last_runs_[subquery->number];
  CO_RETURN_IF_ERROR(Remember(std::move(run), &last));
  if (last.is_too_large) co_return co_await SearchRows(plan, &values, &context_);
  co_return last.result;
}

absl::Status SubqueryRunner::Remember(LastRun run, LastRun* last) {
  memory_.Give(last->bytes);
  *last = {};
  run.bytes = BytesOf(run.arguments) + run.result.bytes();
  RETURN_IF_ERROR(memory_.Take(run.bytes));
  *last = std::move(run);
  return absl::OkStatus();
}

void SubqueryRunner::KeepCall(uint64_t place, Row&& arguments, const Datum& result) {
  // Without room for the result, the next row makes the call again.
  if (!Remember({.arguments = std::move(arguments), .result = result}, &last_calls_[place]).ok())
    last_calls_.erase(place);
}

const Datum* SubqueryRunner::FindCall(uint64_t place, const Row& arguments) {
  if (real_ != nullptr) return real_->FindCall(place, arguments);
  const auto last = last_calls_.find(place);
  if (last == last_calls_.end()) return nullptr;
  return std::ranges::equal(last->second.arguments, arguments, AreIdentical) ? &last->second.result
                                                                             : nullptr;
}

Task<absl::Status> ComputeKeys(const ScanPlan* scan, ExecutionContext* context) {
  for (const SubqueryArgument& key : scan->keys) {
    Evaluator value(*key.value, On(context, nullptr));
    if (!value.Run()) co_await value.Finish();
    CO_ASSIGN_OR_RETURN(context->variables[key.variable], value.TakeValue());
  }
  co_return absl::OkStatus();
}

absl::Status SetVariables(const std::vector<SubqueryArgument>& arguments, const Row& row,
                          ExecutionContext* context) {
  for (const SubqueryArgument& argument : arguments) {
    ASSIGN_OR_RETURN(context->variables[argument.variable],
                     Evaluate(*argument.value, On(context, &row)));
  }
  return absl::OkStatus();
}

CursorPtr OpenStep(const SubqueryPlan& node, ExecutionContext* context) {
  return std::make_unique<SubqueryCursor>(&node, context);
}
CursorPtr OpenStep(const LateralJoinPlan& node, ExecutionContext* context) {
  return std::make_unique<LateralJoinCursor>(&node, context);
}

}  // namespace sql
