// ProcessorTime: running totals of a node's use of its processors. Two readings give its load.
#ifndef RUNTIME_METRICS_PROCESSOR_TIME_H_
#define RUNTIME_METRICS_PROCESSOR_TIME_H_

#include <optional>
#include <vector>

#include "runtime/base/time.h"

namespace runtime {

struct ProcessorTime {
  // The cores that the node may use. A quota can make this a fraction.
  double cores = 1;
  // The time of all of the node's threads.
  Duration used{};
  // The idle time of all of the machine's cores. Absent if it is unknown.
  std::optional<Duration> idle = {};
  // The time of each loop that serves shards. A loop can use only one core.
  std::vector<Duration> loops = {};
};

}  // namespace runtime

#endif  // RUNTIME_METRICS_PROCESSOR_TIME_H_
