#include "simulation/nodes/overload/queue_history.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <span>

#include "absl/strings/str_cat.h"
#include "runtime/admission/kernel/admission_queue.h"

namespace simulation {
namespace {

using GatePassages = std::span<const GatePassage>;

// A statement is seen to leave the queue a little after the gate has decided so.
constexpr runtime::Duration kGateSlack = 2 * runtime::AdmissionQueue::kTickEvery;

bool ShareFlow(const GatePassage& a, const GatePassage& b) {
  return a.priority == b.priority && a.role == b.role;
}

// `others` have left the gate while `waiter` was in the queue.
std::string JudgeQueueOrder(const GatePassage& waiter, GatePassages others) {
  runtime::ByPriority<int64_t> starts;
  std::map<std::string, int64_t> turns;  // It counts the other roles in the same class.
  int64_t own_turns = 0;
  for (const GatePassage& other : others) {
    if (other.started) ++starts[other.priority];
    if (ShareFlow(other, waiter)) {
      if (other.started && other.arrived > waiter.arrived) return "is passed by its own role";
      if (!other.refused) ++own_turns;
    } else if (other.started && other.priority == waiter.priority) {
      ++turns[other.role];
    }
  }
  for (const auto& [role, count] : turns) {
    if (count > own_turns + 1)
      return absl::StrCat("sees ", count, " turns go to ", role, " and ", own_turns,
                          " to its role");
  }
  const runtime::Duration waited = waiter.left - waiter.arrived;
  for (const runtime::Priority priority : runtime::kPriorities) {
    const runtime::Duration period = runtime::AdmissionQueue::kStallMax[priority];
    if (priority > waiter.priority && starts[priority] > 1 + waited / period)
      return "is passed by a lower class";
    if (priority == waiter.priority && starts[priority] + 1 < waited / (period + kGateSlack))
      return "starves with its class";
  }
  return "";
}

// `later` have left the gate after `passage` arrived.
std::string JudgeQueueRefusal(const GatePassage& passage, GatePassages later) {
  const runtime::Duration waited = passage.left - passage.arrived;
  if (passage.patience == runtime::Duration(0))
    return passage.refused ? "is refused, although it has no timeout" : "";
  if (waited > passage.patience + kGateSlack) return "waits beyond its timeout";
  if (!passage.refused) return "";
  if (passage.started) return "is refused after its start";
  const bool is_behind_others = std::ranges::any_of(later, [&passage](const GatePassage& other) {
    return other.queued && other.arrived <= passage.arrived && ShareFlow(other, passage);
  });
  const bool is_due = passage.queued ? waited + kGateSlack >= passage.patience : is_behind_others;
  return is_due ? "" : "is refused too early";
}

}  // namespace

std::string FindQueueViolation(QueueHistory history) {
  std::ranges::sort(history, {}, &GatePassage::left);
  const auto first_from = [&history](runtime::MonotonicTime time) {
    return std::ranges::lower_bound(history, time, {}, &GatePassage::left);
  };
  for (const GatePassage& passage : history) {
    std::string what = JudgeQueueRefusal(passage, {first_from(passage.arrived), history.end()});
    const auto begin = first_from(passage.arrived + kGateSlack);
    const auto end = first_from(passage.left - kGateSlack);
    if (what.empty() && begin <= end) what = JudgeQueueOrder(passage, {begin, end});
    if (what.empty()) continue;
    return absl::StrCat("a statement of ", passage.role, " in the class ",
                        runtime::kPriorityNames[passage.priority], " ", what, ", in a wait of ",
                        (passage.left - passage.arrived) / std::chrono::milliseconds(1), " ms");
  }
  return "";
}

}  // namespace simulation
