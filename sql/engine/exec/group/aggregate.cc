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
    if (groups_ == nullptr || groups_->size() == 0) CO_RETURN_IF_ERROR(co_await ReadGroups());
    co_return Guarded([&] { return groups_->TakeBatch(); });
  }
  Task<absl::StatusOr<ColumnBatch>> NextColumns() override {
    if (groups_ == nullptr || groups_->size() == 0) CO_RETURN_IF_ERROR(co_await ReadGroups());
    co_return Guarded([&] { return groups_->TakeColumns(); });
  }
  bool by_column() const override { return !columns_.empty(); }
  bool TakeHints(const CursorHints& hints) override {
    // The size of a group is a guess. If it is too low, the input's later batches grow.
    constexpr size_t kGroupRows = 4;
    CursorHints passed{.alternate = hints.alternate};
    if (hints.rows && *hints.rows < kBatchRows && !plan_.groups.empty()) {
      expected_ = *hints.rows;
      passed.rows = kGroupRows * (*hints.rows + 1);
    }
    return input_->Hint(passed);
  }
  bool Rewind() override {
    groups_.reset();
    ClearBuffer(&rows_);
    next_ = expected_ = 0;
    input_ended_ = false;
    columns_.Set({});
    return input_->Rewind();
  }

 private:
  // Reads the groups that begin in the current batch of input.
  Task<absl::Status> ReadGroups() {
    if (groups_ == nullptr) {
      groups_ = std::make_unique<Groups>(&plan_, &context_);
    } else {
      groups_->BeginPass();
    }
    const size_t expected = std::exchange(expected_, 0);
    while (!input_ended_) {
      if (!columns_.empty()) {
        CO_RETURN_IF_ERROR(Guarded([&] { return groups_->AddColumns(&columns_); }));
        if (!columns_.empty()) break;
      }
      if (next_ == rows_.size()) {
        if (groups_->size() > 0) groups_->Close();
        if (input_->by_column() && groups_->TakesColumns()) {
          CO_ASSIGN_OR_RETURN(ColumnBatch batch, co_await input_->NextColumns());
          columns_.Set(std::move(batch));
          input_ended_ = columns_.empty();
          continue;
        }
        CO_ASSIGN_OR_RETURN(rows_, co_await input_->Next());
        next_ = 0;
        input_ended_ = rows_.empty();
        continue;
      }
      CO_ASSIGN_OR_RETURN(const bool added, Guarded([&] { return groups_->Add(rows_[next_]); }));
      if (!added) break;
      ++next_;
      if (groups_->size() == expected) groups_->Close();
    }
    co_return Guarded([&] { return groups_->EndInput(); });
  }

  const AggregatePlan& plan_;
  const CursorPtr input_;
  const ExecutionContext& context_;
  std::unique_ptr<Groups> groups_;
  Batch rows_;
  size_t next_ = 0;
  size_t expected_ = 0;  // If not 0, so many groups suffice for the next batch.
  PendingColumns columns_;
  bool input_ended_ = false;
};

// For input in any order.
class HashAggregateCursor final : public Cursor {
 public:
  HashAggregateCursor(const AggregatePlan* plan, ExecutionContext* context)
      : plan_(*plan), input_(OpenPlan(*plan->input, context)), context_(*context) {
    if (takes_any_order_) input_->Hint({.any_order = true});
  }

  Task<absl::StatusOr<Batch>> Next() override {
    if (groups_ == nullptr) CO_RETURN_IF_ERROR(co_await ReadInput());
    CO_RETURN_IF_ERROR(Refill());
    co_return Guarded([&] { return groups_->TakeBatch(); });
  }
  Task<absl::StatusOr<ColumnBatch>> NextColumns() override {
    if (groups_ == nullptr) CO_RETURN_IF_ERROR(co_await ReadInput());
    CO_RETURN_IF_ERROR(Refill());
    co_return Guarded([&] { return groups_->TakeColumns(); });
  }
  // It holds once a first batch has not been enough.
  bool by_column() const override { return groups_ != nullptr && !ended(); }
  bool ended() const override {
    return groups_ != nullptr && groups_->size() == 0 && !groups_->has_further_pass();
  }
  bool Rewind() override {
    // An input that has delegated its work serves no other run.
    if (plan_.at_shards || !input_->Rewind()) return false;
    if (takes_any_order_) input_->Hint({.any_order = true});
    groups_.reset();
    return true;
  }

 private:
  Task<absl::Status> ReadInput() {
    groups_ = std::make_unique<Groups>(&plan_, &context_);
    bool ended = false;
    if (plan_.at_shards) {
      CO_ASSIGN_OR_RETURN(ended,
                          co_await SumAtShards(&plan_, input_.get(), groups_.get(), &context_));
    }
    while (!ended) {
      if (input_->by_column() && groups_->TakesColumns()) {
        CO_ASSIGN_OR_RETURN(ColumnBatch batch, co_await input_->NextColumns());
        PendingColumns columns;
        columns.Set(std::move(batch));
        ended = columns.empty();
        CO_RETURN_IF_ERROR(Guarded([&] { return groups_->AddColumns(&columns); }));
        continue;
      }
      CO_ASSIGN_OR_RETURN(const Batch batch, co_await input_->Next());
      for (const Row& row : batch)
        CO_RETURN_IF_ERROR(Guarded([&] { return groups_->Add(row).status(); }));
      ended = batch.empty() || input_->ended();
    }
    co_return Guarded([&] { return groups_->EndInput(); });
  }

  absl::Status Refill() {
    if (groups_->size() > 0 || !groups_->has_further_pass()) return absl::OkStatus();
    return Guarded([&] { return groups_->RunFurtherPass(); });
  }

  const AggregatePlan& plan_;
  const CursorPtr input_;
  ExecutionContext& context_;
  const bool takes_any_order_ = std::ranges::all_of(plan_.aggregates, TakesAnyOrder);
  std::unique_ptr<Groups> groups_;
};

}  // namespace

CursorPtr OpenStep(const AggregatePlan& node, ExecutionContext* context) {
  if (node.sorted) return std::make_unique<SortedAggregateCursor>(&node, context);
  return std::make_unique<HashAggregateCursor>(&node, context);
}

}  // namespace sql
