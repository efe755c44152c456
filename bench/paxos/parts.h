// The separate measurements of `isochron bench paxos`, and their shared state.
#ifndef BENCH_PAXOS_PARTS_H_
#define BENCH_PAXOS_PARTS_H_

#include <functional>
#include <limits>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "bench/paxos/cluster.h"
#include "bench/report.h"
#include "cli/commands/bench_command.h"

namespace bench {

class Bench {
 public:
  // Keeps files under `directory`. `flags` and `report` must outlive this object.
  Bench(const cli::PaxosBenchFlags* flags, std::string directory, Report* report)
      : flags(*flags), directory(std::move(directory)), report(*report) {}

  // Unwraps a sample. If it failed, records the error and returns NaN.
  double Take(const absl::StatusOr<double>& sample) {
    if (sample.ok()) return *sample;
    error.Update(sample.status());
    return std::numeric_limits<double>::quiet_NaN();
  }

  const cli::PaxosBenchFlags& flags;
  const std::string directory;
  Report& report;
  absl::Status error;  // The error of the first failed sample.
  // The cluster loaded with data, shared by the restart and snapshot measurements.
  std::unique_ptr<Cluster> loaded;
};

struct Part {
  const char* name;
  absl::Status (*measure)(Bench* bench);
};

absl::Status MeasureIdleGroups(Bench* bench);   // Runs the part named "idle".
absl::Status MeasureIdleMemory(Bench* bench);   // Runs the part named "memory".
absl::Status MeasureCommit(Bench* bench);       // Runs the part named "commit".
absl::Status MeasureThroughput(Bench* bench);   // Runs the part named "throughput".
absl::Status MeasureAgainstEtcd(Bench* bench);  // Runs the part named "etcd".
absl::Status MeasureHandOver(Bench* bench);     // Runs the part named "hand-over".
absl::Status MeasureFailOver(Bench* bench);     // Runs the part named "fail-over".
absl::Status MeasureRestart(Bench* bench);      // Runs the part named "restart".
absl::Status MeasureSnapshot(Bench* bench);     // Runs the part named "snapshot".

}  // namespace bench

#endif  // BENCH_PAXOS_PARTS_H_
