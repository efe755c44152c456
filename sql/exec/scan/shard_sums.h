// ShardSums: fetches partial aggregates page by page, from several shards at a time.
#ifndef SQL_EXEC_SCAN_SHARD_SUMS_H_
#define SQL_EXEC_SCAN_SHARD_SUMS_H_

#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/exec/execute.h"
#include "sql/exec/scan/pass_steps.h"
#include "sql/exec/scan/shard_work.h"
#include "sql/exec/scan/stray_children.h"
#include "sql/plan/plan.h"
#include "txn/calls/row_program.h"
#include "txn/gateway/range_reader.h"

namespace sql {

class ShardSums {
 public:
  // These return null if the aggregation cannot be pushed down. The first is for an input that is a
  // scan. The second is for `input`, the cursor of joins. All arguments must outlive the result.
  static std::unique_ptr<ShardSums> Make(const AggregatePlan* plan, ExecutionContext* context);
  static runtime::Task<absl::StatusOr<std::unique_ptr<ShardSums>>> MakeOverJoins(
      const AggregatePlan* plan, Cursor* input, ExecutionContext* context);

  // Returns rows for Groups::Merge(), or none at the end.
  runtime::Task<absl::StatusOr<std::vector<Row>>> Next();

 private:
  explicit ShardSums(ExecutionContext* context) : context_(*context) {}

  absl::Status Begin();
  absl::StatusOr<std::vector<txn::KeyRange>> RangesOf(const ScanPlan& scan);
  // Counts the parents that the shards have read since the last call.
  void CountParents();
  // Moves `counts_` to the figures of the steps.
  void CountSteps(runtime::Duration time);

  ExecutionContext& context_;
  ShardWork work_;
  txn::RowProgramPtr program_;
  std::optional<txn::RangeReader> pages_;
  std::optional<StrayChildren> strays_;  // Set for a join of interleaved tables.
  std::vector<txn::ScannedRow> output_;
  size_t next_ = 0;                 // In `output_`.
  std::vector<StepCounts> counts_;  // Empty if the work has no steps.
};

}  // namespace sql

#endif  // SQL_EXEC_SCAN_SHARD_SUMS_H_
