#include "sql/exec/projection.h"

#include <algorithm>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/spill/batch_meter.h"
#include "sql/exec/step.h"
#include "sql/exec/waiting_calls.h"
#include "sql/expression/value_budget.h"
#include "sql/plan/attribute.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

Projection::Projection(const std::vector<ExpressionPtr>* expressions,
                       const ExecutionContext* context)
    : expressions_(*expressions), context_(*context) {
  keeps_all_ = true;
  for (size_t i = 0; i < expressions_.size(); ++i) {
    const auto* const column = As<ColumnRef>(expressions_[i]);
    keeps_all_ = keeps_all_ && column != nullptr && column->slot == i;
    if (column == nullptr) {
      computed_.push_back(i);
      continue;
    }
    for (Column& before : columns_) {
      if (before.from == column->slot) before.last = false;
    }
    columns_.push_back({.to = i, .from = column->slot});
  }
}

absl::Status Projection::Apply(Row* row) const {
  if (keeps_all_ && row->size() == expressions_.size()) return absl::OkStatus();
  ValueBudget budget;
  Row made(expressions_.size());
  for (const size_t i : computed_) {
    ASSIGN_OR_RETURN(made[i], Evaluate(*expressions_[i], On(&context_, row)));
    if (!budget.Add(made[i])) return ValueBudget::Exceeded();
  }
  for (const Column& column : columns_) {
    if (column.from >= row->size()) return InternalError("a projected column is missing");
    Datum& value = (*row)[column.from];
    if (column.last) {
      made[column.to] = std::move(value);
    } else {
      if (!budget.Add(value)) return ValueBudget::Exceeded();
      made[column.to] = value;
    }
  }
  *row = std::move(made);
  return absl::OkStatus();
}

namespace {

class ProjectCursor final : public Cursor {
 public:
  ProjectCursor(const std::vector<ExpressionPtr>* expressions, CursorPtr input,
                const ExecutionContext* context)
      : expressions_(expressions),
        context_(context),
        waits_(AnyWaits(*expressions)),
        projection_(expressions, context),
        input_(std::move(input)) {}

  Task<absl::StatusOr<Batch>> Next() override {
    Batch batch = std::exchange(rest_, {});
    if (batch.empty()) {
      CO_ASSIGN_OR_RETURN(batch, co_await input_->Next());
    }
    size_t done = 0;
    for (BatchMeter meter; done < std::min(batch.size(), rows_max_) && !meter.IsFull(batch, done);
         ++done) {
      if (waits_) {
        CO_ASSIGN_OR_RETURN(Row made,
                            co_await EvaluateAllWaiting(expressions_, &batch[done], context_));
        batch[done] = std::move(made);
      } else {
        CO_RETURN_IF_ERROR(projection_.Apply(&batch[done]));
      }
    }
    rest_ = SplitBatch(&batch, done);
    co_return batch;
  }
  void Expect(size_t rows) override {
    // Calls with effects must not run for rows that a LIMIT drops.
    if (waits_) rows_max_ = std::max<size_t>(rows, 1);
    input_->Expect(rows);
  }

 private:
  const std::vector<ExpressionPtr>* const expressions_;
  const ExecutionContext* const context_;
  const bool waits_;
  size_t rows_max_ = kBatchRows;
  const Projection projection_;
  const CursorPtr input_;
  Batch rest_;  // Input rows for which the last batch had no room.
};

}  // namespace

CursorPtr OpenProject(const ProjectPlan& node, CursorPtr input, ExecutionContext* context) {
  return std::make_unique<ProjectCursor>(&node.expressions, std::move(input), context);
}
CursorPtr OpenReturning(const std::vector<ExpressionPtr>* returning, CursorPtr change,
                        ExecutionContext* context) {
  if (returning->empty()) return change;
  return std::make_unique<ProjectCursor>(returning, std::move(change), context);
}
CursorPtr OpenStep(const ProjectPlan& node, ExecutionContext* context) {
  return OpenProject(node, OpenPlan(*node.input, context), context);
}

}  // namespace sql
