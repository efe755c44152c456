#include "sql/exec/shard_sums.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/scan_program.h"
#include "sql/exec/step.h"

namespace sql {

using runtime::Task;

namespace {

constexpr size_t kScansAtOnce = 8;
// Pages can be large, because their rows do not cross the network.
constexpr size_t kPageRows = 16 * kBatchRows;
constexpr size_t kPageBytes = 4 << 20;

}  // namespace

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
  if (!begun_) {
    CO_RETURN_IF_ERROR(spans_.AddRanges(On(&context_, nullptr), &ranges_));
    Unite(&ranges_);
    ranges_ = context_.rows->CutAtShards(std::move(ranges_));
    begun_ = true;
  }
  const auto first = ranges_.end() - static_cast<ptrdiff_t>(std::min(ranges_.size(), kScansAtOnce));
  std::vector<txn::ScanQuery> queries;
  for (auto range = first; range != ranges_.end(); ++range) {
    queries.push_back({.range = std::move(*range), .rows_max = kPageRows, .bytes_max = kPageBytes});
  }
  ranges_.erase(first, ranges_.end());
  std::vector<Row> sums;
  if (queries.empty()) co_return sums;
  CO_ASSIGN_OR_RETURN(std::vector<txn::ScanPage> pages,
                      co_await context_.rows->ScanEach(std::move(queries), scan_.lock, program_));
  for (txn::ScanPage& page : pages) {
    if (page.rest) ranges_.push_back(*std::move(page.rest));
    for (const txn::ScannedRow& row : page.rows) {
      CO_ASSIGN_OR_RETURN(Row one, ScanProgram::ReadSums(row.value));
      sums.push_back(std::move(one));
    }
  }
  co_return sums;
}

}  // namespace sql
