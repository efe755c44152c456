#include "sql/engine/exec/execution.h"

#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/spill/kept_buffer.h"

namespace sql {

Execution::Execution(const PlannedStatement* plan, const MemoryLimits& limits)
    : plan_(*plan), memory_(limits), context_{.memory = &memory_} {
  context_.partitions = &partitions_;
}

std::unique_ptr<Execution> Execution::For(const PlannedStatement* plan, bool reuses,
                                          const MemoryLimits& limits) {
  std::unique_ptr<Execution> kept(reuses ? static_cast<Execution*>(plan->idle.Take().release())
                                         : nullptr);
  if (kept == nullptr) return std::make_unique<Execution>(plan, limits);
  kept->memory_.set_limits(limits);
  return kept;
}

void Execution::Keep(std::unique_ptr<Execution> execution) {
  // A larger plan runs too long to gain, and its cursors would take much memory.
  constexpr size_t kStepsMax = 32;
  const PlannedStatement& plan = execution->plan_;
  if (plan.steps > kStepsMax || plan.idle.full() || !execution->Rewind()) return;
  plan.idle.Add(std::move(execution));
}

absl::Status Execution::Open(std::unique_ptr<Cursor> source) {
  if (is_open()) return absl::OkStatus();
  ASSIGN_OR_RETURN(cursor_, source != nullptr ? OpenCopyFrom(plan_, std::move(source), &context_)
                                              : sql::Open(plan_, &context_));
  return absl::OkStatus();
}

bool Execution::Rewind() {
  if (!is_open() || context_.batch || !partitions_.is_unused() || !cursor_->Rewind()) return false;
  plan_memory_.GiveAll();
  if (!memory_.Rewind()) return false;
  ClearBuffer(&context_.parameters);
  context_.rows = context_.writes = nullptr;
  context_.links = {};
  context_.session = nullptr;
  return true;
}

}  // namespace sql
