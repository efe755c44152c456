#include "sql/exec/execute.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "runtime/executor.h"
#include "runtime/status_macros.h"
#include "sql/exec/deferred_writes.h"
#include "sql/exec/step.h"
#include "sql/types/error.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::MonotonicTime;
using runtime::Task;

namespace {

// Counts the rows of another step, and the time that it takes.
class MeasuredCursor final : public Cursor {
 public:
  MeasuredCursor(CursorPtr step, StepFigures* figures)
      : step_(std::move(step)), figures_(*figures) {}

  Task<absl::StatusOr<Batch>> Next() override {
    const MonotonicTime begun = runtime::Executor::Current().Now();
    absl::StatusOr<Batch> batch = co_await step_->Next();
    figures_.time += runtime::Executor::Current().Now() - begun;
    if (batch.ok()) figures_.rows += batch->size();
    co_return batch;
  }
  void Expect(size_t rows) override { step_->Expect(rows); }

 private:
  const CursorPtr step_;
  StepFigures& figures_;
};

// Whether steps run above the one that writes: the subqueries of RETURNING.
bool ReadsAfterWriting(const PlannedStatement& statement) {
  const Plan::Node& top = statement.plan->node;
  return statement.kind != PlannedStatement::Kind::kSelect &&
         !std::holds_alternative<InsertPlan>(top) && !std::holds_alternative<UpdatePlan>(top) &&
         !std::holds_alternative<DeletePlan>(top);
}

// The top cursor of a statement that returns rows. It checks them against the described columns.
class ResultCursor final : public Cursor {
 public:
  ResultCursor(const PlannedStatement& statement, ExecutionContext* context)
      : columns_(statement.plan->output) {
    if (ReadsAfterWriting(statement)) context->writes = &deferred_.emplace(context);
    input_ = OpenPlan(*statement.plan, context);
  }

  Task<absl::StatusOr<Batch>> Next() override {
    CO_ASSIGN_OR_RETURN(Batch batch, co_await input_->Next());
    for (const Row& row : batch) {
      if (!Matches(row)) co_return InternalError("a result row does not match its columns");
    }
    if (batch.empty() && deferred_) CO_RETURN_IF_ERROR(deferred_->Flush());
    co_return batch;
  }
  void Expect(size_t rows) override { input_->Expect(rows); }

 private:
  bool Matches(const Row& row) const {
    return std::equal(columns_.begin(), columns_.end(), row.begin(), row.end(),
                      [](const OutputColumn& column, const Datum& value) {
                        return IsHeldAs(column.type, value);
                      });
  }

  const std::vector<OutputColumn>& columns_;
  std::optional<DeferredWrites> deferred_;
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

void Prepare(const PlannedStatement& statement, ExecutionContext* context) {
  context->writes = context->rows;
  context->catalog = statement.catalog.get();
  context->variables.assign(statement.variables, Datum());
  context->working_tables.assign(statement.working_tables, nullptr);
  if (context->figures != nullptr) context->figures->assign(statement.steps, StepFigures());
}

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

CursorPtr OpenPlan(const Plan& plan, ExecutionContext* context) {
  CursorPtr step;
  absl::Status opened = Guarded([&] {
    step = std::visit([&](const auto& node) { return OpenStep(node, context); }, plan.node);
    if (context->figures != nullptr && plan.step >= context->figures->size())
      BrokenInvariant("a plan has more steps than it says");
  });
  if (!opened.ok()) return std::make_unique<FailedCursor>(std::move(opened));
  if (context->figures == nullptr) return step;
  return std::make_unique<MeasuredCursor>(std::move(step), &(*context->figures)[plan.step]);
}

absl::StatusOr<std::unique_ptr<Cursor>> Open(const PlannedStatement& statement,
                                             ExecutionContext* context) {
  Prepare(statement, context);
  if (statement.plan->output.empty()) return OpenPlan(*statement.plan, context);
  return std::make_unique<ResultCursor>(statement, context);
}

absl::StatusOr<std::unique_ptr<Cursor>> OpenCopyFrom(const PlannedStatement& statement,
                                                     std::unique_ptr<Cursor> source,
                                                     ExecutionContext* context) {
  Prepare(statement, context);
  const auto* const insert = std::get_if<InsertPlan>(&statement.plan->node);
  if (insert == nullptr) return InternalError("the plan of COPY FROM is not an INSERT");
  return OpenInsert(*insert, OpenOn(*insert->input, std::move(source), context), context);
}

}  // namespace sql
