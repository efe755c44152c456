// WITH RECURSIVE: runs the recursive term on the previous round's rows until a round is empty.
#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/exec/key_table.h"
#include "sql/engine/exec/pacing.h"
#include "sql/engine/exec/spill/row_store.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

class RecursionCursor final : public Cursor {
 public:
  RecursionCursor(const RecursionPlan* plan, ExecutionContext* context)
      : plan_(*plan),
        context_(*context),
        round_(OpenPlan(*plan->first, context)),
        working_(std::make_unique<RowStore>(context->memory)),
        found_(std::make_unique<RowStore>(context->memory)) {
    if (plan->distinct) seen_.emplace(TypesOf(plan->first->output), context);
  }

  Task<absl::StatusOr<Batch>> Next() override {
    for (;;) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await round_->Next());
      if (batch.empty()) {
        if (found_->empty()) co_return batch;
        CO_RETURN_IF_ERROR(co_await BeginRound());
        continue;
      }
      CO_RETURN_IF_ERROR(Guarded([&] { return Keep(&batch); }));
      if (!batch.empty()) co_return batch;
    }
  }
  bool TakeHints(const CursorHints& hints) override {
    if (hints.alternate)
      alternates_ = round_->Hint({.alternate = true}) || RunHasEffects(*plan_.next, context_);
    return alternates_;
  }

 private:
  // Starts a round with the previous round's rows as the working table.
  Task<absl::Status> BeginRound() {
    // Yield, because an endless recursion without I/O would block the loop.
    CO_RETURN_IF_ERROR(co_await runtime::Yield());
    round_.reset();
    std::swap(working_, found_);
    found_->Clear();
    context_.working_tables[plan_.table] = working_.get();
    round_ = OpenPlan(*plan_.next, &context_);
    if (alternates_) round_->Hint({.alternate = true});
    co_return absl::OkStatus();
  }

  absl::Status Keep(Batch* rows) {
    if (seen_) {
      size_t kept = 0;
      for (Row& row : *rows) {
        Row key = row;
        ASSIGN_OR_RETURN(const KeyTable::Added added, seen_->Add(&key));
        if (!added.is_new) continue;
        if (&row != &(*rows)[kept]) (*rows)[kept] = std::move(row);
        ++kept;
      }
      rows->resize(kept);
    }
    for (const Row& row : *rows) RETURN_IF_ERROR(found_->Add(row));
    return absl::OkStatus();
  }

  const RecursionPlan& plan_;
  ExecutionContext& context_;
  CursorPtr round_;
  bool alternates_ = false;
  std::optional<KeyTable> seen_;  // Removes duplicates for UNION without ALL.
  RowStorePtr working_;
  RowStorePtr found_;  // The rows of the current round.
};

class WorkingTableCursor final : public Cursor {
 public:
  WorkingTableCursor(const WorkingTablePlan* plan, const ExecutionContext* context)
      : rows_(*context->working_tables[plan->table]) {}

  Task<absl::StatusOr<Batch>> Next() override {
    co_return CollectBatch(rows_.size() - next_, [this]() -> absl::StatusOr<Row> {
      ASSIGN_OR_RETURN(const Row* const row, reader_.Get(next_++));
      return *row;
    });
  }

 private:
  const RowStore& rows_;
  RowStore::Reader reader_{&rows_};
  size_t next_ = 0;
};

}  // namespace

CursorPtr OpenStep(const RecursionPlan& node, ExecutionContext* context) {
  return std::make_unique<RecursionCursor>(&node, context);
}
CursorPtr OpenStep(const WorkingTablePlan& node, ExecutionContext* context) {
  return std::make_unique<WorkingTableCursor>(&node, context);
}

}  // namespace sql
