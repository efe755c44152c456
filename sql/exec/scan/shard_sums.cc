#include "sql/exec/scan/shard_sums.h"

#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/scan/long_scan.h"
#include "sql/exec/scan/scan_passes.h"
#include "sql/exec/scan/scan_program.h"
#include "sql/exec/step.h"
#include "sql/exec/usage_tally.h"

namespace sql {

using runtime::Task;

std::unique_ptr<ShardSums> ShardSums::Make(const AggregatePlan* plan, ExecutionContext* context) {
  txn::RowProgramPtr program = ScanProgram::Make(*plan, *context);
  if (program == nullptr) return nullptr;
  return std::unique_ptr<ShardSums>(new ShardSums(plan->input.get(), std::move(program), context));
}

ShardSums::ShardSums(const Plan* scan, txn::RowProgramPtr program, ExecutionContext* context)
    : scan_(std::get<ScanPlan>(scan->node)),
      step_(scan->step),
      program_(std::move(program)),
      context_(*context),
      codec_(*context->catalog, *scan_.table, *scan_.index),
      spans_(&scan_, &codec_) {}

Task<absl::StatusOr<std::vector<Row>>> ShardSums::Next() {
  const MeasuredWork work(&context_, step_);
  if (!pages_) {
    CountFigure(context_, &StepFigures::loops);
    std::vector<txn::KeyRange> ranges;
    CO_RETURN_IF_ERROR(spans_.AddRanges(On(&context_, nullptr), &ranges));
    Unite(&ranges);
    CountScans(context_.rows, scan_, ranges.size());
    pages_ = ReadInParallel(scan_, std::move(ranges), program_, /*in_order=*/false, context_);
  }
  if (next_ == output_.size()) {
    CO_ASSIGN_OR_RETURN(output_, co_await pages_->NextFilled());
    next_ = 0;
  }
  if (StepFigures* const scan = context_.running) scan->rows = scan->read - scan->removed;
  constexpr size_t kSumsMax = 16 << 10;
  std::vector<Row> sums;
  while (next_ < output_.size() && sums.size() < kSumsMax) {
    CO_ASSIGN_OR_RETURN(sums.emplace_back(), ReadSums(output_[next_++].value));
  }
  co_return sums;
}

}  // namespace sql
