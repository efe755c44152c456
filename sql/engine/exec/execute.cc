#include "sql/engine/exec/execute.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "sql/engine/exec/kept_rows.h"
#include "sql/engine/exec/rehearsal.h"
#include "sql/engine/exec/scan/shard_work.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/exec/subquery.h"
#include "sql/engine/exec/write/constraint_queue.h"
#include "sql/engine/expression/batches/column_batch.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

// Counts the rows of another step, and the time that it takes.
class MeasuredCursor final : public Cursor {
 public:
  MeasuredCursor(CursorPtr step, size_t number, ExecutionContext* context)
      : step_(std::move(step)), number_(number), context_(*context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    const MeasuredWork work(&context_, number_);
    if (!std::exchange(begun_, true)) CountFigure(context_, &StepFigures::loops);
    absl::StatusOr<Batch> batch = co_await step_->Next();
    if (batch.ok()) CountFigure(context_, &StepFigures::rows, batch->size());
    co_return batch;
  }
  Task<absl::StatusOr<ColumnBatch>> NextColumns() override {
    const MeasuredWork work(&context_, number_);
    if (!std::exchange(begun_, true)) CountFigure(context_, &StepFigures::loops);
    absl::StatusOr<ColumnBatch> batch = co_await step_->NextColumns();
    if (batch.ok()) CountFigure(context_, &StepFigures::rows, batch->selected.size());
    co_return batch;
  }
  bool by_column() const override { return step_->by_column(); }
  bool ended() const override { return begun_ && step_->ended(); }
  bool TakeHints(const CursorHints& hints) override { return step_->Hint(hints); }
  Task<absl::StatusOr<bool>> Delegate(ShardWork* work) override {
    const MeasuredWork measured(&context_, number_);
    absl::StatusOr<bool> described = co_await step_->Delegate(work);
    work->measured.push_back(number_);
    co_return described;
  }

 private:
  const CursorPtr step_;
  const size_t number_;
  ExecutionContext& context_;
  bool begun_ = false;
};

// The top cursor of a statement. It owns what the steps share, and checks the result's types.
class StatementCursor final : public Cursor {
 public:
  StatementCursor(const PlannedStatement& statement, ExecutionContext* context)
      : statement_(statement), context_(*context) {
    context->catalog = statement.catalog.get();
    context->working_tables.assign(statement.working_tables, nullptr);
    if (const TransitionTables* const tables = context->transition_tables) {
      for (const auto& [number, is_new] : statement.transition_tables)
        context->working_tables[number] = is_new ? &tables->new_rows : &tables->old_rows;
    }
    if (context->figures != nullptr) context->figures->assign(statement.steps, StepFigures());
    if (context->writes == nullptr) context->writes = context->rows;
    context->row_by_row = statement.row_by_row;
    context->changes_overlap = statement.changes_overlap;
    context->has_volatile_calls = (statement.traits & kVolatile) != 0;
    context->changed_columns = statement.update_masks.changed;
    PrepareRun();
  }
  void set_input(CursorPtr input) { input_ = std::move(input); }

  Task<absl::StatusOr<Batch>> Next() override {
    Batch batch;
    if (statement_.changes_rows) {
      if (!run_->results) CO_RETURN_IF_ERROR(co_await MakeChanges());
      CO_ASSIGN_OR_RETURN(batch, run_->results->TakeBatch(&run_->next));
    } else {
      CO_ASSIGN_OR_RETURN(batch, co_await input_->Next());
    }
    for (const Row& row : batch) {
      if (!Matches(row)) co_return InternalError("a result row does not match its columns");
    }
    co_return batch;
  }
  bool ended() const override {
    return statement_.changes_rows ? run_->results && run_->next == run_->results->size()
                                   : input_->ended();
  }
  bool TakeHints(const CursorHints& hints) override {
    return input_->Hint(
        {.rows = hints.rows, .alternate = hints.alternate && !statement_.changes_rows});
  }
  bool Rewind() override {
    if (statement_.working_tables > 0 || !input_->Rewind()) return false;
    PrepareRun();
    return true;
  }

 private:
  // What the steps and expressions of one run remember.
  struct RunState {
    RunState(ExecutionContext* context, const KeptCalls* calls) : subqueries(context, calls) {}

    std::optional<ConstraintQueue> constraints;
    SubqueryRunner subqueries;
    ArrayCache arrays;
    KeptRows rows;
    std::optional<RowStore> results;  // Set once a statement that changes rows has run.
    size_t next = 0;
  };

