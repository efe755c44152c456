// The experiments of the Spanner paper's section 5. Each file has the paper's numbers, the
// measurement, and the comparison of the two. Ctrl-C ends an experiment with CANCELLED.
#ifndef CLI_PAPER_EXPERIMENTS_H_
#define CLI_PAPER_EXPERIMENTS_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/paper/report.h"

namespace cli {

struct PaperOptions {
  std::string folder = ".";  // Holds the clusters' data while they run.
  bool quick = false;        // Uses few shards and few samples.
};

absl::StatusOr<PaperReport> MeasureReplicas(const PaperOptions& options);
absl::StatusOr<PaperReport> MeasureParticipants(const PaperOptions& options);
absl::StatusOr<PaperReport> MeasureZoneLoss(const PaperOptions& options);
absl::StatusOr<PaperReport> MeasureEpsilon(const PaperOptions& options);
absl::StatusOr<PaperReport> MeasureContinent(const PaperOptions& options);

}  // namespace cli

#endif  // CLI_PAPER_EXPERIMENTS_H_
