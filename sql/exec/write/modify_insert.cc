// The cursor for INSERT.
#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/kept_rows.h"
#include "sql/exec/step.h"
#include "sql/exec/write/on_conflict.h"
#include "sql/exec/write/row_changer.h"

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
        changer_(plan->rules, plan->conflict ? &plan->conflict->columns : nullptr, context),
        streams_(plan->row_by_row || ReadsNoTable(*plan->input)),
        read_(context->memory) {
    changer_.Obey(&plan->policies);
    if (plan->conflict) on_conflict_.emplace(plan, &changer_, context);
    if (changer_.waits(Trigger::kInsert) || plan->row_by_row) alternates_ = input_->Alternate();
  }

  Task<absl::StatusOr<Batch>> Next() override {
    if (!std::exchange(begun_, true)) {
      if (changer_.triggers() != nullptr) CO_RETURN_IF_ERROR(co_await BeginStatement());
      if (!streams_) CO_RETURN_IF_ERROR(co_await StoreAll(input_.get(), &read_));
    }
    for (;;) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await NextProposed());
      if (batch.empty()) {
        if (changer_.triggers() != nullptr) CO_RETURN_IF_ERROR(co_await EndStatement());
        co_return batch;
      }
      CO_RETURN_IF_ERROR(co_await (GoesRowByRow() ? WriteEach(&batch) : Write(&batch)));
      if (plan_.counted) context_.rows_changed += batch.size();
      if (batch.empty() || plan_.returning.empty()) continue;
      if (plan_.marks_updates && !on_conflict_) {
        for (Row& row : batch) row.emplace_back(int64_t{0});
      }
      co_return batch;
    }
  }
  bool Alternate() override { return streams_ && input_->Alternate(); }

 private:
  bool updates() const { return on_conflict_ && on_conflict_->updates(); }
  bool GoesRowByRow() const {
    return plan_.row_by_row || changer_.goes_row_by_row(Trigger::kInsert) ||
           (updates() && changer_.goes_row_by_row(Trigger::kUpdate)) ||
           (on_conflict_ && on_conflict_->GoesRowByRow());
  }

  Task<absl::Status> BeginStatement() {
    CO_RETURN_IF_ERROR(co_await changer_.triggers()->BeginStatement(Trigger::kInsert));
    if (!updates()) co_return absl::OkStatus();
    co_return co_await changer_.triggers()->BeginStatement(Trigger::kUpdate);
  }
  Task<absl::Status> EndStatement() {
    if (updates()) CO_RETURN_IF_ERROR(co_await changer_.triggers()->EndStatement(Trigger::kUpdate));
    co_return co_await changer_.triggers()->EndStatement(Trigger::kInsert);
  }

  // The calls of the source, such as nextval(), alternate with the triggers. As long as those write
  // nothing, the source runs ahead, so that one read serves the keys of many rows.
  Task<absl::StatusOr<Batch>> NextProposed() {
    if (!streams_) co_return read_.TakeBatch(&next_);
    if (ended_) co_return Batch();
    const bool runs_ahead = alternates_ && std::exchange(proposed_, true) &&
                            !context_.rows->has_read_point() &&
                            changer_.goes_row_by_row(Trigger::kInsert);
    if (!runs_ahead) co_return co_await input_->Next();
    Batch batch;
    for (BatchMeter meter; !ended_ && !meter.IsFull(batch);) {
      CO_ASSIGN_OR_RETURN(Batch rows, co_await input_->Next());
      ended_ = rows.empty();
      std::ranges::move(rows, std::back_inserter(batch));
    }
    co_return batch;
  }

  // These replace `rows` with those that were inserted or updated.
  Task<absl::Status> WriteEach(Batch* rows) {
    const bool locks_conflicts =
        !on_conflict_ || updates() || context_.rows->isolation() == Isolation::kSerializable;
    if (locks_conflicts && rows->size() > 1) CO_RETURN_IF_ERROR(co_await changer_.ReadAhead(rows));
    for (Row& row : std::exchange(*rows, {})) {
      Batch one;
      one.push_back(std::move(row));
      CO_RETURN_IF_ERROR(co_await Write(&one));
      if (!one.empty()) rows->push_back(std::move(one.front()));
    }
    co_return absl::OkStatus();
  }
  Task<absl::Status> Write(Batch* rows) {
    for (Row& row : *rows) {
      if (!changer_.waits(Trigger::kInsert)) {
        CO_RETURN_IF_ERROR(changer_.PrepareAtOnce(&row));
        continue;
      }
      CO_ASSIGN_OR_RETURN(const bool kept, co_await changer_.Prepare(nullptr, &row));
      if (kept) continue;
      rows->clear();  // Under a trigger, it is the only row.
      co_return absl::OkStatus();
    }
    if (on_conflict_) co_return co_await on_conflict_->Write(rows);
    std::vector<RowChanger::Change> changes;
    changes.reserve(rows->size());
    for (const Row& row : *rows) changes.push_back({.after = &row});
    co_return co_await changer_.Write(std::move(changes));
  }

  const InsertPlan& plan_;
  const CursorPtr input_;
  ExecutionContext& context_;
  RowChanger changer_;
  std::optional<OnConflict> on_conflict_;
  bool alternates_ = false;
  bool proposed_ = false;  // The source has been called.
  bool ended_ = false;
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
