// GROUP BY and aggregates. If the input is sorted by the grouping keys, a group is complete when
// the next one begins, so few groups stay in memory.
#include <algorithm>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/groups.h"
#include "sql/exec/shard_sums.h"
#include "sql/exec/step.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

class AggregateCursor final : public Cursor {
 public:
  AggregateCursor(const AggregatePlan* plan, ExecutionContext* context)
      : plan_(*plan),
        input_(OpenPlan(*plan->input, context)),
        groups_(&plan->groups, &plan->aggregates, context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    Batch finished;
    while (!ended_) {
      CO_ASSIGN_OR_RETURN(const Batch batch, co_await input_->Next());
      for (const Row& row : batch) CO_RETURN_IF_ERROR(Guarded([&] { return groups_.Add(row); }));
      ended_ = batch.empty();
      if (ended_) CO_RETURN_IF_ERROR(groups_.AddNoRows());
      if (!ended_ && plan_.sorted && groups_.size() > 1) {
        CO_RETURN_IF_ERROR(groups_.Finish(groups_.size() - 1, &finished));
        CO_RETURN_IF_ERROR(groups_.KeepLast());
        co_return finished;
      }
    }
    CO_RETURN_IF_ERROR(groups_.Finish(std::min(groups_.size(), kBatchRows), &finished));
    co_return finished;
  }

 private:
  const AggregatePlan& plan_;
  const CursorPtr input_;
  Groups groups_;
  bool ended_ = false;
};

// Merges the partial aggregates that the shards have computed.
class ShardAggregateCursor final : public Cursor {
 public:
  ShardAggregateCursor(const AggregatePlan* plan, std::unique_ptr<ShardSums> sums,
                       ExecutionContext* context)
      : sums_(std::move(sums)), groups_(&plan->groups, &plan->aggregates, context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    while (!ended_) {
      CO_ASSIGN_OR_RETURN(std::vector<Row> saved, co_await sums_->Next());
      for (Row& row : saved)
        CO_RETURN_IF_ERROR(Guarded([&] { return groups_.Merge(std::move(row)); }));
      ended_ = sums_->ended();
      if (ended_) CO_RETURN_IF_ERROR(groups_.AddNoRows());
    }
    Batch finished;
    CO_RETURN_IF_ERROR(groups_.Finish(std::min(groups_.size(), kBatchRows), &finished));
    co_return finished;
  }

 private:
  const std::unique_ptr<ShardSums> sums_;
  Groups groups_;
  bool ended_ = false;
};

}  // namespace

CursorPtr OpenStep(const AggregatePlan& node, ExecutionContext* context) {
  if (node.at_shards) {
    std::unique_ptr<ShardSums> sums = ShardSums::Make(&node, context);
    if (sums != nullptr) {
      return std::make_unique<ShardAggregateCursor>(&node, std::move(sums), context);
    }
  }
  return std::make_unique<AggregateCursor>(&node, context);
}

}  // namespace sql
