// ClockState: how far a node may trust its own interval (TT-STATES).
//
// The transitions:
//                                             +---------good reading--------+
//                                             v                             |
//   waiting ----first reading----> synchronised <---> holdover ---> unbounded
//                                     ^  |
//                                     |  v  (from any state)
//                                   disrupted
//
// No state terminates the process. The clock recovers automatically once readings are good again.
#ifndef TRUETIME_CLOCK_STATE_H_
#define TRUETIME_CLOCK_STATE_H_

#include <string>

#include "absl/strings/string_view.h"
#include "runtime/base/time.h"

namespace truetime {

enum class ClockState {
  // There was no reading yet. Time-unsafe: the interval is all of time.
  kWaiting,
  // The time source delivers readings, and they agree with each other.
  kSynchronised,
  // The source does not reply or has lost its own sources. The interval grows at the drift rate.
  kHoldover,
  // The interval's width or the duration of the holdover exceeds its limit. Time-unsafe.
  kUnbounded,
  // The error bound was violated: readings were disjoint, the clock was stepped, the machine was
  // suspended, or a majority of nodes contradicts this clock. Time-unsafe.
  kDisrupted,
};

// Returns "waiting", "synchronised", "holdover", "unbounded" or "disrupted".
absl::string_view ClockStateName(ClockState state);

// A time-unsafe node leads no group, votes for no lease, assigns no timestamp and refuses new
// commits.
constexpr bool TimeSafe(ClockState state) {
  return state == ClockState::kSynchronised || state == ClockState::kHoldover;
}

// One entry in the history of state changes.
struct ClockStateChange {
  ClockState state = ClockState::kWaiting;
  runtime::MonotonicTime since_raw;  // The time of the change on the raw oscillator.
  runtime::Timestamp since;          // The same time on the host's clock, for display.
  std::string why;                   // The reason, as a sentence without a full stop.
};

}  // namespace truetime

#endif  // TRUETIME_CLOCK_STATE_H_
