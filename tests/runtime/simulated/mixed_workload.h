// A mixed workload for the determinism and crash tests. Three nodes write to LevelDB, call each
// other and send messages, while they are crashed, paused and partitioned.
#ifndef TESTS_RUNTIME_SIMULATED_MIXED_WORKLOAD_H_
#define TESTS_RUNTIME_SIMULATED_MIXED_WORKLOAD_H_

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/status.h"

namespace simulated {

struct MixedResult {
  uint64_t hash = 0;
  uint64_t events = 0;
  uint64_t writes = 0;      // Acknowledged writes.
  uint64_t background = 0;  // LevelDB's background runs.
  uint64_t crashes = 0;
  absl::Status violation;
};

// Runs the workload for one second of virtual time. `order`, if set, returns the order in which a
// node greets its peers, as a permutation of "123".
MixedResult RunMixed(uint64_t seed, std::function<std::string()> order = nullptr);

// Runs the workload, crashes and restarts every node after `events` events, and continues until all
// have recovered.
absl::Status RunMixedAndCrashAfter(uint64_t seed, uint64_t events);

}  // namespace simulated

#endif  // TESTS_RUNTIME_SIMULATED_MIXED_WORKLOAD_H_
