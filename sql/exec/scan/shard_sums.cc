#include "sql/exec/scan/shard_sums.h"

#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/scan/scan_passes.h"
#include "sql/exec/scan/scan_program.h"
#include "sql/exec/step.h"

namespace sql {

using runtime::Task;

std::unique_ptr<ShardSums> ShardSums::Make(const AggregatePlan* plan, ExecutionContext* context) {
  txn::RowProgramPtr program = ScanProgram::Make(*plan, *context);
  if (program == nullptr) return nullptr;
  return std::unique_ptr<ShardSums>(
      new ShardSums(&std::get<ScanPlan>(plan->input->node), std::move(program), context));
}

ShardSums::ShardSums(const ScanPlan* scan, txn::RowProgramPtr program, ExecutionContext* context)
    : scan_(*scan),
      program_(std::move(program)),
      context_(*context),
      codec_(*context->catalog, *scan->table, *scan->index),
      spans_(scan, &codec_) {}

Task<absl::StatusOr<std::vector<Row>>> ShardSums::Next() {
  if (!pages_) {
    std::vector<txn::KeyRange> ranges;
    CO_RETURN_IF_ERROR(spans_.AddRanges(On(&context_, nullptr), &ranges));
    Unite(&ranges);
    pages_.emplace(context_.rows, std::move(ranges),
                   ParallelScan::Options{
                       .program = program_, .lock = scan_.lock, .first_page_rows = kBatchRows});
  }
  CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await pages_->Next());
  std::vector<Row> sums;
  sums.reserve(page.size());
  for (const txn::ScannedRow& row : page) {
    CO_ASSIGN_OR_RETURN(sums.emplace_back(), ReadSums(row.value));
  }
  co_return sums;
}

}  // namespace sql
