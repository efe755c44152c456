// ShardSums: fetches partial aggregates page by page, from several shards at a time.
#ifndef SQL_EXEC_SCAN_SHARD_SUMS_H_
#define SQL_EXEC_SCAN_SHARD_SUMS_H_

#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/exec/execute.h"
#include "sql/exec/scan/key_spans.h"
#include "sql/plan/plan.h"
#include "sql/rows/row_codec.h"
#include "txn/calls/row_program.h"
#include "txn/gateway/range_reader.h"

namespace sql {

class ShardSums {
 public:
  // Returns null if the aggregation cannot be pushed down. Both arguments must outlive the result.
  static std::unique_ptr<ShardSums> Make(const AggregatePlan* plan, ExecutionContext* context);

  // Returns rows for Groups::Merge(), or none at the end.
  runtime::Task<absl::StatusOr<std::vector<Row>>> Next();

 private:
  ShardSums(const Plan* scan, txn::RowProgramPtr program, ExecutionContext* context);

  const ScanPlan& scan_;
  const size_t step_;
  const txn::RowProgramPtr program_;
  ExecutionContext& context_;
  const IndexCodec codec_;
  const KeySpans spans_;
  std::optional<txn::RangeReader> pages_;
  std::vector<txn::ScannedRow> output_;
  size_t next_ = 0;  // In `output_`.
};

}  // namespace sql

#endif  // SQL_EXEC_SCAN_SHARD_SUMS_H_
