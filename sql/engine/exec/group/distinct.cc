// Executes DISTINCT, INTERSECT and EXCEPT.
#include <algorithm>
#include <utility>
#include <variant>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/column_flow.h"
#include "sql/engine/exec/group/distinct_rows.h"
#include "sql/engine/exec/join/hash_join.h"
#include "sql/engine/exec/key_table.h"
#include "sql/engine/exec/pacing.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

std::vector<ExpressionPtr> AllColumnsOf(const Plan& plan) {
  std::vector<ExpressionPtr> columns;
  columns.reserve(plan.output.size());
  for (const OutputColumn& column : plan.output)
    columns.push_back(MakeColumnRef(column.type, columns.size(), column.name));
  return columns;
}

// Whether calls with effects compute the rows of a SELECT DISTINCT or a UNION. PostgreSQL sorts or
// hashes such rows, so it makes all calls before it returns the first.
bool ComputesWithEffects(const Plan& input, const ExecutionContext& context) {
  if (const auto* const project = std::get_if<ProjectPlan>(&input.node))
    return std::ranges::any_of(project->expressions, HasEffects);
  return std::holds_alternative<AppendPlan>(input.node) && RunHasEffects(input, context);
}

class DistinctCursor final : public TwoFormCursor {
 public:
  // The input has `width` columns.
  DistinctCursor(CursorPtr input, size_t width, std::vector<ExpressionPtr> keys,
                 const ExecutionContext* context)
      : input_(std::move(input)),
        width_(width),
        keys_(std::move(keys)),
        key_columns_(keys_, width),
        context_(*context),
        rows_(TypesOf(keys_), key_columns_.slots(), key_columns_.keyed_width(), context->memory) {}

  bool TakeHints(const CursorHints& hints) override {
    run_.is_paced |= hints.sets_pace();
    // The order of the input still decides which row of a key is the first.
    if (hints.any_order) rows_.IgnoreOrder();
    return input_->Hint(hints.Pace());
  }
  bool Rewind() override {
    run_ = {};
    rows_.Rewind();
    DropResult();
    return input_->Rewind();
  }

 private:
  Task<absl::StatusOr<Batch>> NextByRow() override {
    while (!ComputesByColumn()) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await input_->Next());
      if (batch.empty()) {
        CO_ASSIGN_OR_RETURN(run_.has_deferred, Guarded([&] { return rows_.Finish(); }));
        if (!run_.has_deferred) co_return batch;
      }
      CO_RETURN_IF_ERROR(Guarded([&] { return KeepFirsts(&batch); }));
      if (!batch.empty()) co_return batch;
    }
    co_return co_await Next();
  }
  bool ComputesByColumn() const override {
    const auto runs = [](const ExpressionPtr& key) { return RunsByBatch(*key); };
    return run_.has_deferred || run_.is_long ||
           (!run_.is_paced && input_->by_column() && std::ranges::all_of(keys_, runs));
  }
  Task<absl::StatusOr<ColumnBatch>> ComputeColumns() override {
    run_.is_long = true;
    if (!run_.has_deferred && run_.columns.empty()) {
      absl::StatusOr<ColumnBatch> more = co_await input_->NextColumns();
      if (!more.ok()) {
        Stop(more.status());
        co_return ColumnBatch();
      }
      run_.columns.Set(*std::move(more));
      if (run_.columns.empty()) {
        CO_ASSIGN_OR_RETURN(run_.has_deferred, Guarded([&] { return rows_.Finish(); }));
      }
    }
    co_return Guarded([&] { return TakeFirsts(); });
  }

  // Takes them from `run_.columns`, or from the deferred rows if the input has ended.
  absl::StatusOr<ColumnBatch> TakeFirsts() {
    ColumnBatch batch;
    if (run_.columns.empty()) {
      ASSIGN_OR_RETURN(batch, rows_.Take());
      if (batch.selected.empty()) Stop(absl::OkStatus());
    } else {
      absl::Status error;
      batch = key_columns_.Take(On(&context_, nullptr), &run_.columns, &error);
      if (!error.ok()) Stop(std::move(error));
      RETURN_IF_ERROR(rows_.KeepFirsts(&batch));
    }
    batch.columns.resize(width_);
    return batch;
  }

  absl::Status KeepFirsts(Batch* batch) {
    Row key;
    size_t kept = 0;
    for (Row& row : *batch) {
      RETURN_IF_ERROR(EvaluateAll(keys_, &context_, &row, &key));
      ASSIGN_OR_RETURN(const bool first, rows_.Add(key, row));
      if (first) row.swap((*batch)[kept++]);
    }
    batch->resize(kept);
    return absl::OkStatus();
  }

  const CursorPtr input_;
  const size_t width_;
  const std::vector<ExpressionPtr> keys_;
  const KeyColumns key_columns_;
  const ExecutionContext& context_;

  // Rewind() empties this, and keeps its memory for the next run.
  DistinctRows rows_;

  struct RunState {
    PendingColumns columns;
    bool is_long = false;       // It has changed to columns, and keeps to them.
    bool has_deferred = false;  // The input has ended, and `rows_` has further rows.
    bool is_paced = false;      // The caller may stop early, or has effects for each row.
  } run_;
};

}  // namespace

CursorPtr OpenStep(const DistinctPlan& node, ExecutionContext* context) {
  CursorPtr input = OpenPlan(*node.input, context);
  if (ComputesWithEffects(*node.input, *context)) input = AllFirst(std::move(input), context);
  return std::make_unique<DistinctCursor>(std::move(input), node.input->output.size(),
                                          node.keys.empty() ? AllColumnsOf(*node.input) : node.keys,
                                          context);
}

// INTERSECT is a semi join on all columns, and EXCEPT an anti join.
CursorPtr OpenStep(const SetOperationPlan& node, ExecutionContext* context) {
  const std::vector<ExpressionPtr> columns = AllColumnsOf(*node.left);
  CursorPtr rows = OpenHashJoin({.plan = {.kind = node.except ? JoinKind::kAnti : JoinKind::kSemi,
                                          .left = node.left,
                                          .right = node.right,
                                          .left_keys = columns,
                                          .right_keys = columns},
                                 .nulls_match = true,
                                 .matches_once = node.all},
                                context);
  if (RunHasEffects(*node.left, *context)) rows = AllFirst(std::move(rows), context);
  if (node.all) return rows;
  return std::make_unique<DistinctCursor>(std::move(rows), columns.size(), columns, context);
}

}  // namespace sql
