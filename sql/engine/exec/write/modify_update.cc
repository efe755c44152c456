// The cursors for UPDATE and DELETE.
//
// All rows are read before the first is written. Otherwise the scan could find an updated row again
// at its new position (the Halloween problem). The rows wait in a RowStore, which spills to disk.
// A statement that goes row by row scans at a read point, and writes each row as it is found.
#include <iterator>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/kept_rows.h"
#include "sql/engine/exec/pacing.h"
#include "sql/engine/exec/read_ahead.h"
#include "sql/engine/exec/rehearsal.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/exec/write/row_changer.h"
#include "sql/engine/exec/write/untouched_columns.h"

namespace sql {

using runtime::Task;

namespace {

// Writes the rows that it has read, and then returns them for RETURNING.
template <typename ChangePlan>
class ChangeCursor : public Cursor {
 public:
  ChangeCursor(const ChangePlan* plan, Trigger::Event event, const std::vector<size_t>* assigned,
               ExecutionContext* context)
      : plan_(*plan),
        context_(*context),
        changer_(plan->rules, assigned, context),
        event_(event),
        untouched_(UntouchedColumns(*plan, changer_.writer())),
        found_(context->memory),
        returned_(context->memory) {
    if (event == Trigger::kUpdate) changer_.CopyColumns(untouched_);
  }

  Task<absl::StatusOr<Batch>> Next() override {
    TableTriggers* const triggers = changer_.triggers();
    if (!std::exchange(run_.begun, true)) {
      changer_.BeginRun();
      if (triggers != nullptr) CO_RETURN_IF_ERROR(co_await triggers->BeginStatement(event_));
      if (input_ == nullptr) OpenInput();
    }
    while (!run_.input_ended && run_.next_returned == returned_.size()) {
      if (context_.row_by_row) {
        CO_RETURN_IF_ERROR(co_await ReadOne());
      } else {
        CO_RETURN_IF_ERROR(co_await StoreAll(input_.get(), &found_));
        EndInput();
      }
      CO_RETURN_IF_ERROR(co_await WriteAll());
      if (run_.input_ended && triggers != nullptr)
        CO_RETURN_IF_ERROR(co_await triggers->EndStatement(event_));
    }
    co_return returned_.TakeBatch(&run_.next_returned);
  }
  bool ended() const override { return run_.input_ended && run_.next_returned == returned_.size(); }
  bool TakeHints(const CursorHints& /*hints*/) override { return context_.row_by_row; }
  bool Rewind() override {
    if (!changer_.Rewind()) return false;
    if (input_ != nullptr && !run_.input_ended) RewindOrClose(&input_);
    run_ = {};
    found_.Rewind();
    returned_.Rewind();
    return true;
  }

 protected:
  virtual Task<absl::Status> WriteAll() = 0;

  bool has_more() const { return run_.next_found < found_.size(); }
  absl::StatusOr<Batch> TakeFound(bool only_one) {
    Batch rows;
    if (only_one) {
      ASSIGN_OR_RETURN(rows.emplace_back(), found_.Take(run_.next_found++));
    } else {
      ASSIGN_OR_RETURN(rows, found_.TakeBatch(&run_.next_found));
    }
    RETURN_IF_ERROR(changer_.SkipWritten(&rows));
    return rows;
  }
  absl::Status CheckUnchanged(const Batch& rows) const {
    if (!context_.links.has_read_point()) return absl::OkStatus();
    for (const Row& row : rows) RETURN_IF_ERROR(changer_.CheckUnchanged(row, event_));
    return absl::OkStatus();
  }
  absl::Status Report(Batch written) {
    if (plan_.counted) context_.rows_changed += written.size();
    if (plan_.returning.empty()) return absl::OkStatus();
    for (Row& row : written) RETURN_IF_ERROR(returned_.Add(std::move(row)));
    return absl::OkStatus();
  }

  const ChangePlan& plan_;
  ExecutionContext& context_;
  RowChanger changer_;

 private:
  void OpenInput() {
    input_ = OpenPlan(*plan_.input, &context_);
    if (!untouched_.empty())
      input_->Hint({.omitted = &untouched_, .appends_stored = event_ == Trigger::kUpdate});
    if (context_.row_by_row) input_ = OneByOne(std::move(input_));
  }
  void EndInput() {
    run_.input_ended = true;
    RewindOrClose(&input_);
  }
  Task<absl::Status> ReadOne() {
    found_.Clear();
    returned_.Clear();
    run_.next_found = run_.next_returned = 0;
    CO_ASSIGN_OR_RETURN(Batch one, co_await input_->Next());
    if (!one.empty()) co_return found_.Add(std::move(one.front()));
    EndInput();
    co_return absl::OkStatus();
  }

  const Trigger::Event event_;
  const std::vector<size_t> untouched_;
  CursorPtr input_;  // Each run opens it anew, unless it could be rewound.

  // Rewind() empties these, and keeps their memory for the next run.
  RowStore found_;
  RowStore returned_;

  struct RunState {
    bool begun = false;
    bool input_ended = false;
    size_t next_found = 0;
    size_t next_returned = 0;
  } run_;
};

class UpdateCursor final : public ChangeCursor<UpdatePlan> {
 public:
  UpdateCursor(const UpdatePlan* plan, ExecutionContext* context)
      : ChangeCursor(plan, Trigger::kUpdate, &plan->columns, context),
        old_rows_(context->memory),
        new_rows_(context->memory) {
    changer_.Obey(&plan->policies);
  }

  bool Rewind() override {
    if (changer_.moves_unique_keys()) {
      old_rows_.Rewind();
      new_rows_.Rewind();
    }
    return ChangeCursor::Rewind();
  }

