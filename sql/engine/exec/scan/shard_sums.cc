#include "sql/engine/exec/scan/shard_sums.h"

#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/scan/scan_program.h"
#include "sql/engine/exec/scan/scan_sums.h"
#include "sql/engine/exec/scan/shard_work.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

class WorkSummer {
 public:
  WorkSummer(const AggregatePlan* plan, Groups* groups, ExecutionContext* context)
      : plan_(*plan), groups_(*groups), context_(*context) {}

  // Sums the rows of `input` after the steps of `above`, if the cursor can delegate them.
  Task<absl::StatusOr<bool>> SumCursor(Cursor* input, const ShardWork* above, bool has_begun) {
    ShardWork work;
    if (has_begun) work.rest.emplace();
    CO_ASSIGN_OR_RETURN(const bool described, co_await input->Delegate(&work));
    if (!described || !work.AddStepsOf(*above, context_)) co_return false;
    co_return co_await Sum(&work, has_begun ? 0 : work.measured.size() - above->measured.size());
  }

  // The first `new_steps` of the measured steps begin a run.
  Task<absl::StatusOr<bool>> Sum(const ShardWork* work, size_t new_steps) {
    if (work->parts != nullptr) {
      CO_RETURN_IF_ERROR(co_await SumParts(work));
    } else {
      txn::RowProgramPtr program;
      CO_RETURN_IF_ERROR(Guarded([&] { program = ScanProgram::Make(plan_, *work, context_); }));
      if (program == nullptr) co_return false;
      ScanSums sums(work, std::move(program), &groups_, &context_);
      CO_RETURN_IF_ERROR(co_await sums.Run());
    }
    for (size_t i = 0; i < new_steps; ++i) ++(*context_.figures)[work->measured[i]].loops;
    if (work->measured_parent) ++(*context_.figures)[*work->measured_parent].loops;
    co_return true;
  }

 private:
  Task<absl::Status> SumParts(const ShardWork* work) {
    for (;;) {
      CO_ASSIGN_OR_RETURN(const WorkParts::Part part, co_await work->parts->TakePart());
      if (part.cursor == nullptr) co_return absl::OkStatus();
      // The conversion counts as the step that has the parts.
      ShardWork above = *work;
      above.steps.insert(above.steps.begin(), part.conversion);
      CO_RETURN_IF_ERROR(co_await SumPart(&part, &above));
    }
  }

  Task<absl::Status> SumPart(const WorkParts::Part* part, const ShardWork* above) {
    const Batch& first = part->first_rows;
    std::optional<PassSteps> steps;
    std::vector<StepCounts> counts(above->steps.size() + 1);
    const auto add = [&](ColumnBatch rows) {
      return Guarded([&] {
        if (!steps) steps.emplace(above->steps, rows.columns.size(), groups_.Slots());
        return SumAtGateway(*steps, std::move(rows), absl::MakeSpan(counts), &groups_, context_);
      });
    };
    if (!first.empty()) CO_RETURN_IF_ERROR(add(ColumnBatch::OfRows(first, first.front().size())));
    bool is_done = false;
    if (part->may_be_long) {
      CO_ASSIGN_OR_RETURN(is_done, co_await SumCursor(part->cursor.get(), above, !first.empty()));
    }
    const runtime::Duration before = TimeOf(*part->plan);
    while (!is_done) {
      CO_ASSIGN_OR_RETURN(ColumnBatch rows, co_await part->cursor->NextColumns());
      is_done = rows.selected.empty();
      if (!is_done) CO_RETURN_IF_ERROR(add(std::move(rows)));
    }
    for (size_t i = 0; i < above->measured.size(); ++i) {
      StepFigures& figures = (*context_.figures)[above->measured[i]];
      counts[i + 1].AddTo(&figures);
      figures.time += TimeOf(*part->plan) - before;
    }
    co_return absl::OkStatus();
  }

  runtime::Duration TimeOf(const Plan& step) const {
    return context_.figures != nullptr ? (*context_.figures)[step.step].time : runtime::Duration();
  }

  const AggregatePlan& plan_;
  Groups& groups_;
  ExecutionContext& context_;
};

}  // namespace

Task<absl::StatusOr<bool>> SumAtShards(const AggregatePlan* plan, Cursor* input, Groups* groups,
                                       ExecutionContext* context) {
  WorkSummer summer(plan, groups, context);
  ShardWork work;
  // The nodes of every release can sum the scan of one table.
  if (const auto* const scan = std::get_if<ScanPlan>(&plan->input->node);
      scan != nullptr && scan->partitions == nullptr) {
    work.scan = scan;
    if (context->figures != nullptr) work.measured.push_back(plan->input->step);
    co_return co_await summer.Sum(&work, work.measured.size());
  }
  if (!context->scans_by_column) co_return false;
  co_return co_await summer.SumCursor(input, &work, /*has_begun=*/false);
}

}  // namespace sql
