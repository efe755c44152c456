// The cursor for INSERT.
#include <optional>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/constraints.h"
#include "sql/exec/memory_hold.h"
#include "sql/exec/on_conflict.h"
#include "sql/exec/step.h"
#include "sql/exec/table_writer.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

// Whether an INSERT takes its rows from VALUES or COPY. A source that scans a table could see the
// statement's own inserts.
bool ReadsNoTable(const Plan& plan) {
  if (const auto* const filter = std::get_if<FilterPlan>(&plan.node)) {
    return ReadsNoTable(*filter->input);
  }
  if (const auto* const project = std::get_if<ProjectPlan>(&plan.node)) {
    return ReadsNoTable(*project->input);
  }
  return std::holds_alternative<ValuesPlan>(plan.node);
}

class InsertCursor final : public Cursor {
 public:
  InsertCursor(const InsertPlan* plan, CursorPtr input, ExecutionContext* context)
      : plan_(*plan),
        input_(std::move(input)),
        context_(*context),
        constraints_(plan->table, &plan->checks, context),
        memory_(context) {
    if (plan->conflict) {
      on_conflict_.emplace(plan, &constraints_, context);
    } else {
      writer_.emplace(plan->table, nullptr, context);
    }
  }

  Task<absl::StatusOr<Batch>> Next() override {
    if (!begun_ && !ReadsNoTable(*plan_.input)) CO_RETURN_IF_ERROR(co_await ReadAll());
    begun_ = true;
    for (;;) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await NextProposed());
      if (batch.empty()) co_return batch;
      for (const Row& row : batch)
        CO_RETURN_IF_ERROR(Guarded([&] { return constraints_.Check(row); }));
      CO_RETURN_IF_ERROR(co_await Write(&batch));
      context_.rows_changed += batch.size();
      if (batch.empty() || plan_.returning.empty()) continue;
      co_return batch;
    }
  }

 private:
  Task<absl::Status> ReadAll() {
    for (;;) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await input_->Next());
      if (batch.empty()) co_return absl::OkStatus();
      for (Row& row : batch) {
        CO_RETURN_IF_ERROR(memory_.Take(BytesOf(row)));
        read_.push_back(std::move(row));
      }
    }
  }

  Task<absl::StatusOr<Batch>> NextProposed() {
    if (next_ < read_.size()) co_return TakeBatch(&read_, &next_);
    if (!read_.empty()) co_return Batch();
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
  std::vector<Row> read_;
  size_t next_ = 0;
  MemoryHold memory_;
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
