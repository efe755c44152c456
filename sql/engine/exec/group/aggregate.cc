// GROUP BY and aggregates.
#include <algorithm>
#include <memory>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/groups.h"
#include "sql/engine/exec/scan/shard_sums.h"
#include "sql/engine/exec/spill/kept_buffer.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

// Other aggregates, such as string_agg() and sums of floats, show the order of a sorted subquery.
bool TakesAnyOrder(const AggregateCallPlan& call) { return call.aggregate->Has(kIgnoresOrder); }

// For input that is sorted by the grouping keys. A group is complete when the next one begins, so
// only the groups of one batch are in memory.
class SortedAggregateCursor final : public Cursor {
 public:
  SortedAggregateCursor(const AggregatePlan* plan, ExecutionContext* context)
      : plan_(*plan), input_(OpenPlan(*plan->input, context)), context_(*context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (run_.groups == nullptr || run_.groups->size() == 0)
      CO_RETURN_IF_ERROR(co_await ReadGroups());
    co_return Guarded([&] { return run_.groups->TakeBatch(); });
  }
  Task<absl::StatusOr<ColumnBatch>> NextColumns() override {
    if (run_.groups == nullptr || run_.groups->size() == 0)
      CO_RETURN_IF_ERROR(co_await ReadGroups());
    co_return Guarded([&] { return run_.groups->TakeColumns(); });
  }
  bool by_column() const override { return !run_.columns.empty(); }
  bool TakeHints(const CursorHints& hints) override {
    // The size of a group is a guess. If it is too low, the input's later batches grow.
    constexpr size_t kGroupRows = 4;
    CursorHints passed{.alternate = hints.alternate};
    if (hints.rows && *hints.rows < kBatchRows && !plan_.groups.empty()) {
      run_.expected = *hints.rows;
      passed.rows = kGroupRows * (*hints.rows + 1);
    }
    return input_->Hint(passed);
  }
  bool Rewind() override {
    run_ = {};
    ClearBuffer(&rows_);
    return input_->Rewind();
  }

 private:
  // Reads the groups that begin in the current batch of input.
  Task<absl::Status> ReadGroups() {
    if (run_.groups == nullptr) {
      run_.groups = std::make_unique<Groups>(&plan_, &context_);
    } else {
      run_.groups->BeginPass();
    }
    const size_t expected = std::exchange(run_.expected, 0);
    while (!run_.input_ended) {
      if (!run_.columns.empty()) {
        CO_RETURN_IF_ERROR(Guarded([&] { return run_.groups->AddColumns(&run_.columns); }));
        if (!run_.columns.empty()) break;
      }
      if (run_.next == rows_.size()) {
        if (run_.groups->size() > 0) run_.groups->Close();
        if (input_->by_column() && run_.groups->TakesColumns()) {
          CO_ASSIGN_OR_RETURN(ColumnBatch batch, co_await input_->NextColumns());
          run_.columns.Set(std::move(batch));
          run_.input_ended = run_.columns.empty();
          continue;
        }
        CO_ASSIGN_OR_RETURN(rows_, co_await input_->Next());
        run_.next = 0;
        run_.input_ended = rows_.empty();
        continue;
      }
      CO_ASSIGN_OR_RETURN(const bool added,
                          Guarded([&] { return run_.groups->Add(rows_[run_.next]); }));
      if (!added) break;
      ++run_.next;
      if (run_.groups->size() == expected) run_.groups->Close();
    }
    co_return Guarded([&] { return run_.groups->EndInput(); });
  }

  const AggregatePlan& plan_;
  const CursorPtr input_;
  const ExecutionContext& context_;

  // Rewind() empties this, and keeps its memory for the next run.
  Batch rows_;

  struct RunState {
    std::unique_ptr<Groups> groups;
    size_t next = 0;
    size_t expected = 0;  // If not 0, so many groups suffice for the next batch.
    PendingColumns columns;
    bool input_ended = false;
  } run_;
};

// For input in any order.
class HashAggregateCursor final : public Cursor {
 public:
  HashAggregateCursor(const AggregatePlan* plan, ExecutionContext* context)
      : plan_(*plan), input_(OpenPlan(*plan->input, context)), context_(*context) {
    if (takes_any_order_) input_->Hint({.any_order = true});
  }

  Task<absl::StatusOr<Batch>> Next() override {
    if (run_.groups == nullptr) CO_RETURN_IF_ERROR(co_await ReadInput());
    CO_RETURN_IF_ERROR(Refill());
    co_return Guarded([&] { return run_.groups->TakeBatch(); });
  }
  Task<absl::StatusOr<ColumnBatch>> NextColumns() override {
    if (run_.groups == nullptr) CO_RETURN_IF_ERROR(co_await ReadInput());
    CO_RETURN_IF_ERROR(Refill());
    co_return Guarded([&] { return run_.groups->TakeColumns(); });
  }
  // It holds once a first batch has not been enough.
  bool by_column() const override { return run_.groups != nullptr && !ended(); }
  bool ended() const override {
    return run_.groups != nullptr && run_.groups->size() == 0 && !run_.groups->has_further_pass();
  }
  bool Rewind() override {
    // An input that has delegated its work serves no other run.
    if (plan_.at_shards || !input_->Rewind()) return false;
    if (takes_any_order_) input_->Hint({.any_order = true});
    run_ = {};
    return true;
  }

 private:
  Task<absl::Status> ReadInput() {
    run_.groups = std::make_unique<Groups>(&plan_, &context_);
    bool ended = false;
    if (plan_.at_shards) {
      CO_ASSIGN_OR_RETURN(ended,
                          co_await SumAtShards(&plan_, input_.get(), run_.groups.get(), &context_));
    }
    while (!ended) {
      if (input_->by_column() && run_.groups->TakesColumns()) {
        CO_ASSIGN_OR_RETURN(ColumnBatch batch, co_await input_->NextColumns());
        PendingColumns columns;
        columns.Set(std::move(batch));
        ended = columns.empty();
        CO_RETURN_IF_ERROR(Guarded([&] { return run_.groups->AddColumns(&columns); }));
        continue;
      }
      CO_ASSIGN_OR_RETURN(const Batch batch, co_await input_->Next());
      for (const Row& row : batch)
        CO_RETURN_IF_ERROR(Guarded([&] { return run_.groups->Add(row).status(); }));
      ended = batch.empty() || input_->ended();
    }
    co_return Guarded([&] { return run_.groups->EndInput(); });
  }

  absl::Status Refill() const {
    if (run_.groups->size() > 0 || !run_.groups->has_further_pass()) return absl::OkStatus();
    return Guarded([&] { return run_.groups->RunFurtherPass(); });
  }

  const AggregatePlan& plan_;
  const CursorPtr input_;
  ExecutionContext& context_;
  const bool takes_any_order_ = std::ranges::all_of(plan_.aggregates, TakesAnyOrder);

  struct RunState {
    std::unique_ptr<Groups> groups;
  } run_;
};

}  // namespace

CursorPtr OpenStep(const AggregatePlan& node, ExecutionContext* context) {
  if (node.sorted) return std::make_unique<SortedAggregateCursor>(&node, context);
  return std::make_unique<HashAggregateCursor>(&node, context);
}

}  // namespace sql
