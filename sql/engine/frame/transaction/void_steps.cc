#include "sql/engine/frame/transaction/void_steps.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/frame/transaction/attempt_cursors.h"
#include "sql/engine/frame/transaction/lock_marks.h"
#include "txn/gateway/writes/write_buffer.h"

namespace sql {

using runtime::Task;

namespace {

// A block that has written more keys before a step does not check them, and repeats the step.
constexpr size_t kCheckedWritesMax = 10'000;

}  // namespace

VoidSteps::VoidSteps(LoopShared* database, BlockLog* log, KeptValues* values,
                     SqlTransaction* attempt)
    : database_(*database),
      values_(*values),
      attempt_(*attempt),
      checks_locks_(std::ranges::count(log->steps(), LoggedStep::Fate::kLost, &LoggedStep::fate) >
                    0) {}

Task<absl::StatusOr<bool>> VoidSteps::MayLeaveOut(const LoggedStep* step) {
  // No rollback takes back a call, or the move of an older cursor.
  if (step->fate == LoggedStep::Fate::kStands || step->step.kind != BlockStep::Kind::kStatement ||
      !step->inputs.calls.empty() || AttemptCursors::HasAnyOfRoutines(&attempt_)) {
    co_return false;
  }
  if (!attempt_.id().has_value()) co_return true;
  if (step->fate != LoggedStep::Fate::kLost || !checks_locks_) co_return false;
  CO_ASSIGN_OR_RETURN(const bool checks_held, co_await WereCheckLocksHeld(step->ran_after));
  checks_locks_ = !checks_held;
  if (checks_held || locked_rows_.empty()) co_return checks_locks_;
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

Task<absl::StatusOr<bool>> VoidSteps::WereCheckLocksHeld(runtime::Timestamp since) {
  // An update does not conflict with the lock on a parent's existence.
  std::map<Holders, std::vector<txn::Lock>> searches;
  for (txn::Lock& lock : std::exchange(check_locks_, {})) {
    const bool of_parent = lock.mode == txn::LockMode::kExistence;
    searches[of_parent ? Holders::kDeleting : Holders::kAll].push_back(std::move(lock));
  }
  for (auto& [holders, locks] : searches) {
    absl::StatusOr<bool> held =
        co_await HasOtherHolder(&database_, std::move(locks), since, holders);
    if (absl::IsOutOfRange(held.status())) co_return true;  // The history is gone.
    if (!held.ok() || *held) co_return held;
  }
  co_return false;
}

void VoidSteps::NoteRepeated(const LoggedStep& step, const StepInputs::Summary& summary) {
  if (step.inputs.reads.untraced ||
      check_locks_.size() + summary.check_locks.size() > StepInputs::kCheckLocksMax) {
    checks_locks_ = false;
  }
  if (!checks_locks_) return;
  check_locks_.insert(check_locks_.end(), summary.check_locks.begin(), summary.check_locks.end());
  locked_rows_.insert(locked_rows_.end(), summary.locked_rows.begin(), summary.locked_rows.end());
  const txn::WriteBuffer* const writes = attempt_.writes();
  if (writes == nullptr || writes->empty()) return;
  checks_locks_ = writes->runs().empty();
  // This key stands for all written ones, which MayLeaveOut() lists only when it needs them.
  if (checks_locks_) locked_rows_.push_back(writes->writes().begin()->first);
}

}  // namespace sql
