// Checks a history of registers for linearizability (Herlihy and Wing, 1990). It looks for a total
// order that explains every result and respects the real-time order of non-overlapping operations.
//
// Keys are independent (locality), so each is checked alone. The search is Wing and Gong's, with
// Lowe's cache of dead-end states ("Testing for linearizability", 2017) and three exact shortcuts:
//   - A read that can come next is placed next. This excludes no solution.
//   - A write with an unknown outcome whose value was never read is treated as having no effect.
//   - If its value was read and no other operation writes that value, it took effect before that
//     read ended.
// With unique values no outcome stays open, so many thousands of operations on one key are checked
// quickly. The general problem is NP-complete, so the search has a step limit.
#ifndef WORKLOAD_KEYS_LINEARIZABILITY_LINEARIZABILITY_H_
#define WORKLOAD_KEYS_LINEARIZABILITY_LINEARIZABILITY_H_

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "workload/keys/linearizability/register_history.h"

namespace workload {

struct LinearizabilityOptions {
  // The initial value of every key.
  RegisterValue initial = std::nullopt;
  // The limit on search steps per key.
  uint64_t steps_max = 20'000'000;
};

// Returns OK if the history is linearizable. Otherwise returns FAILED_PRECONDITION with the key, an
// operation that cannot be placed, and its predecessors in the longest order found. Returns
// RESOURCE_EXHAUSTED if the search hits its step limit.
absl::Status CheckLinearizable(const std::vector<RegisterOperation>& history,
                               const LinearizabilityOptions& options = {});

}  // namespace workload

#endif  // WORKLOAD_KEYS_LINEARIZABILITY_LINEARIZABILITY_H_
