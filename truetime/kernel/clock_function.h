// ClockFunction: maps a value of the base clock to an interval, until TrueTime publishes the next
// function.
//
// The bounds are two straight lines. The lower one runs slow and the upper one fast, by the worst
// drift of the base clock (TT-BOUND). They are adjusted for injected errors (TT-INJECT) and never
// fall below earlier results (TT-MONOTONE). The function is plain data, so every thread computes
// the same result.
#ifndef TRUETIME_KERNEL_CLOCK_FUNCTION_H_
#define TRUETIME_KERNEL_CLOCK_FUNCTION_H_

#include <algorithm>
#include <cstdint>
#include <limits>

#include "truetime/interval.h"
#include "truetime/source.h"

namespace truetime {

// A rate error in units of 2^-32, so that a drift over any length is one multiplication.
class Drift {
 public:
  constexpr Drift() = default;
  // Returns the drift of an oscillator whose rate is within `ppm` of true time's, 0 <= ppm < 10^6.
  // True time's rate is then within ppm / (1 - ppm / 10^6) of the oscillator's. For 200 ppm, that
  // adds 40 ns per second.
  static constexpr Drift FromPpm(double ppm) {
    // Rounded up: a bound may be too wide, never too narrow.
    return Drift(static_cast<uint64_t>(ppm / (1 - ppm * 1e-6) * 4294.967296) + 1);
  }
  static constexpr Drift None() { return Drift(0); }

  // Returns how far two clocks can diverge over `length`, rounded up. Adds one nanosecond because
  // clock values are truncated, so a measured length may be that much too short.
  constexpr Duration Over(Duration length) const {
    if (units_ == 0) return Duration(0);
    const unsigned __int128 magnitude =
        length.count() < 0 ? -static_cast<__int128>(length.count()) : length.count();
    return Duration(static_cast<int64_t>((magnitude * units_) >> 32) + 2);
  }
  // Returns the time in which two clocks can diverge by `length`, rounded down.
  constexpr Duration Reaches(Duration length) const {
    if (length <= Duration(0)) return Duration(0);
    if (units_ == 0) return Duration::max();
    if (length <= Duration(2)) return Duration(0);
    const unsigned __int128 time =
        (static_cast<unsigned __int128>(length.count() - 2) << 32) / units_;
    constexpr unsigned __int128 kMax = std::numeric_limits<int64_t>::max();
    return Duration(static_cast<int64_t>(std::min(time, kMax)));
  }
  constexpr uint64_t units() const { return units_; }

 private:
  constexpr explicit Drift(uint64_t units) : units_(units) {}

  uint64_t units_ = 0;
};

// A bound on true time that had `value` at the base time `anchor`. From there a lower bound runs
// slow and an upper bound runs fast. Combining two bounds selects one of them, because moving the
// anchor would lose a nanosecond to rounding each time.
struct Bound {
  BaseTime anchor;
  Timestamp value;

  constexpr Timestamp Below(BaseTime base, Drift drift) const {
    const Duration elapsed = base - anchor;
    return value + (elapsed - drift.Over(elapsed));
  }
  constexpr Timestamp Above(BaseTime base, Drift drift) const {
    const Duration elapsed = base - anchor;
    return value + (elapsed + drift.Over(elapsed));
  }
};

// A lower and an upper bound on true time.
struct Bounds {
  Bound lower;
  Bound upper;

  constexpr Interval At(BaseTime base, Drift drift) const {
    return {lower.Below(base, drift), upper.Above(base, drift)};
  }

  // These select the narrower or the wider bound on each side, as of `base`. The choice stays valid
  // later, because all bounds of one side run at the same rate.
  static constexpr Bounds Narrower(const Bounds& a, const Bounds& b, BaseTime base, Drift drift) {
    return {a.lower.Below(base, drift) >= b.lower.Below(base, drift) ? a.lower : b.lower,
            a.upper.Above(base, drift) <= b.upper.Above(base, drift) ? a.upper : b.upper};
  }
  static constexpr Bounds Wider(const Bounds& a, const Bounds& b, BaseTime base, Drift drift) {
    return {a.lower.Below(base, drift) <= b.lower.Below(base, drift) ? a.lower : b.lower,
            a.upper.Above(base, drift) >= b.upper.Above(base, drift) ? a.upper : b.upper};
  }
};

struct ClockFunction {
  // False before the first reading: the interval is all of time.
  bool known = false;
  // True in state kDisrupted. The bounds may be wrong, so waits for a timestamp do not finish.
  bool disrupted = false;
  Bounds bounds;
  Drift drift;
  // TT-INJECT: the bounds are moved by `offset` and kept at least `epsilon_min` from their middle.
  Duration offset{0};
  Duration epsilon_min{0};
  // TT-MONOTONE: the previous function's last interval. Results never fall below these floors.
  Timestamp earliest_floor = Timestamp::Min();
  Timestamp latest_floor = Timestamp::Min();

  // Returns the bounds plus the injected offset, without the widening and the floors.
  constexpr Interval Believed(BaseTime base) const {
    const Interval interval = bounds.At(base, drift);
    return {interval.earliest + offset, interval.latest + offset};
  }

  // Returns the interval at `base`. Neither end decreases as `base` rises past the anchors: both
  // lines and their middle rise, since the drift is far below 1. The width grows by at most 2 ns
  // per step, so the widening ends without a jump. Applying the floors preserves this.
  constexpr Interval At(BaseTime base) const {
    if (!known) return Interval();
    Interval interval = Believed(base);
    const Duration width = interval.width();
    if (width < 2 * epsilon_min) {
      const Timestamp middle = interval.earliest + width / 2;
      interval = {middle - epsilon_min, middle + epsilon_min};
    }
    return {std::max(interval.earliest, earliest_floor), std::max(interval.latest, latest_floor)};
  }

  // Returns how long the base clock must run from `base` until `earliest` is past `time`, assuming
  // that this function stays in force. Returns zero if it already is.
  constexpr Duration UntilPast(Timestamp time, BaseTime base) const {
    if (!known || disrupted) return Duration::max();
    if (At(base).earliest > time) return Duration(0);
    // Ignore the floor: `earliest` advances only once the lower bound has caught up with it.
    ClockFunction unheld = *this;
    unheld.earliest_floor = Timestamp::Min();
    const Duration missing = time - unheld.At(base).earliest;
    if (missing == Duration::max()) return missing;
    const Duration late = drift.Over(missing);
    // The lower bound runs slow, during the extra wait too, which matters for a large drift.
    return missing + late + drift.Over(late) + Duration(1);
  }

  // Sets the floors to the interval of `before` at `base`, so that neither end moves backwards.
  constexpr void HoldFloors(const ClockFunction& before, BaseTime base) {
    if (!before.known) return;
    const Interval promised = before.At(base);
    earliest_floor = promised.earliest;
    latest_floor = promised.latest;
  }
};

}  // namespace truetime

#endif  // TRUETIME_KERNEL_CLOCK_FUNCTION_H_
