// A load of transactions whose clients run on a shard loop itself, so that it needs no other core.
// It works in both Worlds.
#ifndef BENCH_LOOPS_LOOP_LOAD_H_
#define BENCH_LOOPS_LOOP_LOAD_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "server/node.h"

namespace bench {

// The shard that LoadLoop() uses on `loop`. The cluster must have been founded with it.
inline storage::GroupId ShardOfLoop(int loop) { return storage::GroupId(loop + 2); }

struct LoopLoad {
  int clients = 1;
  int transactions = 1;  // For each client. Each locks and reads eight rows, and writes one.
};

// Runs the load on one loop. Call it on loop 0.
runtime::Task<absl::Status> LoadLoop(server::Node* node, int loop, LoopLoad load);

}  // namespace bench

#endif  // BENCH_LOOPS_LOOP_LOAD_H_
