#include "sql/exec/scan/shard_sums.h"

#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/scan/index_reader.h"
#include "sql/exec/scan/key_spans.h"
#include "sql/exec/scan/long_scan.h"
#include "sql/exec/scan/scan_passes.h"
#include "sql/exec/scan/scan_program.h"
#include "sql/exec/step.h"
#include "sql/exec/usage_tally.h"
#include "sql/types/internal_error.h"
#include "txn/kernel/lock.h"

namespace sql {

using runtime::Task;

namespace {

// Both lists ascend, and so does the result.
std::vector<txn::KeyRange> CommonRanges(const std::vector<txn::KeyRange>& some,
                                        const std::vector<txn::KeyRange>& others) {
  std::vector<txn::KeyRange> common;
  for (size_t i = 0, k = 0; i < some.size() && k < others.size();) {
    txn::KeyRange both = txn::Intersection(some[i], others[k]);
    if (!both.empty()) common.push_back(std::move(both));
    ++(some[i].end < others[k].end ? i : k);  // The ranges of a table all have an end.
  }
  return common;
}

}  // namespace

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
  if (sums->work_.measured_parent) sums->work_.measured.push_back(*sums->work_.measured_parent);
  sums->counts_.resize(sums->work_.steps.size() + (sums->work_.family ? 2 : 1));
  co_return sums->program_ != nullptr ? std::move(sums) : nullptr;
}

absl::StatusOr<std::vector<txn::KeyRange>> ShardSums::RangesOf(const ScanPlan& scan) {
  const IndexCodec codec(*context_.catalog, *scan.table, *scan.index);
  std::vector<txn::KeyRange> ranges;
  RETURN_IF_ERROR(KeySpans(&scan, &codec).AddRanges(On(&context_, nullptr), &ranges));
  Unite(&ranges);
  CountScans(context_.rows, scan, ranges.size());
  return ranges;
}

absl::Status ShardSums::Begin() {
  for (const size_t step : work_.measured) ++(*context_.figures)[step].loops;
  ASSIGN_OR_RETURN(std::vector<txn::KeyRange> ranges, RangesOf(*work_.scan));
  txn::ColumnMask also_locked = 0;
  if (work_.family) {
    const ScanPlan& parent = *work_.family->parent;
    ASSIGN_OR_RETURN(const std::vector<txn::KeyRange> families, RangesOf(parent));
    ranges = CommonRanges(ranges, families);
    also_locked = ColumnsLockedBy(parent, *parent.index, context_);
    RETURN_IF_ERROR(Guarded(
        [&] { strays_.emplace(*work_.family, ScanProgram::ForStrays(*program_), &context_); }));
  }
  pages_ = ReadInParallel(*work_.scan, std::move(ranges), program_, /*in_order=*/false, context_,
                          also_locked);
  return absl::OkStatus();
}

void ShardSums::CountParents() {
  const uint64_t read = counts_.back().rows + counts_.back().removed;
  CountEntries(context_.rows, *work_.family->parent, read);
  if (work_.measured_parent) {
    (*context_.figures)[*work_.measured_parent].read += read;
  } else {
    counts_.back() = {};  // CountSteps() will not run.
  }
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
      auto more = strays_ && !strays_->empty() ? strays_->Next() : pages_->NextFilled();
      CO_ASSIGN_OR_RETURN(output_, co_await std::move(more));
      next_ = 0;
      if (output_.empty()) break;
    }
    if (strays_ && !output_[next_].key.empty()) {
      CO_RETURN_IF_ERROR(strays_->Add(std::move(output_[next_++])));
      continue;
    }
    CO_ASSIGN_OR_RETURN(std::optional<Row> group,
                        ReadSums(output_[next_++].value, absl::MakeSpan(counts_)));
    if (group) sums.push_back(*std::move(group));
  }
  if (work_.family) CountParents();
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
