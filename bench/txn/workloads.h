// What the benchmarks of transactions do over and over, on the loop of a node.
#ifndef BENCH_TXN_WORKLOADS_H_
#define BENCH_TXN_WORKLOADS_H_

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "bench/paxos/latencies.h"
#include "bench/paxos/node.h"
#include "runtime/task.h"
#include "runtime/time.h"

namespace bench {

class Cluster;

// One client: each its next one as soon as the last has ended. How long each took goes to
// `latencies`, which outlives the task.
struct OneByOne {
  int count = 200;
  // What is written and read is one of so many keys.
  uint64_t keys = 1000;
  Latencies* latencies = nullptr;
  // Between two of them nothing happens for so long. It is not counted.
  runtime::Duration pause = {};
};

// Writes one row of shard 1, which this node leads.
runtime::Task<absl::Status> WriteInOneShard(Node* node, OneByOne how);
// Reads a row in each of shards 1 and 2, locked exclusively, and writes both.
runtime::Task<absl::Status> TransferBetweenShards(Node* node, OneByOne how);
// Reads a row of shard 1 as of now, without locks.
runtime::Task<absl::Status> ReadNewest(Node* node, OneByOne how);
// Reads a row of shard 2, which another node leads, as it was a second ago.
runtime::Task<absl::Status> ReadStale(Node* node, OneByOne how);
// The same transfers, with clocks that are right. What is noted is how long it takes from when the last
// timestamp was taken until both shards have prepared and the coordinator knows.
runtime::Task<absl::Status> PrepareInBothShards(Node* node, OneByOne how);
// An entry of shard 1's log that nobody waits for a commit of.
runtime::Task<absl::Status> Replicate(Node* node, OneByOne how);

// Many clients.
struct ManyClients {
  int clients = 64;
  int shards = 6;
  uint64_t keys_per_shard = 10'000;
  double seconds = 2;
};

struct ManyResult {
  uint64_t committed = 0;
  double seconds = 0;
  // Attempts that each committed transaction needed, and how long it took.
  std::vector<int> attempts = {};
  Latencies latencies = {};

  double per_second() const { return static_cast<double>(committed) / seconds; }
};

// Transfers between rows of different shards, by clients of all nodes. Neither latencies nor attempts are kept.
runtime::Task<absl::StatusOr<ManyResult>> RunTransfers(Cluster* cluster, ManyClients how);
// Only what those write in the shards' logs, four entries each: nobody locks or reads, or asks a shard over the network.
runtime::Task<absl::StatusOr<ManyResult>> RunEntriesOfTransfers(Cluster* cluster, ManyClients how);
// The first two of these entries: those that a client waits for.
runtime::Task<absl::StatusOr<ManyResult>> RunPreparesOfTransfers(Cluster* cluster, ManyClients how);
// Writes in shard 1's log of what a transfer writes, without any transaction.
runtime::Task<absl::StatusOr<ManyResult>> RunProposals(Node* node, ManyClients how);
// Increments of one row of shard 1.
runtime::Task<absl::StatusOr<ManyResult>> RunHotKey(Node* node, ManyClients how);

}  // namespace bench

#endif  // BENCH_TXN_WORKLOADS_H_
