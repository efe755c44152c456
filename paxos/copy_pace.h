// CopyPace: limits the combined rate of a node's incoming snapshots, which would otherwise starve
// its reads and writes.
//
//   co_await runtime::SleepUntil(pace.Took(bytes, runtime::Now()));
//
// Place: one for each host. One loop.
#ifndef PAXOS_COPY_PACE_H_
#define PAXOS_COPY_PACE_H_

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "runtime/base/time.h"

namespace paxos {

class CopyPace {
 public:
  // A rate of 0 means no limit.
  explicit CopyPace(size_t bytes_per_second) : bytes_per_second_(bytes_per_second) {}

  // Records that `bytes` arrived, and returns the earliest time for the next request.
  runtime::MonotonicTime Took(size_t bytes, runtime::MonotonicTime now) {
    if (bytes_per_second_ == 0) return now;
    constexpr double kSecond = 1e9;
    const double length =
        kSecond * static_cast<double>(bytes) / static_cast<double>(bytes_per_second_);
    // Unused allowance carries over, up to kMadeUpFor.
    next_ = std::max(next_, now - kMadeUpFor) + runtime::Duration(static_cast<int64_t>(length));
    return next_;
  }

 private:
  static constexpr runtime::Duration kMadeUpFor = std::chrono::milliseconds(250);

  const size_t bytes_per_second_;
  runtime::MonotonicTime next_;
};

}  // namespace paxos

#endif  // PAXOS_COPY_PACE_H_
