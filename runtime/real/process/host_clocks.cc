#include "runtime/real/process/host_clocks.h"

#include <time.h>

namespace real {
namespace {

// The clocks are read again if the thread was preempted between two reads.
constexpr int kTries = 3;
constexpr runtime::Duration kNarrow = std::chrono::microseconds(1);

int64_t Nanoseconds(clockid_t clock) {
  timespec time{};
  clock_gettime(clock, &time);
  return time.tv_sec * 1'000'000'000 + time.tv_nsec;
}

}  // namespace

runtime::MonotonicTime HostClocks::Raw() {
  return runtime::MonotonicTime(Nanoseconds(CLOCK_MONOTONIC_RAW));
}

runtime::Timestamp HostClocks::Realtime() {
  return runtime::Timestamp(Nanoseconds(CLOCK_REALTIME));
}

runtime::Suspensions HostClocks::Suspended() {
  // CLOCK_BOOTTIME advances during a suspension and CLOCK_MONOTONIC does not. Otherwise they run
  // alike, so their difference is the suspended time.
  runtime::Suspensions narrowest;
  for (int i = 0; i < kTries; ++i) {
    const int64_t before = Nanoseconds(CLOCK_MONOTONIC);
    const int64_t boottime = Nanoseconds(CLOCK_BOOTTIME);
    const runtime::Duration at_most(boottime - before);
    // Unless the machine has been suspended since, the known lower bound saves a third reading.
    const runtime::Duration known(suspended_at_least_.load(std::memory_order_relaxed));
    if (known <= at_most && at_most - known <= kNarrow) return {known, at_most};
    const runtime::Suspensions read = {runtime::Duration(boottime - Nanoseconds(CLOCK_MONOTONIC)),
                                       at_most};
    const runtime::Duration width = read.at_most - read.at_least;
    if (i == 0 || width < narrowest.at_most - narrowest.at_least) narrowest = read;
    if (width <= kNarrow) break;
  }
  suspended_at_least_.store(narrowest.at_least.count(), std::memory_order_relaxed);
  return narrowest;
}

}  // namespace real
