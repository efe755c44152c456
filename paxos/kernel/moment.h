// Moment: the clock readings passed to the kernel with each event.
#ifndef PAXOS_KERNEL_MOMENT_H_
#define PAXOS_KERNEL_MOMENT_H_

#include "runtime/base/time.h"
#include "truetime/interval.h"

namespace paxos {

using runtime::Duration;
using runtime::MonotonicTime;

struct Moment {
  truetime::Interval now;
  // Whether the clock is trusted to grant leases and assign timestamps (TT-STATES).
  bool time_safe = true;
  // Used only for timeouts, on which no safety rule depends.
  MonotonicTime monotonic;
  // The measured round trip to the farthest peer. Timeouts grow with it (NET-DISTANCE).
  Duration round_trip{};
  // What a leader adds to the leases that it asks for, and what a candidate may add to its timeout.
  // Both are 0 unless leases were lost recently (PX-SLACK).
  Duration lease_slack{};
  Duration election_slack{};
};

// The next multiple of `period` after `time`, or `time` if the period is 0. Timers that use it fire
// together in all groups of a loop, which then share a message or a write.
inline MonotonicTime EndOfPeriod(MonotonicTime time, Duration period) {
  if (period == Duration(0)) return time;
  return time + (period - Duration(time.nanoseconds() % period.count()));
}

}  // namespace paxos

#endif  // PAXOS_KERNEL_MOMENT_H_
