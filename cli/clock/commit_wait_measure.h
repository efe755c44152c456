// Measures SQL commit latency as a function of clock uncertainty.
#ifndef CLI_CLOCK_COMMIT_WAIT_MEASURE_H_
#define CLI_CLOCK_COMMIT_WAIT_MEASURE_H_

#include <array>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/client/sql_client.h"
#include "runtime/base/time.h"

namespace cli {

// The median latencies at one epsilon, in milliseconds.
struct CommitWaitLine {
  double epsilon = 0;
  // The client's latency for a single-row UPDATE, followed by its components.
  double total = 0;
  double total_low = 0;  // The quartiles of `total`.
  double total_high = 0;
  double replication = 0;
  double overlapped = 0;  // Commit wait that overlapped with replication.
  double exposed = 0;     // Commit wait that remained after replication.
  // The predicted latency: max(2 * epsilon, replication) plus a fixed overhead. The replication
  // time and the overhead come from separate commits at epsilon 0, not from this line.
  double model = 0;
  // The latencies of a two-shard write and of a read.
  double two_shards = 0;
  double read = 0;
};

struct CommitWaitShard {
  std::string id;
  std::string leader;
};

struct CommitWaitResult {
  std::vector<CommitWaitLine> lines;
  // The single-row UPDATE goes to the first shard, and the read to the second. Their leaders differ
  // if two nodes can lead.
  std::array<CommitWaitShard, 2> shards;
};

struct CommitWaitPlan {
  std::vector<runtime::Duration> epsilons;
  int commits = 50;
};

// Sets each epsilon on all nodes and measures commits, then restores the original values. The
// epsilons and the model's calibration take turns, so a busy moment affects them alike. Returns the
// server's error if the cluster runs without --experiments. Fails unless each write of two shards
// was a two-phase commit.
absl::StatusOr<CommitWaitResult> MeasureCommitWait(SqlClient* client, const CommitWaitPlan& plan);

// Plots the results as SVG.
std::string DrawCommitWait(std::vector<CommitWaitLine> lines);

}  // namespace cli

#endif  // CLI_CLOCK_COMMIT_WAIT_MEASURE_H_
