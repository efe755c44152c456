// GROUP BY and aggregates.
#include <algorithm>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "runtime/status_macros.h"
#include "sql/exec/groups.h"
#include "sql/exec/scan/shard_sums.h"
#include "sql/exec/spill/kept_buffer.h"
#include "sql/exec/spill/partitions.h"
#include "sql/exec/step.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

std::unique_ptr<Groups> NewGroups(const AggregatePlan& plan, const ExecutionContext& context) {
  return std::make_unique<Groups>(&plan.groups, &plan.aggregates, &context);
}

bool SumsScan(const AggregatePlan& plan) {
  return plan.at_shards && std::holds_alternative<ScanPlan>(plan.input->node);
}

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
  // The size of a group is a guess. If it is too low, the input's later batches grow.
  void Expect(size_t rows) override {
    constexpr size_t kGroupRows = 4;
    if (!plan_.groups.empty() && rows < kBatchRows) input_->Expect(kGroupRows * (rows + 1));
  }
  bool Alternate() override { return input_->Alternate(); }
  bool Rewind() override {
    groups_.reset();
    ClearBuffer(&rows_);
    next_ = 0;
    input_ended_ = false;
    return !plan_.at_shards && input_->Rewind();  // See HashAggregateCursor.
  }

 private:
  // Reads the groups that begin in the current batch of input.
  Task<absl::Status> ReadGroups() {
    groups_ = NewGroups(plan_, context_);
    while (!input_ended_) {
      if (next_ == rows_.size()) {
        if (groups_->size() > 0) groups_->Close();
        CO_ASSIGN_OR_RETURN(rows_, co_await input_->Next());
        next_ = 0;
        input_ended_ = rows_.empty();
        continue;
      }
      CO_ASSIGN_OR_RETURN(const bool added, Guarded([&] { return groups_->Add(rows_[next_]); }));
      if (!added) break;
      ++next_;
    }
    co_return Guarded([&] { return groups_->EndInput(); });
  }

  const AggregatePlan& plan_;
  const CursorPtr input_;
  const ExecutionContext& context_;
  std::unique_ptr<Groups> groups_;
  Batch rows_;
  size_t next_ = 0;
  bool input_ended_ = false;
};

// For input in any order. When the hash table is full, the rows of further groups are partitioned.
// Each partition is then the input of a pass of its own.
class HashAggregateCursor final : public Cursor {
 public:
  // With `sums`, the input consists of the partial aggregates that the shards compute.
  HashAggregateCursor(const AggregatePlan* plan, std::unique_ptr<ShardSums> sums,
                      ExecutionContext* context)
      : plan_(*plan),
        sums_(std::move(sums)),
        input_(sums_ == nullptr ? OpenPlan(*plan->input, context) : nullptr),
        context_(*context) {
    if (takes_any_order_) input_->IgnoreOrder();
  }

  Task<absl::StatusOr<Batch>> Next() override {
    if (groups_ == nullptr) CO_RETURN_IF_ERROR(co_await ReadInput());
    if (groups_->size() == 0 && !pending_.empty())
      CO_RETURN_IF_ERROR(Guarded([&] { return ReadPartition(); }));
    co_return Guarded([&] { return groups_->TakeBatch(); });
  }
  bool ended() const override {
    return groups_ != nullptr && groups_->size() == 0 && pending_.empty();
  }
  bool Rewind() override {
    // The parameters of a run decide whether the shards can sum, and are part of their program.
    if (plan_.at_shards || !input_->Rewind()) return false;
    if (takes_any_order_) input_->IgnoreOrder();
    groups_.reset();
    overflow_.reset();
    ClearBuffer(&pending_);
    return true;
  }

 private:
  struct Pending {
    RowStorePtr rows;
    int level = 0;
  };

  Task<absl::Status> ReadInput() {
    if (plan_.at_shards && !SumsScan(plan_)) {
      CO_ASSIGN_OR_RETURN(sums_,
                          co_await ShardSums::MakeOverJoins(&plan_, input_.get(), &context_));
    }
    groups_ = NewGroups(plan_, context_);
    for (bool ended = false; !ended;) {
      if (sums_ == nullptr && input_->by_column() && groups_->TakesColumns()) {
        CO_ASSIGN_OR_RETURN(const ColumnBatch batch, co_await input_->NextColumns());
        ended = batch.selected.empty();
        const auto refuse = [this](size_t hash, Row row) {
          return Refuse(hash, std::move(row), 0);
        };
        if (!ended) CO_RETURN_IF_ERROR(Guarded([&] { return groups_->AddColumns(batch, refuse); }));
        continue;
      }
      auto next = sums_ != nullptr ? sums_->Next() : input_->Next();
      CO_ASSIGN_OR_RETURN(Batch batch, co_await std::move(next));
      for (Row& row : batch) CO_RETURN_IF_ERROR(Guarded([&] { return Add(&row, 0); }));
      ended = batch.empty() || (sums_ == nullptr && input_->ended());
    }
    co_return Guarded([&] { return EndPass(0); });
  }

  absl::Status ReadPartition() {
    const Pending part = std::move(pending_.back());
    pending_.pop_back();
    groups_ = NewGroups(plan_, context_);
    for (size_t i = 0; i < part.rows->size(); ++i) {
      ASSIGN_OR_RETURN(Row row, part.rows->Take(i));
      RETURN_IF_ERROR(Add(&row, part.level));
    }
    return EndPass(part.level);
  }

  absl::Status Add(Row* row, int level) {
    ASSIGN_OR_RETURN(const bool added,
                     sums_ != nullptr ? groups_->Merge(*row) : groups_->Add(*row));
    if (!added) return Refuse(groups_->refused_hash(), std::move(*row), level);
    if (overflow_ == nullptr && groups_->IsFull(level)) groups_->Close();
    return absl::OkStatus();
  }

  absl::Status Refuse(size_t hash, Row row, int level) {
    if (overflow_ == nullptr) overflow_ = std::make_unique<Partitions>(context_.memory, level);
    return overflow_->Add(hash, std::move(row));
  }

  absl::Status EndPass(int level) {
    if (const std::unique_ptr<Partitions> overflow = std::move(overflow_)) {
      RETURN_IF_ERROR(overflow->Flush());
      for (size_t part = 0; part < Partitions::kCount; ++part) {
        RowStorePtr rows = overflow->Take(part);
        if (!rows->empty()) pending_.push_back({std::move(rows), level + 1});
      }
    }
    return groups_->EndInput();
  }

  const AggregatePlan& plan_;
  std::unique_ptr<ShardSums> sums_;
  const CursorPtr input_;
  ExecutionContext& context_;
  const bool takes_any_order_ =
      input_ != nullptr && std::ranges::all_of(plan_.aggregates, TakesAnyOrder);
  std::unique_ptr<Groups> groups_;
  std::unique_ptr<Partitions> overflow_;
  std::vector<Pending> pending_;
};

}  // namespace

CursorPtr OpenStep(const AggregatePlan& node, ExecutionContext* context) {
  std::unique_ptr<ShardSums> sums = SumsScan(node) ? ShardSums::Make(&node, context) : nullptr;
  if (sums == nullptr && node.sorted)
    return std::make_unique<SortedAggregateCursor>(&node, context);
  return std::make_unique<HashAggregateCursor>(&node, std::move(sums), context);
}

}  // namespace sql
