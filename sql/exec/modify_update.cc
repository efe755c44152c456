// The cursors for UPDATE and DELETE.
//
// All rows are read before the first is written. Otherwise the scan could find an updated row again
// at its new position (the Halloween problem).
#include <algorithm>
#include <iterator>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/constraints.h"
#include "sql/exec/memory_hold.h"
#include "sql/exec/step.h"
#include "sql/exec/table_writer.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

// The rows that are to be changed.
class ChangedRows {
 public:
  ChangedRows(const Plan* input, ExecutionContext* context)
      : input_(OpenPlan(*input, context)), memory_(context) {}

  Task<absl::StatusOr<std::vector<Row>>> Read() {
    std::vector<Row> rows;
    for (;;) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await input_->Next());
      if (batch.empty()) co_return rows;
      for (Row& row : batch) {
        CO_RETURN_IF_ERROR(memory_.Take(BytesOf(row)));
        rows.push_back(std::move(row));
      }
    }
  }

  absl::Status Take(const Datum& value) { return memory_.Take(value.bytes()); }
  absl::Status Take(const Row& row) { return memory_.Take(BytesOf(row)); }

 private:
  const CursorPtr input_;
  MemoryHold memory_;
};

class UpdateCursor final : public Cursor {
 public:
  UpdateCursor(const UpdatePlan* plan, ExecutionContext* context)
      : plan_(*plan),
        context_(*context),
        changed_(plan->input.get(), context),
        constraints_(plan->table, &plan->checks, context),
        writer_(plan->table, &plan->columns, context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (!done_) {
      CO_ASSIGN_OR_RETURN(rows_, co_await changed_.Read());
      CO_RETURN_IF_ERROR(co_await Update());
      done_ = true;
    }
    if (plan_.returning.empty()) co_return Batch();
    co_return TakeBatch(&rows_, &next_);
  }

 private:
  // Replaces each old row in `rows_` with its new version, and writes the changes.
  Task<absl::Status> Update() {
    const auto width = static_cast<ptrdiff_t>(plan_.table->columns.size());
    std::vector<Row> old_rows;
    Row values(plan_.columns.size());
    for (Row& row : rows_) {
      for (size_t i = 0; i < values.size(); ++i) {
        CO_ASSIGN_OR_RETURN(values[i], Evaluate(*plan_.values[i], On(&context_, &row)));
        CO_RETURN_IF_ERROR(changed_.Take(values[i]));
      }
      if (writer_.needs_old_rows()) {
        old_rows.emplace_back(row.begin(), row.begin() + width);
        CO_RETURN_IF_ERROR(changed_.Take(old_rows.back()));
      }
      for (size_t i = 0; i < values.size(); ++i) row[plan_.columns[i]] = std::move(values[i]);
      CO_RETURN_IF_ERROR(Guarded([&] { return constraints_.Check(row); }));
    }
    std::vector<TableWriter::Change> changes;
    changes.reserve(rows_.size());
    for (size_t i = 0; i < rows_.size(); ++i) {
      changes.push_back({writer_.needs_old_rows() ? &old_rows[i] : &rows_[i], &rows_[i]});
    }
    CO_RETURN_IF_ERROR(co_await writer_.Write(std::move(changes)));
    context_.rows_changed += rows_.size();
    co_return absl::OkStatus();
  }

  const UpdatePlan& plan_;
  ExecutionContext& context_;
  ChangedRows changed_;
  const RowConstraints constraints_;
  TableWriter writer_;
  bool done_ = false;
  std::vector<Row> rows_;
  size_t next_ = 0;
};

class DeleteCursor final : public Cursor {
 public:
  DeleteCursor(const DeletePlan* plan, ExecutionContext* context)
      : plan_(*plan),
        context_(*context),
        changed_(plan->input.get(), context),
        writer_(plan->table, nullptr, context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (!done_) {
      CO_ASSIGN_OR_RETURN(rows_, co_await changed_.Read());
      std::vector<TableWriter::Change> changes;
      changes.reserve(rows_.size());
      for (const Row& row : rows_) changes.push_back({.before = &row});
      CO_RETURN_IF_ERROR(co_await writer_.Write(std::move(changes)));
      context_.rows_changed += rows_.size();
      done_ = true;
    }
    if (plan_.returning.empty()) co_return Batch();
    co_return TakeBatch(&rows_, &next_);
  }

 private:
  const DeletePlan& plan_;
  ExecutionContext& context_;
  ChangedRows changed_;
  TableWriter writer_;
  bool done_ = false;
  std::vector<Row> rows_;
  size_t next_ = 0;
};

}  // namespace

CursorPtr OpenStep(const UpdatePlan& node, ExecutionContext* context) {
  return OpenReturning(&node.returning, std::make_unique<UpdateCursor>(&node, context), context);
}
CursorPtr OpenStep(const DeletePlan& node, ExecutionContext* context) {
  return OpenReturning(&node.returning, std::make_unique<DeleteCursor>(&node, context), context);
}

}  // namespace sql
