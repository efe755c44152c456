// The cursors for UPDATE and DELETE.
//
// All rows are read before the first is written. Otherwise the scan could find an updated row again
// at its new position (the Halloween problem). The rows wait in a RowStore, which spills to disk.
#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/exec/kept_rows.h"
#include "sql/exec/read_ahead.h"
#include "sql/exec/rehearsal.h"
#include "sql/exec/step.h"
#include "sql/exec/write/constraint_queue.h"
#include "sql/exec/write/constraints.h"
#include "sql/exec/write/table_writer.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;

namespace {

// Drops the rows that another part of the statement has changed, so each row changes only once.
absl::Status SkipWritten(const TableWriter& writer, const ExecutionContext& context, Batch* rows) {
  if (context.is_referential_action)
    std::erase_if(*rows, [&](const Row& row) { return context.constraints->Skips(row); });
  if (!context.has_several_writers) return absl::OkStatus();
  for (Row& row : std::exchange(*rows, {})) {
    ASSIGN_OR_RETURN(const bool written, context.rows->IsWrittenAfterReadPoint(writer.KeyOf(row)));
    if (!written) rows->push_back(std::move(row));
  }
  return absl::OkStatus();
}

// Fails if a function of the statement has changed a row since the statement read it. Going on
// would lose that change, and leave its index entries behind.
absl::Status CheckUnchangedByCalls(const TableWriter& writer, const ExecutionContext& context,
                                   const Batch& rows, absl::string_view verb) {
  if (!context.rows->has_read_point()) return absl::OkStatus();
  for (const Row& row : rows) {
    ASSIGN_OR_RETURN(const bool written, context.rows->IsWrittenAfterReadPoint(writer.KeyOf(row)));
    if (!written) continue;
    return SqlError(
        "27000",
        absl::StrCat("tuple to be ", verb,
                     " was already modified by an operation triggered by the current command"));
  }
  return absl::OkStatus();
}

// Writes all rows at the first call, and then returns them for RETURNING.
template <typename ChangePlan>
class ChangeCursor : public Cursor {
 public:
  ChangeCursor(const ChangePlan* plan, const std::vector<size_t>* assigned,
               ExecutionContext* context)
      : plan_(*plan),
        context_(*context),
        writer_(plan->rules, assigned, context),
        found_(context->memory),
        returned_(context->memory) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (!std::exchange(done_, true)) {
      CursorPtr input = OpenPlan(*plan_.input, &context_);
      CO_RETURN_IF_ERROR(co_await StoreAll(input.get(), &found_));
      input.reset();
      CO_RETURN_IF_ERROR(co_await WriteAll());
    }
    co_return returned_.TakeBatch(&next_returned_);
  }

 protected:
  virtual Task<absl::Status> WriteAll() = 0;

  bool has_more() const { return next_found_ < found_.size(); }
  absl::StatusOr<Batch> TakeFound() {
    ASSIGN_OR_RETURN(Batch rows, found_.TakeBatch(&next_found_));
    RETURN_IF_ERROR(SkipWritten(writer_, context_, &rows));
    return rows;
  }
  absl::Status Report(Batch written) {
    if (plan_.counted) context_.rows_changed += written.size();
    if (plan_.returning.empty()) return absl::OkStatus();
    for (Row& row : written) RETURN_IF_ERROR(returned_.Add(std::move(row)));
    return absl::OkStatus();
  }

  const ChangePlan& plan_;
  ExecutionContext& context_;
  TableWriter writer_;

 private:
  bool done_ = false;
  RowStore found_;
  size_t next_found_ = 0;
  RowStore returned_;
  size_t next_returned_ = 0;
};

class UpdateCursor final : public ChangeCursor<UpdatePlan> {
 public:
  UpdateCursor(const UpdatePlan* plan, ExecutionContext* context)
      : ChangeCursor(plan, &plan->columns, context),
        constraints_(plan->rules, context),
        old_rows_(context->memory),
        new_rows_(context->memory) {}

 private:
  using Pass = TableWriter::Pass;

  Task<absl::Status> WriteAll() override {
    for (Batch rest; !rest.empty() || has_more();) {
      Batch rows = std::exchange(rest, {});
      if (rows.empty()) {
        CO_ASSIGN_OR_RETURN(rows, TakeFound());
      }
      CO_ASSIGN_OR_RETURN(Batch old, co_await Assign(&rows, &rest));
      CO_RETURN_IF_ERROR(CheckUnchangedByCalls(writer_, context_,
                                               writer_.needs_old_rows() ? old : rows, "updated"));
      const bool last = rest.empty() && !has_more();
      if (!writer_.moves_unique_keys() || (last && new_rows_.empty())) {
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
  // Returns the old versions if the writer needs them.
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
      if (writer_.needs_old_rows())
        old.emplace_back(row.begin(), row.begin() + std::ssize(plan_.table->columns));
      for (size_t i = 0; i < values.size(); ++i) row[plan_.columns[i]] = std::move(values[i]);
      CO_RETURN_IF_ERROR(constraints_.Apply(&row));
      if (constraints_.waits()) CO_RETURN_IF_ERROR(co_await constraints_.Finish(&row));
    }
    *rest = SplitBatch(rows, done);
    co_return old;
  }

  Task<absl::Status> Write(const Batch* old, const Batch* rows, Pass pass) {
    if (!writer_.needs_old_rows()) old = rows;
    std::vector<TableWriter::Change> changes;
    changes.reserve(rows->size());
    for (size_t i = 0; i < rows->size(); ++i) changes.push_back({&(*old)[i], &(*rows)[i]});
    return writer_.Write(std::move(changes), pass);
  }

  const RowConstraints constraints_;
  // The rows that wait for the second pass.
  RowStore old_rows_;
  RowStore new_rows_;
};

class DeleteCursor final : public ChangeCursor<DeletePlan> {
 public:
  DeleteCursor(const DeletePlan* plan, ExecutionContext* context)
      : ChangeCursor(plan, nullptr, context) {}

 private:
  Task<absl::Status> WriteAll() override {
    while (has_more()) {
      CO_ASSIGN_OR_RETURN(Batch rows, TakeFound());
      CO_RETURN_IF_ERROR(CheckUnchangedByCalls(writer_, context_, rows, "deleted"));
      std::vector<TableWriter::Change> changes;
      changes.reserve(rows.size());
      for (const Row& row : rows) changes.push_back({.before = &row});
      CO_RETURN_IF_ERROR(co_await writer_.Write(std::move(changes)));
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
