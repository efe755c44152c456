// Executes DISTINCT, INTERSECT and EXCEPT.
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/key_table.h"
#include "sql/exec/step.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

class DistinctCursor final : public Cursor {
 public:
  DistinctCursor(const DistinctPlan* plan, ExecutionContext* context)
      : plan_(*plan),
        input_(OpenPlan(*plan->input, context)),
        context_(*context),
        seen_(plan->keys.empty() ? TypesOf(plan->input->output) : TypesOf(plan->keys), context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    Row key;
    for (;;) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await input_->Next());
      if (batch.empty()) co_return batch;
      Batch kept;
      for (Row& row : batch) {
        if (plan_.keys.empty()) {
          key = row;
        } else {
          CO_RETURN_IF_ERROR(EvaluateAll(plan_.keys, &context_, &row, &key));
        }
        CO_ASSIGN_OR_RETURN(const KeyTable::Added added, Guarded([&] { return seen_.Add(&key); }));
        if (added.is_new) kept.push_back(std::move(row));
      }
      if (!kept.empty()) co_return kept;
    }
  }
  void Expect(size_t rows) override { input_->Expect(rows); }

 private:
  const DistinctPlan& plan_;
  const CursorPtr input_;
  const ExecutionContext& context_;
  KeyTable seen_;
};

// Counts the occurrences of each right row. With ALL, each left row then decrements its count;
// without ALL, it only tests for a match.
class SetOperationCursor final : public Cursor {
 public:
  SetOperationCursor(const SetOperationPlan* plan, ExecutionContext* context)
      : plan_(*plan),
        left_(OpenPlan(*plan->left, context)),
        right_(OpenPlan(*plan->right, context)),
        keys_(TypesOf(plan->left->output), context),
        given_(TypesOf(plan->left->output), context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (!counted_) CO_RETURN_IF_ERROR(co_await CountRight());
    counted_ = true;
    for (;;) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await left_->Next());
      if (batch.empty()) co_return batch;
      Batch kept;
      for (Row& row : batch) {
        CO_ASSIGN_OR_RETURN(const bool wanted, Guarded([&] { return IsWanted(row); }));
        if (wanted) kept.push_back(std::move(row));
      }
      if (!kept.empty()) co_return kept;
    }
  }

 private:
  Task<absl::Status> CountRight() {
    for (;;) {
      CO_ASSIGN_OR_RETURN(Batch batch, co_await right_->Next());
      if (batch.empty()) co_return absl::OkStatus();
      for (Row& row : batch) {
        CO_ASSIGN_OR_RETURN(const KeyTable::Added added, Guarded([&] { return keys_.Add(&row); }));
        if (added.is_new) counts_.push_back(0);
        ++counts_[added.number];
      }
    }
  }

  absl::StatusOr<bool> IsWanted(const Row& row) {
    const std::optional<size_t> found = keys_.Find(row);
    if (plan_.all) {
      const bool paired = found && counts_[*found] > 0;
      if (paired) --counts_[*found];
      return paired != plan_.except;
    }
    if (found.has_value() == plan_.except) return false;
    Row key = row;
    ASSIGN_OR_RETURN(const KeyTable::Added added, given_.Add(&key));
    return added.is_new;
  }

  const SetOperationPlan& plan_;
  const CursorPtr left_;
  const CursorPtr right_;
  bool counted_ = false;
  KeyTable keys_;
  std::vector<uint64_t> counts_;
  KeyTable given_;
};

}  // namespace

CursorPtr OpenStep(const DistinctPlan& node, ExecutionContext* context) {
  return std::make_unique<DistinctCursor>(&node, context);
}
CursorPtr OpenStep(const SetOperationPlan& node, ExecutionContext* context) {
  return std::make_unique<SetOperationCursor>(&node, context);
}

}  // namespace sql
