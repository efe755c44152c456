// QueueHistory: the outcome of each statement at the gate of one loop, and the invariants on that.
//
// The invariants use only what an operator could see, and share no code with the gate. They compare
// times, so they hold only while the node neither stands still nor crashes.
#ifndef SIMULATION_NODES_OVERLOAD_QUEUE_HISTORY_H_
#define SIMULATION_NODES_OVERLOAD_QUEUE_HISTORY_H_

#include <string>
#include <vector>

#include "runtime/admission/kernel/priority.h"
#include "runtime/base/time.h"

namespace simulation {

struct GatePassage {
  runtime::Priority priority = runtime::Priority::kShort;
  std::string role = {};
  runtime::Duration patience{};  // 0 means no limit.
  // The two are equal if the statement did not queue.
  runtime::MonotonicTime arrived = {};
  runtime::MonotonicTime left = {};
  bool queued = false;
  // A statement that was cancelled in the queue has neither.
  bool started = false;
  bool refused = false;
};

using QueueHistory = std::vector<GatePassage>;

// Describes the first violation of ADMIT-QUEUE, or returns "".
std::string FindQueueViolation(QueueHistory history);

}  // namespace simulation

#endif  // SIMULATION_NODES_OVERLOAD_QUEUE_HISTORY_H_
