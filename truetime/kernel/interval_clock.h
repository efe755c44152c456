// IntervalClock: the kernel of TrueTime. It computes the interval and the state from readings.
//
// Place:       does no I/O and reads no clock. TrueTime (truetime.h) polls the source, passes the
//              results to this class, and publishes the ClockFunction that it returns.
// Time:        assumes that true time runs within `drift` of the base clock, and that each reading
//              contained true time when it was taken. The state reports a violation as soon as it
//              is visible (TT-STATES). The interval then becomes the hull of the conflicting
//              readings, which contains true time if any of them was right.
// Invariants:  (1) TT-BOUND: between readings the interval grows from its anchor by the drift. A
//                  new reading only narrows it.
//              (2) TT-MONOTONE: neither end of the published interval ever moves backwards. Holding
//                  `latest` until the bounds pass it is safe. A held `earliest` may exceed true
//                  time, so the state is `disrupted` until the lower bound catches up with it.
//              (3) `recovering_` implies a state of kDisrupted.
// Recovery:    a disruption ends when `recovery_readings` consecutive readings agree, are based on
//              measurements made after the disruption, and (2) allows it. Earlier readings are then
//              discarded.
// Concurrency: one thread.
#ifndef TRUETIME_KERNEL_INTERVAL_CLOCK_H_
#define TRUETIME_KERNEL_INTERVAL_CLOCK_H_

#include <deque>
#include <optional>
#include <string>

#include "truetime/clock_state.h"
#include "truetime/kernel/clock_function.h"
#include "truetime/source.h"

namespace truetime {

struct IntervalClockOptions {
  // The worst rate error of the raw oscillator (TT-BOUND).
  double drift_ppm = 200;
  // The time without a reading after which the state becomes `holdover`.
  Duration holdover_after = Duration(3'000'000'000);
  // The state becomes `unbounded` when the holdover or epsilon exceeds its limit here.
  Duration holdover_max = Duration(600'000'000'000);
  Duration epsilon_max = Duration(250'000'000);
  // The number of consecutive readings that must agree to end a disruption.
  int recovery_readings = 3;
  // The largest rate difference between the realtime and raw clocks that does not count as a step.
  // Linux allows a tick adjustment of 10 % plus a frequency adjustment of 500 ppm.
  double slew_max_ppm = 100'500;
  // The smallest jump that counts as a step. A thread may be preempted between two clock reads.
  Duration step_min = Duration(5'000'000);

  // Experiments can switch these rules off (World::experiments).
  bool hold_floors = true;         // The interval never moves backwards (TT-MONOTONE).
  bool intersect_readings = true;  // TT-INTERSECT. If false, only the newest reading is used.
};

// The host's clocks, read one after the other.
struct ClockMoment {
  MonotonicTime raw;
  Timestamp realtime;
  runtime::Suspensions suspended;
};

// The clock errors that an experiment injects (TT-INJECT).
struct Injection {
  // The minimum half-width of the interval.
  std::optional<Duration> epsilon = std::nullopt;
  // Shifts the interval. This is harmless only while the interval still contains true time.
  Duration offset{0};
};

// Event counts, for the caller's metrics.
struct IntervalClockCounters {
  int64_t disjoint_readings = 0;
  int64_t realtime_steps = 0;
  int64_t suspensions = 0;
  int64_t recoveries = 0;
};

class IntervalClock {
 public:
  IntervalClock(IntervalClockOptions options, BaseClock base, ClockMoment start);

  // Records the current clock values and detects steps and suspensions. Call it before and after
  // each reading. The other methods use the last observed moment as the current time.
  void Observe(ClockMoment now);

  // Applies a reading that finished just before the last observed moment.
  void Accept(const Reading& reading);

  // Records that a poll gave no reading, and re-evaluates the state.
  void Miss(std::string why);

  void Inject(Injection injection);

  // Records that a majority of nodes agrees on a time outside this node's interval. `why` describes
  // the conflict; nullopt clears it.
  void SetOutsideMajority(std::optional<std::string> why);

  // Returns the function in force from `base` on. `base` must be at or after every use of the
  // previous function. Cheap enough for a critical section.
  ClockFunction Publish(BaseTime base);

  ClockState state() const { return history_.back().state; }
  // The last changes, oldest first, at most kHistoryMax; the back is the current state.
  const std::deque<ClockStateChange>& history() const { return history_; }
  // The total number of history entries, including discarded ones.
  int64_t states_entered() const { return states_entered_; }
  const ClockFunction& published() const { return published_; }
  const IntervalClockCounters& counters() const { return counters_; }
  // An upper bound on the suspended time that the current function accounts for.
  Duration suspended_at_most() const { return now_.suspended.at_most; }

  // Returns the raw time at which the clock becomes time-unsafe without further readings, or Min()
  // if it already is.
  MonotonicTime unsafe_after() const;

  static constexpr size_t kHistoryMax = 64;

 private:
  // The base clock at the last observed moment.
  BaseTime Base() const;
  // Sets the drift from the last observed moment on, but not below the configured one.
  void SetDrift(double ppm);
  // Whether this step of the realtime clock is the announced leap second.
  bool IsLeapSecond(Duration stepped, Duration slack) const;
  void Disrupt(std::string why);
  // Counts a reading towards recovery, and ends the recovery once enough readings agree.
  void Recover(const Reading& reading, const Bounds& bounds);
  // Recomputes the state.
  void Evaluate();
  void EnterState(ClockState state, std::string why);
  // Returns the next function to publish, without the floors of TT-MONOTONE.
  ClockFunction Believed() const;
  // Returns half the published width, including the floors but excluding injected errors.
  Duration Epsilon() const;
  // Returns how far the published `earliest` is ahead of the current lower bound; <= 0 if it is
  // not.
  Duration PromiseAhead() const;

  const IntervalClockOptions options_;
  const BaseClock base_;
  Drift drift_;
  // An announced leap second whose step of the realtime clock has not been seen.
  std::optional<Timestamp> leap_at_;

  // The last observed moment. Its bounds on the suspended time are the intersection of all
  // observations since the last suspension.
  ClockMoment now_;
  // A reading that began before this time was interrupted by a suspension.
  MonotonicTime awake_since_ = MonotonicTime::Min();
  // The moment of the last good reading. Invariant: set iff bounds_ is.
  std::optional<MonotonicTime> last_reading_;
  // These bounds contain true time, unless the state is kDisrupted.
  std::optional<Bounds> bounds_;
  Duration epsilon_min_{0};  // Copied from the last reading.
  Injection injection_;

  // Recovery from a disruption. The candidate is the intersection of the readings that agree.
  bool recovering_ = false;
  std::string disrupted_why_;
  std::optional<Bounds> candidate_;
  int candidate_readings_ = 0;
  // Reading::updated of the last reading, and of the last one before the disruption.
  std::optional<Timestamp> updated_;
  std::optional<Timestamp> updated_before_;

  std::optional<std::string> outside_majority_;
  std::string miss_why_;

  ClockFunction published_;
  std::deque<ClockStateChange> history_;
  int64_t states_entered_ = 0;
  IntervalClockCounters counters_;
};

}  // namespace truetime

#endif  // TRUETIME_KERNEL_INTERVAL_CLOCK_H_
