#include "sql/frame/transaction/void_steps.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "runtime/status_macros.h"
#include "txn/gateway/write_buffer.h"

namespace sql {

using runtime::Task;

namespace {

// A block that has written more keys before a step does not check them, and repeats the step.
constexpr size_t kCheckedWritesMax = 10'000;

}  // namespace

VoidSteps::VoidSteps(BlockLog* log, KeptValues* values, SqlTransaction* attempt)
    : values_(*values),
      attempt_(*attempt),
      checks_locks_(std::ranges::count(log->steps(), LoggedStep::Fate::kLost, &LoggedStep::fate) >
                    0) {}

Task<absl::StatusOr<bool>> VoidSteps::MayLeaveOut(const LoggedStep* step) {
  // No rollback takes back a call, or the move of an older cursor.
  if (step->fate == LoggedStep::Fate::kStands || step->step.kind != BlockStep::Kind::kStatement ||
      !step->inputs.calls.empty() || attempt_.cursors() != nullptr) {
    co_return false;
  }
  if (!attempt_.id().has_value()) co_return true;
  if (step->fate != LoggedStep::Fate::kLost || !checks_locks_) co_return false;
  if (locked_rows_.empty()) co_return true;
  // A new key is locked too. Another holder may have inserted it, and have deleted it again.
  const txn::WriteBuffer& writes = *attempt_.writes();
  if (writes.writes().size() > kCheckedWritesMax) co_return false;
  for (const auto& [key, written] : writes.writes()) locked_rows_.push_back(key);
  CO_ASSIGN_OR_RETURN(
      const bool held,
      co_await values_.WereRowsHeld(std::exchange(locked_rows_, {}), step->ran_after, &attempt_));
  checks_locks_ = !held;
  co_return checks_locks_;
}

void VoidSteps::NoteRepeated(const LoggedStep& step, const StepInputs::Summary& summary) {
  if (step.inputs.reads.untraced) checks_locks_ = false;
  if (!checks_locks_) return;
  locked_rows_.insert(locked_rows_.end(), summary.locked_rows.begin(), summary.locked_rows.end());
  const txn::WriteBuffer* const writes = attempt_.writes();
  if (writes == nullptr || writes->empty()) return;
  checks_locks_ = writes->runs().empty();
  // This key stands for all written ones, which MayLeaveOut() lists only when it needs them.
  if (checks_locks_) locked_rows_.push_back(writes->writes().begin()->first);
}

}  // namespace sql
