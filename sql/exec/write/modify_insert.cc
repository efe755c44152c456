// The cursor for INSERT.
#include <algorithm>
#include <optional>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/kept_rows.h"
#include "sql/exec/step.h"
#include "sql/exec/write/constraints.h"
#include "sql/exec/write/on_conflict.h"
#include "sql/exec/write/table_writer.h"

namespace sql {

using runtime::Task;

namespace {

// Whether an INSERT takes its rows from VALUES, COPY or a function. A source that scans a table
// could see the statement's own inserts.
bool ReadsNoTable(const Plan& plan) {
  if (const auto* const filter = std::get_if<FilterPlan>(&plan.node)) {
    return !HasSubquery(filter->condition) && ReadsNoTable(*filter->input);
  }
  const auto read_nothing = [](const std::vector<ExpressionPtr>& values) {
    return std::ranges::none_of(values, HasSubquery);
  };
  if (const auto* const project = std::get_if<ProjectPlan>(&plan.node))
    return read_nothing(project->expressions) && ReadsNoTable(*project->input);
  if (const auto* const values = std::get_if<ValuesPlan>(&plan.node))
    return std::ranges::all_of(values->rows, read_nothing);
  const auto* const function = std::get_if<FunctionScanPlan>(&plan.node);
  return function != nullptr && read_nothing(function->arguments);
}

class InsertCursor final : public Cursor {
 public:
  InsertCursor(const InsertPlan* plan, CursorPtr input, ExecutionContext* context)
      : plan_(*plan),
        input_(std::move(input)),
        context_(*context),
        constraints_(plan->rules, context),
        streams_(ReadsNoTable(*plan->input)),
        read_(context->memory) {
    if (constraints_.waits()) input_->Alternate();
    if (plan->conflict) {
      on_conflict_.emplace(plan, &constraints_, context);
    } else {
      writer_.emplace(plan->rules, nullptr, context);
    }
  }

  Task<absl::StatusOr<Batch>> Next() override {
    if (!begun_ && !streams_) CO_RETURN_IF_ERROR(co_await StoreAll(input_.get(), &read_));
    begun_ = true;
    for (;;) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await NextProposed());
      if (batch.empty()) co_return batch;
      for (Row& row : batch) {
        CO_RETURN_IF_ERROR(constraints_.Apply(&row));
        if (constraints_.waits()) CO_RETURN_IF_ERROR(co_await constraints_.Finish(&row));
      }
      CO_RETURN_IF_ERROR(co_await Write(&batch));
      if (plan_.counted) context_.rows_changed += batch.size();
      if (batch.empty() || plan_.returning.empty()) continue;
      co_return batch;
    }
  }
  bool Alternate() override { return streams_ && input_->Alternate(); }

 private:
  Task<absl::StatusOr<Batch>> NextProposed() {
    if (!streams_) co_return read_.TakeBatch(&next_);
    co_return co_await input_->Next();
  }

  Task<absl::Status> Write(Batch* rows) {
    if (on_conflict_) co_return co_await on_conflict_->Write(rows);
    std::vector<TableWriter::Change> changes;
    changes.reserve(rows->size());
    for (const Row& row : *rows) changes.push_back({.after = &row});
    co_return co_await writer_->Write(std::move(changes));
  }

  const InsertPlan& plan_;
  const CursorPtr input_;
  ExecutionContext& context_;
  const RowConstraints constraints_;
  std::optional<OnConflict> on_conflict_;  // Either this or `writer_` is set.
  std::optional<TableWriter> writer_;
  bool begun_ = false;
  const bool streams_;
  RowStore read_;
  size_t next_ = 0;
};

}  // namespace

CursorPtr OpenInsert(const InsertPlan& node, CursorPtr input, ExecutionContext* context) {
  return OpenReturning(&node.returning,
                       std::make_unique<InsertCursor>(&node, std::move(input), context), context);
}
CursorPtr OpenStep(const InsertPlan& node, ExecutionContext* context) {
  return OpenInsert(node, OpenPlan(*node.input, context), context);
}

}  // namespace sql
