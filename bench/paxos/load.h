// A closed-loop load on a leader: each client proposes its next put when its last one has
// committed.
#ifndef BENCH_PAXOS_LOAD_H_
#define BENCH_PAXOS_LOAD_H_

#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "bench/paxos/latencies.h"
#include "bench/paxos/node.h"
#include "runtime/tasks/task.h"
#include "storage/ids.h"

namespace bench {

struct LoadOptions {
  storage::GroupId group;
  int outstanding = 1;
  size_t value_bytes = 200;
  // The load stops at whichever of these limits is set.
  std::optional<uint64_t> proposals = std::nullopt;
  std::optional<double> seconds = std::nullopt;
  // If set, receives the latency of each commit. Must outlive the load.
  Latencies* latencies = nullptr;
  // If true, every put writes a new key instead of one of 10,000 fixed keys.
  bool new_rows = false;
};

struct LoadResult {
  uint64_t committed = 0;
  double seconds = 0;

  double per_second() const { return static_cast<double>(committed) / seconds; }
};

// Runs the load on the loop of `leader`. Retries temporary refusals and stops at any other error.
runtime::Task<absl::StatusOr<LoadResult>> RunLoad(Node* leader, LoadOptions options);

}  // namespace bench

#endif  // BENCH_PAXOS_LOAD_H_
