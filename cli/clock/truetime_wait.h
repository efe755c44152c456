// isochron truetime wait: measures how long a commit waits, against twice epsilon.
#ifndef CLI_CLOCK_TRUETIME_WAIT_H_
#define CLI_CLOCK_TRUETIME_WAIT_H_

#include <vector>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/real/real_world.h"

namespace cli {

// Commit wait statistics for one epsilon.
struct WaitFigures {
  runtime::Duration epsilon{};
  int commits = 0;
  runtime::Duration median{};
  runtime::Duration p99{};
  // The median minus 2 * epsilon, which is the machine's overhead.
  runtime::Duration over{};
};

// Measures `commits` consecutive commit waits on a clock with uncertainty `epsilon`.
absl::StatusOr<WaitFigures> MeasureCommitWait(real::RealWorld* world, runtime::Duration epsilon,
                                              int commits);

}  // namespace cli

#endif  // CLI_CLOCK_TRUETIME_WAIT_H_
