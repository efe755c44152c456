// TimeSource: the interface through which TrueTime gets the time and its error bound.
//
// TrueTime polls a source for Readings and extrapolates between them (kernel/interval_clock.h). The
// implementations are chrony_source.h, fixed_source.h and the simulator's source.
#ifndef TRUETIME_SOURCE_H_
#define TRUETIME_SOURCE_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "runtime/world/clocks.h"
#include "truetime/interval.h"

namespace truetime {

// The clock that an interval is extrapolated on between two readings.
enum class BaseClock {
  // CLOCK_MONOTONIC_RAW: within the oscillator's drift of true time, so the interval grows.
  kRaw,
  // CLOCK_REALTIME: declared to be true time (fixed_source.h), so the interval does not grow.
  kRealtime,
};

// A moment on the base clock.
using BaseTime = runtime::TimePoint<struct BaseTimeTag>;

inline BaseTime ReadBase(runtime::Clocks& clocks, BaseClock base) {
  return BaseTime(base == BaseClock::kRaw ? clocks.Raw().nanoseconds()
                                          : clocks.Realtime().nanoseconds());
}

// Details of a reading, for display. A source leaves unknown fields empty.
struct ReadingDetail {
  std::string reference;                    // The source's reference: "192.0.2.7", "GPS".
  std::optional<int> stratum;               // Distance from a reference clock.
  std::optional<Duration> correction;       // Pending adjustment; positive if the host is behind.
  std::optional<Duration> root_dispersion;  // The error bound of the path to the reference.
  std::optional<Duration> root_delay;       // The round-trip time to the reference.
  std::optional<Duration> reference_age;    // The time since the reference was last sampled.
  std::string leap_status;                  // "normal", "insert second", "delete second".
};

// States that true time was inside `interval` at some moment between `before` and `after`. These
// are the base clock's values before the request and after the reply (TT-BOUND).
struct Reading {
  BaseTime before;
  BaseTime after;
  Interval interval;
  // The minimum half-width of the published interval (TT-INJECT). Zero means no widening.
  Duration epsilon_min{0};
  // When the source last sampled its reference, on its own clock. A reading based on a sample from
  // before a disruption does not count towards recovery. If unset, every reading counts.
  std::optional<Timestamp> updated;
  ReadingDetail detail;
  // The source's bound on the drift of the base clock. Used if it exceeds the configured drift
  // (TT-BOUND).
  double drift_ppm = 0;
  // How long the source's next measurement is overdue. The interval grows by the drift over it.
  Duration overdue{0};
  // The moment of an announced leap second, at which the realtime clock may step (TT-LEAP).
  std::optional<Timestamp> leap_at = std::nullopt;
};

class TimeSource {
 public:
  virtual ~TimeSource() = default;

  // Returns "chrony", "fixed" or "simulated".
  virtual std::string name() const = 0;
  virtual BaseClock base() const = 0;

  // Takes one reading. Fails with a one-sentence message if the source does not reply or is not
  // synchronised. Can be cancelled. Calls must not overlap.
  virtual runtime::Task<absl::StatusOr<Reading>> Read() = 0;
};

}  // namespace truetime

#endif  // TRUETIME_SOURCE_H_
