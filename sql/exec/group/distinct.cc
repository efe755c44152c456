// Executes DISTINCT, INTERSECT and EXCEPT.
#include <algorithm>
#include <utility>
#include <variant>

#include "runtime/status_macros.h"
#include "sql/exec/group/distinct_rows.h"
#include "sql/exec/join/hash_join.h"
#include "sql/exec/pacing.h"
#include "sql/exec/step.h"
#include "sql/types/internal_error.h"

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

class DistinctCursor final : public Cursor {
 public:
  DistinctCursor(CursorPtr input, std::vector<ExpressionPtr> keys, const ExecutionContext* context)
      : input_(std::move(input)),
        keys_(std::move(keys)),
        context_(*context),
        rows_(TypesOf(keys_), context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    while (!input_ended_) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await input_->Next());
      input_ended_ = batch.empty();
      CO_RETURN_IF_ERROR(
          Guarded([&] { return input_ended_ ? rows_.Finish() : KeepFirsts(&batch); }));
      if (!batch.empty()) co_return batch;
    }
    co_return Guarded(
        [&] { return CollectBatch(rows_.remaining(), [&] { return rows_.Take(); }); });
  }
  void Expect(size_t rows) override { input_->Expect(rows); }
  bool Alternate() override { return input_->Alternate(); }
  bool Rewind() override {
    rows_.Rewind();
    input_ended_ = false;
    return input_->Rewind();
  }

 private:
  absl::Status KeepFirsts(Batch* batch) {
    Row key;
    size_t kept = 0;
    rows_.Expect(batch->size());
    for (Row& row : *batch) {
      RETURN_IF_ERROR(EvaluateAll(keys_, &context_, &row, &key));
      ASSIGN_OR_RETURN(const bool first, rows_.Add(&key, row));
      if (first) row.swap((*batch)[kept++]);
    }
    batch->resize(kept);
    return absl::OkStatus();
  }

  const CursorPtr input_;
  const std::vector<ExpressionPtr> keys_;
  const ExecutionContext& context_;
  DistinctRows rows_;
  bool input_ended_ = false;
};

}  // namespace

CursorPtr OpenStep(const DistinctPlan& node, ExecutionContext* context) {
  CursorPtr input = OpenPlan(*node.input, context);
  if (ComputesWithEffects(*node.input, *context)) input = AllFirst(std::move(input), context);
  return std::make_unique<DistinctCursor>(
      std::move(input), node.keys.empty() ? AllColumnsOf(*node.input) : node.keys, context);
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
  return std::make_unique<DistinctCursor>(std::move(rows), columns, context);
}

}  // namespace sql
