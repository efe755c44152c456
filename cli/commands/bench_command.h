// The flags and entry points of `isochron bench`. The benchmarks are implemented in bench/, which
// only the executable links.
#ifndef CLI_COMMANDS_BENCH_COMMAND_H_
#define CLI_COMMANDS_BENCH_COMMAND_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "runtime/base/time.h"

namespace cli {

struct PaxosBenchFlags {
  // The duration of each throughput sample.
  double seconds = 2;
  // The number of idle groups.
  int groups = 3000;
  // The number of concurrent proposals, and of etcd clients.
  int outstanding = 256;
  int value_bytes = 200;
  // The data size for the restart and snapshot benchmarks.
  int megabytes = 1024;
  // The number of proposals in the memory benchmark.
  int proposals = 1'000'000;
  // The nodes' directory, on the disk to be measured. If empty, a temporary directory is used.
  std::string data;
  // The benchmarks to run. If empty, all run.
  std::vector<std::string> only;
  bool json = false;
};

// Flags of a node that runs as a child process, so that a benchmark can kill it.
struct PaxosNodeFlags {
  int node = 0;
  int port = 0;
  std::string parent;
  std::string data;
};

struct CommitWaitBenchFlags {
  std::vector<runtime::Duration> epsilons;
  // The number of commits per median.
  int commits = 200;
  std::string data;
  bool json = false;
};

struct TransactionsBenchFlags {
  // The duration of each throughput sample.
  double seconds = 2;
  int clients = 64;
  std::string data;
  bool json = false;
  // The benchmarks to run. If empty, all run.
  std::vector<std::string> only = {};
};

// Fails with INVALID_ARGUMENT, listing the valid names, if a name is unknown.
absl::Status CheckPaxosFigures(const std::vector<std::string>& names);
// The Run functions return the process's exit status.
int RunPaxosBench(const PaxosBenchFlags& flags);
int RunPaxosNode(const PaxosNodeFlags& flags);
int RunCommitWaitBench(const CommitWaitBenchFlags& flags);
absl::Status CheckTransactionsFigures(const std::vector<std::string>& names);
int RunTransactionsBench(const TransactionsBenchFlags& flags);

}  // namespace cli

#endif  // CLI_COMMANDS_BENCH_COMMAND_H_
