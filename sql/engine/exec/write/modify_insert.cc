// The cursor for INSERT.
#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "runtime/admission/memory_user.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/layout/row_id_slices.h"
#include "sql/engine/exec/pacing.h"
#include "sql/engine/exec/spill/kept_buffer.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/exec/write/on_conflict.h"
#include "sql/engine/exec/write/partition_changer.h"
#include "sql/engine/exec/write/row_changer.h"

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
  InsertCursor(const InsertPlan* plan, CursorPtr input, bool copies, ExecutionContext* context)
      : plan_(*plan),
        counts_skipped_(copies && plan->rules->table->kind == Table::Kind::kView),
        input_(std::move(input)),
        context_(*context),
        changer_(plan->rules, plan->conflict ? &plan->conflict->columns : nullptr, context) {
    changer_.Obey(&plan->policies);
    if (plan->conflict) on_conflict_.emplace(plan, &changer_, context);
    if (context->row_by_row) {
      input_->Hint({.alternate = true});
    } else if (!ReadsNoTable(*plan->input)) {
      input_ = AllFirst(std::move(input_), context);
    }
  }

  Task<absl::StatusOr<Batch>> Next() override {
    if (!std::exchange(run_.begun, true)) {
      changer_.BeginRun();
      if (changer_.triggers() != nullptr) CO_RETURN_IF_ERROR(co_await BeginStatement());
    }
    for (;;) {
      if (run_.next == proposed_.size()) {
        if (run_.drained || input_->ended()) break;
        CO_ASSIGN_OR_RETURN(proposed_, co_await input_->Next());
        run_.next = 0;
        if (proposed_.empty()) break;
        if (proposed_.size() >= kBatchRows)
          CO_RETURN_IF_ERROR(co_await runtime::ClaimForLargeStatement());
        if (WantsMore()) CO_RETURN_IF_ERROR(co_await Gather());
        MoveNearWrites(&proposed_);
        if (ReadsAhead()) CO_RETURN_IF_ERROR(co_await changer_.ReadAhead(&proposed_));
      }
      Batch batch;
      if (context_.row_by_row) {
        batch.push_back(std::move(proposed_[run_.next++]));
      } else {
        batch.swap(proposed_);
      }
      const size_t offered = batch.size();
      CO_RETURN_IF_ERROR(co_await (GoesRowByRow() ? WriteEach(&batch) : Write(&batch)));
      if (plan_.counted) context_.rows_changed += counts_skipped_ ? offered : batch.size();
      if (batch.empty() || plan_.returning.empty()) continue;
      if (plan_.marks_updates && !on_conflict_) {
        for (Row& row : batch) row.emplace_back(int64_t{0});
      }
      co_return batch;
    }
    if (changer_.triggers() != nullptr) CO_RETURN_IF_ERROR(co_await EndStatement());
    co_return Batch();
  }
  bool TakeHints(const CursorHints& /*hints*/) override { return context_.row_by_row; }
  bool Rewind() override {
    if (!changer_.Rewind() || !input_->Rewind()) return false;
    if (context_.row_by_row) input_->Hint({.alternate = true});
    if (on_conflict_) on_conflict_->Rewind();
    run_ = {};
    ClearBuffer(&proposed_);
    return true;
  }

 private:
  bool updates() const { return on_conflict_ && on_conflict_->updates(); }
  bool GoesRowByRow() const {
    return changer_.goes_row_by_row(Trigger::kInsert) ||
           (updates() && changer_.goes_row_by_row(Trigger::kUpdate)) ||
           (on_conflict_ && on_conflict_->goes_row_by_row());
  }
  // Whether one read should serve the keys of all proposed rows, which are written one by one.
  bool ReadsAhead() const {
    const bool locks_conflicts =
        !on_conflict_ || updates() || context_.rows->isolation() == Isolation::kSerializable;
    return proposed_.size() > 1 && locks_conflicts && GoesRowByRow();
  }

  // A load writes several batches at once. A batch that is not full may have large rows.
  bool WantsMore() {
    return proposed_.size() + kBatchRows <= changer_.writer().rows_wanted() &&
           proposed_.size() % kBatchRows == 0 && !on_conflict_ && plan_.returning.empty() &&
           !run_.drained && !input_->ended();
  }
  Task<absl::Status> Gather() {
    proposed_.reserve(changer_.writer().rows_wanted());
    while (WantsMore()) {
      CO_ASSIGN_OR_RETURN(Batch more, co_await input_->Next());
      run_.drained = more.empty();
      std::ranges::move(more, std::back_inserter(proposed_));
    }
    co_return absl::OkStatus();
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

  // These replace `rows` with those that were inserted or updated.
  Task<absl::Status> WriteEach(Batch* rows) {
    for (Row& row : std::exchange(*rows, {})) {
      Batch one;
      one.push_back(std::move(row));
      CO_RETURN_IF_ERROR(co_await Write(&one));
      if (!one.empty()) rows->push_back(std::move(one.front()));
    }
    co_return absl::OkStatus();
  }
  // Replaces hidden row ids by others that spare the transaction a further shard (SH-SLICES).
  void MoveNearWrites(Batch* rows) const {
    const Table& table = *plan_.rules->table;
    if (rows->size() > PartitionChanger::kRowsNearWritesMax || !HasSlices(table)) return;
    for (Row& row : *rows) {
      const std::optional<int64_t> id = context_.rows->locator().NewRowIdNearWrites(table);
      if (!id) return;
      row[table.primary().columns.front().column] = Datum(*id);
    }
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
    RowChanger::Changes changes;
    changes.reserve(rows->size());
    for (const Row& row : *rows) changes.push_back({.after = &row});
    co_return co_await changer_.Write(std::move(changes));
  }

  const InsertPlan& plan_;
  const bool counts_skipped_;  // COPY counts a row even if an INSTEAD OF trigger returns null.
  CursorPtr input_;
  ExecutionContext& context_;

  // Rewind() empties these, and keeps their memory for the next run.
  RowChanger changer_;
  std::optional<OnConflict> on_conflict_;
  Batch proposed_;

  struct RunState {
    bool begun = false;
    bool drained = false;  // Gather() has met the end of the input.
    size_t next = 0;
  } run_;
};

}  // namespace

CursorPtr OpenInsert(const InsertPlan& node, CursorPtr input, ExecutionContext* context) {
  auto cursor = std::make_unique<InsertCursor>(&node, std::move(input), /*copies=*/true, context);
  return OpenReturning(&node.returning, std::move(cursor), context);
}
CursorPtr OpenStep(const InsertPlan& node, ExecutionContext* context) {
  auto cursor = std::make_unique<InsertCursor>(&node, OpenPlan(*node.input, context),
                                               /*copies=*/false, context);
  return OpenReturning(&node.returning, std::move(cursor), context);
}

}  // namespace sql