 private:
  using Pass = RowChanger::Pass;

  Task<absl::Status> WriteAll() override {
    const bool row_by_row = changer_.goes_row_by_row(Trigger::kUpdate);
    for (Batch rest; !rest.empty() || has_more();) {
      Batch rows = std::exchange(rest, {});
      if (rows.empty()) {
        CO_ASSIGN_OR_RETURN(rows, TakeFound(row_by_row));
      }
      CO_ASSIGN_OR_RETURN(Batch old, co_await Assign(&rows, &rest));
      CO_RETURN_IF_ERROR(CheckUnchanged(changer_.needs_old_rows() ? old : rows));
      const bool last = rest.empty() && !has_more();
      if (row_by_row || !changer_.moves_unique_keys() || (last && new_rows_.empty())) {
        CO_RETURN_IF_ERROR(co_await Write(&old, &rows, Pass::kBoth));
        CO_RETURN_IF_ERROR(Report(std::move(rows)));
        continue;
      }
      CO_RETURN_IF_ERROR(co_await Write(&old, &rows, Pass::kRemovals));
      for (Row& row : old) CO_RETURN_IF_ERROR(old_rows_.Add(std::move(row)));
      for (Row& row : rows) CO_RETURN_IF_ERROR(new_rows_.Add(std::move(row)));
    }
    for (size_t next = 0; next < new_rows_.size();) {
      Batch old;
      Batch rows;
      for (BatchMeter of_old, of_new;
           next < new_rows_.size() && !of_old.IsFull(old) && !of_new.IsFull(rows); ++next) {
        CO_ASSIGN_OR_RETURN(old.emplace_back(), old_rows_.Take(next));
        CO_ASSIGN_OR_RETURN(rows.emplace_back(), new_rows_.Take(next));
      }
      CO_RETURN_IF_ERROR(co_await Write(&old, &rows, Pass::kAdditions));
      CO_RETURN_IF_ERROR(Report(std::move(rows)));
    }
    co_return absl::OkStatus();
  }

  // Replaces rows with their new versions until those fill a batch, and moves the others to `rest`.
  // Returns the old versions if the changer needs them.
  Task<absl::StatusOr<Batch>> Assign(Batch* rows, Batch* rest) {
    ReadAhead ahead(&context_, [this, rows](size_t item, ExecutionContext* in) {
      return RehearseExpressions(&plan_.values, (*rows)[item], /*appends=*/false, in);
    });
    Batch old;
    size_t done = 0;
    for (BatchMeter meter; done < rows->size() && !meter.IsFull(*rows, done); ++done) {
      Row& row = (*rows)[done];
      RowEvaluator evaluator(&plan_.values, On(&context_, &row));
      if (!evaluator.Run()) co_await ahead.Run(done, rows->size(), evaluator.Finish());
      CO_ASSIGN_OR_RETURN(Row values, evaluator.TakeRow());
      if (changer_.needs_old_rows())
        old.emplace_back(row.begin(), row.begin() + std::ssize(plan_.table->columns));
      for (size_t i = 0; i < values.size(); ++i) row[plan_.columns[i]] = std::move(values[i]);
      if (!changer_.waits(Trigger::kUpdate)) {
        CO_RETURN_IF_ERROR(changer_.PrepareAtOnce(&row));
        continue;
      }
      const Row* const before = old.empty() ? &row : &old.back();
      CO_ASSIGN_OR_RETURN(const bool kept, co_await changer_.Prepare(before, &row));
      if (kept) continue;
      rows->clear();  // Under a trigger, it is the only row.
      co_return Batch();
    }
    *rest = SplitBatch(rows, done);
    co_return old;
  }

  Task<absl::Status> Write(const Batch* old, const Batch* rows, Pass pass) {
    if (!changer_.needs_old_rows()) old = rows;
    RowChanger::Changes changes;
    changes.reserve(rows->size());
    for (size_t i = 0; i < rows->size(); ++i) changes.push_back({&(*old)[i], &(*rows)[i]});
    return changer_.Write(std::move(changes), pass);
  }

  // The rows that wait for the second pass.
  RowStore old_rows_;
  RowStore new_rows_;
};

class DeleteCursor final : public ChangeCursor<DeletePlan> {
 public:
  DeleteCursor(const DeletePlan* plan, ExecutionContext* context)
      : ChangeCursor(plan, Trigger::kDelete, nullptr, context) {}

 private:
  Task<absl::Status> WriteAll() override {
    const bool row_by_row = changer_.goes_row_by_row(Trigger::kDelete);
    while (has_more()) {
      CO_ASSIGN_OR_RETURN(Batch rows, TakeFound(row_by_row));
      if (row_by_row && !rows.empty()) {
        CO_ASSIGN_OR_RETURN(const bool kept, co_await changer_.FireBefore(rows.data(), nullptr));
        if (!kept) continue;
      }
      CO_RETURN_IF_ERROR(CheckUnchanged(rows));
      RowChanger::Changes changes;
      changes.reserve(rows.size());
      for (const Row& row : rows) changes.push_back({.before = &row});
      CO_RETURN_IF_ERROR(co_await changer_.Write(std::move(changes)));
      CO_RETURN_IF_ERROR(Report(std::move(rows)));
    }
    co_return absl::OkStatus();
  }
};

}  // namespace

CursorPtr OpenStep(const UpdatePlan& node, ExecutionContext* context) {
  return OpenReturning(&node.returning, std::make_unique<UpdateCursor>(&node, context), context);
}
CursorPtr OpenStep(const DeletePlan& node, ExecutionContext* context) {
  return OpenReturning(&node.returning, std::make_unique<DeleteCursor>(&node, context), context);
}

}  // namespace sql
