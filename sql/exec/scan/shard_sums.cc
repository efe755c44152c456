#include "sql/exec/scan/shard_sums.h"

#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/scan/key_spans.h"
#include "sql/exec/scan/long_scan.h"
#include "sql/exec/scan/scan_passes.h"
#include "sql/exec/scan/scan_program.h"
#include "sql/exec/step.h"
#include "sql/exec/usage_tally.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

std::unique_ptr<ShardSums> ShardSums::Make(const AggregatePlan* plan, ExecutionContext* context) {
  std::unique_ptr<ShardSums> sums(new ShardSums(context));
  sums->work_.scan = &std::get<ScanPlan>(plan->input->node);
  if (context->figures != nullptr) sums->work_.measured.push_back(plan->input->step);
  sums->program_ = ScanProgram::Make(*plan, sums->work_, *context);
  return sums->program_ != nullptr ? std::move(sums) : nullptr;
}

Task<absl::StatusOr<std::unique_ptr<ShardSums>>> ShardSums::MakeOverJoins(
    const AggregatePlan* plan, Cursor* input, ExecutionContext* context) {
  if (!context->scans_by_column) co_return nullptr;
  std::unique_ptr<ShardSums> sums(new ShardSums(context));
  CO_ASSIGN_OR_RETURN(const bool described, co_await input->Delegate(&sums->work_));
  if (!described) co_return nullptr;
  CO_RETURN_IF_ERROR(
      Guarded([&] { sums->program_ = ScanProgram::Make(*plan, sums->work_, *context); }));
  sums->counts_.resize(sums->work_.steps.size() + 1);
  co_return sums->program_ != nullptr ? std::move(sums) : nullptr;
}

absl::Status ShardSums::Begin() {
  for (const size_t step : work_.measured) ++(*context_.figures)[step].loops;
  const ScanPlan& scan = *work_.scan;
  const IndexCodec codec(*context_.catalog, *scan.table, *scan.index);
  std::vector<txn::KeyRange> ranges;
  RETURN_IF_ERROR(KeySpans(&scan, &codec).AddRanges(On(&context_, nullptr), &ranges));
  Unite(&ranges);
  CountScans(context_.rows, scan, ranges.size());
  pages_ = ReadInParallel(scan, std::move(ranges), program_, /*in_order=*/false, context_);
  return absl::OkStatus();
}

Task<absl::StatusOr<std::vector<Row>>> ShardSums::Next() {
  constexpr size_t kSumsMax = 16 << 10;
  std::optional<MeasuredWork> work;
  if (!work_.measured.empty()) work.emplace(&context_, work_.measured.front());
  StepFigures* const scan = context_.running;
  if (!pages_) CO_RETURN_IF_ERROR(Begin());
  std::vector<Row> sums;
  while (sums.empty() || (next_ < output_.size() && sums.size() < kSumsMax)) {
    if (next_ == output_.size()) {
      CO_ASSIGN_OR_RETURN(output_, co_await pages_->NextFilled());
      next_ = 0;
      if (output_.empty()) break;
    }
    CO_ASSIGN_OR_RETURN(std::optional<Row> group,
                        ReadSums(output_[next_++].value, absl::MakeSpan(counts_)));
    if (group) sums.push_back(*std::move(group));
  }
  if (!work) co_return sums;
  const runtime::Duration before = scan->time;
  work.reset();
  if (counts_.empty()) scan->rows = scan->read - scan->removed;
  CountSteps(scan->time - before);
  co_return sums;
}

void ShardSums::CountSteps(runtime::Duration time) {
  for (size_t i = 0; i < counts_.size(); ++i) {
    StepFigures& figures = (*context_.figures)[work_.measured[i]];
    const StepCounts counts = std::exchange(counts_[i], {});
    figures.rows += counts.rows;
    figures.removed += counts.removed;
    if (i > 0) figures.time += time;
  }
}

}  // namespace sql
