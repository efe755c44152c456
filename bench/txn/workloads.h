// The workloads of the transaction benchmarks. They run on a node's loop.
#ifndef BENCH_TXN_WORKLOADS_H_
#define BENCH_TXN_WORKLOADS_H_

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "bench/paxos/latencies.h"
#include "bench/paxos/node.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"

namespace bench {

class Cluster;

// Options for one client that runs operations sequentially. Each latency is added to `latencies`,
// which must outlive the task.
struct OneByOne {
  int count = 200;
  // The number of distinct keys to read and write.
  uint64_t keys = 1000;
  Latencies* latencies = nullptr;
  // The idle time between operations. It is not part of the latency.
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
// Runs the transfers of TransferBetweenShards(), assuming exact clocks. Records the time from
// taking the last timestamp until the coordinator knows that both shards have prepared.
runtime::Task<absl::Status> PrepareInBothShards(Node* node, OneByOne how);
// Replicates one entry in shard 1's log, without a commit wait.
runtime::Task<absl::Status> Replicate(Node* node, OneByOne how);

// Options for workloads with concurrent clients.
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

// Runs transfers between shards, with clients on all nodes. Records neither latencies nor attempts.
runtime::Task<absl::StatusOr<ManyResult>> RunTransfers(Cluster* cluster, ManyClients how);
// Replicates only the four log entries of each transfer, without locks, reads or calls to shards.
runtime::Task<absl::StatusOr<ManyResult>> RunEntriesOfTransfers(Cluster* cluster, ManyClients how);
// Replicates only the two prepare entries of each transfer, which a client waits for.
runtime::Task<absl::StatusOr<ManyResult>> RunPreparesOfTransfers(Cluster* cluster, ManyClients how);
// Proposes entries of a transfer's size to shard 1's log, without any transaction.
runtime::Task<absl::StatusOr<ManyResult>> RunProposals(Node* node, ManyClients how);
// All clients increment the same row of shard 1.
runtime::Task<absl::StatusOr<ManyResult>> RunHotKey(Node* node, ManyClients how);

}  // namespace bench

#endif  // BENCH_TXN_WORKLOADS_H_
