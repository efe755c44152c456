// ScanSums: adds the rows of one scan, and of the steps above it, to the groups of an aggregate.
//
// The shards sum each page. From level 3, it asks for the scan's rows instead, and runs the steps
// itself, in two cases:
//   - The pages have nearly as many groups as rows, so summing them twice is in vain.
//   - The groups of a page do not fit in the memory of a pass. That page is read again.
#ifndef SQL_ENGINE_EXEC_SCAN_SCAN_SUMS_H_
#define SQL_ENGINE_EXEC_SCAN_SCAN_SUMS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/groups.h"
#include "sql/engine/exec/scan/pass_steps.h"
#include "sql/engine/exec/scan/shard_work.h"
#include "sql/engine/exec/scan/stray_children.h"
#include "txn/calls/row_program.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

// Runs the steps on `rows` at the gateway, and adds their output to `groups`. `counts` are as in
// PassSteps::Run(), but the input is not counted.
absl::Status SumAtGateway(const PassSteps& steps, ColumnBatch rows, absl::Span<StepCounts> counts,
                          Groups* groups, const ExecutionContext& context);

class ScanSums {
 public:
  // `program` sums `work`. All pointers must outlive this object.
  ScanSums(const ShardWork* work, txn::RowProgramPtr program, Groups* groups,
           ExecutionContext* context);

  // Call it once.
  runtime::Task<absl::Status> Run();

 private:
  // The output of one pass so far.
  struct PassOutput {
    size_t groups = 0;
    size_t bytes = 0;
  };

  absl::Status Begin();
  absl::StatusOr<std::vector<txn::KeyRange>> RangesOf(const ScanPlan& scan);
  // The number of steps that run at the shards even if those do not sum.
  size_t shard_steps() const { return work_.family ? 1 : 0; }
  // Sets `gateway_steps_` and `rows_program_`, unless they are set.
  void PrepareForRows();
  runtime::Task<absl::StatusOr<std::vector<txn::ScanPage>>> ReadPages(
      std::vector<txn::ScanQuery> queries);

  absl::Status AddOutput(std::vector<txn::ScannedRow> output);
  absl::Status AddRows(ColumnBatch rows);
  absl::Status AddCounts(absl::Span<const StepCounts> counts);
  // Decides from a pass over `rows` rows of the scan whether the shards sum the next pages.
  void Judge(PassOutput pass, uint64_t rows);
  // Moves `counts_` to the figures of the steps.
  void CountSteps(runtime::Duration time);

  const ShardWork& work_;
  const txn::RowProgramPtr sums_program_;
  Groups& groups_;
  ExecutionContext& context_;
  const size_t width_;  // The number of columns below the steps.
  std::optional<PassSteps> gateway_steps_;
  txn::RowProgramPtr rows_program_;
  std::optional<txn::RangeReader> pages_;
  std::optional<StrayChildren> strays_;  // Set for a join of interleaved tables.
  std::vector<StepCounts> counts_;       // For the scan and each step.

  bool has_overflowed_ = false;
  uint64_t unsummed_rows_left_ = 0;  // After these, the shards try to sum again.
  size_t summed_row_bytes_ = 0;      // The output for each row of the last pass that was in vain.
  bool rows_are_wide_ = false;       // They take far more bytes than that.
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_SCAN_SUMS_H_