  // Begins a new RunState, and sets the fields of the context that a run changes.
  void PrepareRun() {
    RunState& run = run_.emplace(&context_, &statement_.kept_calls);
    context_.kept = &run.rows;
    context_.subqueries = &run.subqueries;
    context_.arrays = &run.arrays;
    context_.constraints = nullptr;
    context_.variables.assign(statement_.variables, Datum());
    context_.has_several_writers = !statement_.changes.empty();
    context_.rows_changed = 0;
  }

  // Completes the statement before it returns a row, because the client need not fetch them all.
  Task<absl::Status> MakeChanges() {
    ConstraintQueue& constraints = run_->constraints.emplace(&context_);
    context_.constraints = &constraints;
    CO_RETURN_IF_ERROR(co_await StoreAll(input_.get(), &run_->results.emplace(context_.memory)));
    // The check option of a view yields rows even without RETURNING.
    if (statement_.kind != PlannedStatement::Kind::kSelect && statement_.plan->output.empty())
      run_->results->Clear();
    // The WITH queries that nothing has read run from last to first, as in PostgreSQL.
    for (size_t i = statement_.changes.size(); i-- > 0;)
      CO_RETURN_IF_ERROR(co_await context_.kept->Of(statement_.changes[i], &context_).RunToEnd());
    // Constraints and referential actions see what the statement and its functions have written.
    context_.has_several_writers |= context_.links.has_read_point();
    context_.rows = context_.writes;
    context_.links.read_point = nullptr;
    if (constraints.empty()) co_return absl::OkStatus();
    co_return co_await constraints.Finish();
  }

  bool Matches(const Row& row) const {
    return std::ranges::equal(statement_.plan->output, row, IsHeldAs, &OutputColumn::type);
  }

  const PlannedStatement& statement_;
  ExecutionContext& context_;
  std::optional<RunState> run_;  // Always set.
  CursorPtr input_;
};

// Replaces a step that could not be opened, and returns its error.
class FailedCursor final : public Cursor {
 public:
  explicit FailedCursor(absl::Status error) : error_(std::move(error)) {}
  Task<absl::StatusOr<Batch>> Next() override { co_return error_; }

 private:
  const absl::Status error_;
};

// Like OpenPlan(), but `source` replaces the leaf step. All other steps must be filters or
// projections.
CursorPtr OpenOn(const Plan& plan, CursorPtr source, ExecutionContext* context) {
  if (const auto* const filter = std::get_if<FilterPlan>(&plan.node)) {
    return OpenFilter(*filter, OpenOn(*filter->input, std::move(source), context), context);
  }
  if (const auto* const project = std::get_if<ProjectPlan>(&plan.node)) {
    return OpenProject(*project, OpenOn(*project->input, std::move(source), context), context);
  }
  return source;
}

}  // namespace

MeasuredWork::MeasuredWork(ExecutionContext* context, size_t step)
    : context_(*context), outer_(context->running) {
  if (context->figures == nullptr) return;
  context->running = &(*context->figures)[step];
  begun_ = runtime::Executor::Current().Now();
}

MeasuredWork::~MeasuredWork() {
  if (context_.figures == nullptr) return;
  context_.running->time += runtime::Executor::Current().Now() - begun_;
  context_.running = outer_;
}

CursorPtr OpenPlan(const Plan& plan, ExecutionContext* context) {
  if (context->rehearsal != nullptr && !Rehearsal::CanRun(plan))
    return std::make_unique<FailedCursor>(Rehearsal::Stop());
  CursorPtr step;
  absl::Status opened = Guarded([&] {
    step = std::visit([&](const auto& node) { return OpenStep(node, context); }, plan.node);
    if (context->figures != nullptr && plan.step >= context->figures->size())
      BrokenInvariant("a plan has more steps than it says");
  });
  if (!opened.ok()) return std::make_unique<FailedCursor>(std::move(opened));
  if (context->figures == nullptr) return step;
  return std::make_unique<MeasuredCursor>(std::move(step), plan.step, context);
}

absl::StatusOr<std::unique_ptr<Cursor>> Open(const PlannedStatement& statement,
                                             ExecutionContext* context) {
  auto cursor = std::make_unique<StatementCursor>(statement, context);
  cursor->set_input(OpenPlan(*statement.plan, context));
  return cursor;
}

absl::StatusOr<std::unique_ptr<Cursor>> OpenCopyFrom(const PlannedStatement& statement,
                                                     std::unique_ptr<Cursor> source,
                                                     ExecutionContext* context) {
  auto cursor = std::make_unique<StatementCursor>(statement, context);
  const auto* const insert = std::get_if<InsertPlan>(&statement.plan->node);
  if (insert == nullptr) return InternalError("the plan of COPY FROM is not an INSERT");
  cursor->set_input(
      OpenInsert(*insert, OpenOn(*insert->input, std::move(source), context), context));
  return cursor;
}

}  // namespace sql
