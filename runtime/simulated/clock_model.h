// ClockModel: the clocks of one simulated machine, derived from true time.
//
//   raw       an oscillator with a random start. Its drift is within +-drift_ppm_max and is redrawn
//             every wander_every. It stops while the machine is suspended.
//   realtime  raw with the corrections of adjtimex(): a frequency offset, a finite slew, and steps.
//
// All rates and bounds hold exactly, in integer arithmetic: a test may rely on the drift bound to
// the nanosecond (plus one for rounding).
#ifndef RUNTIME_SIMULATED_CLOCK_MODEL_H_
#define RUNTIME_SIMULATED_CLOCK_MODEL_H_

#include <cstdint>
#include <functional>
#include <utility>

#include "runtime/base/random.h"
#include "runtime/simulated/recorder.h"
#include "runtime/world/clocks.h"

namespace simulated {

struct ClockOptions {
  // The oscillator's worst drift.
  double drift_ppm_max = 200;
  // How often the drift rate changes. Zero means never.
  Duration wander_every = 20s;
  // The maximum initial error of the realtime clock.
  Duration realtime_error_max = 20ms;
};

class ClockModel final : public runtime::Clocks {
 public:
  ClockModel(Recorder* recorder, NodeId node, ClockOptions options, uint64_t seed);

  // runtime:     Clocks: the node's current clock readings.
  MonotonicTime Raw() override;
  Timestamp Realtime() override;
  runtime::Suspensions Suspended() override;

  // Injects an oscillator fault: fixes the drift at this rate from now on.
  void SetDrift(double ppm);
  double drift_ppm() const { return static_cast<double>(drift_ppb_) * 1e-3; }

  // Faults and corrections of the realtime clock.
  // Makes it run `ppb` faster than the raw clock, like the frequency offset of adjtimex().
  void SetFrequency(int64_t ppb);
  // Moves the realtime clock gradually by `amount`, at up to `rate_ppb`. Replaces any current slew.
  void Slew(Duration amount, int64_t rate_ppb);
  // Moves the realtime clock by `amount` immediately.
  void Step(Duration amount);

  // The raw clock stops during a suspension. After Wake(), realtime includes the suspended time.
  void Suspend();
  void Wake();
  bool suspended() const { return suspended_; }
  // The total length of all completed suspensions, and the end of the last one.
  Duration suspended_for() const { return suspended_for_; }
  MonotonicTime awake_since() const { return awake_since_; }

  // The interface for the time daemon, which applies its past actions lazily. `catch_up` is called
  // before each reading or fault. `moment` must never decrease between calls.
  void SetDiscipline(std::function<void()> catch_up) { catch_up_ = std::move(catch_up); }
  int64_t RawAt(MonotonicTime moment);
  int64_t RealtimeAt(MonotonicTime moment);
  void SlewAt(MonotonicTime moment, Duration amount, int64_t rate_ppb);
  void SetFrequencyAt(MonotonicTime moment, int64_t ppb);
  void StepAt(MonotonicTime moment, Duration amount);
  int64_t drift_ppb() const { return drift_ppb_; }

 private:
  // Starts a new stretch of constant drift at `moment`.
  void AnchorOscillator(MonotonicTime moment, int64_t drift_ppb);
  int64_t RawWithoutWander(MonotonicTime moment) const;
  __int128 TurnedAt(MonotonicTime moment) const;
  // Makes `moment` the base from which later realtime values are extrapolated.
  void AnchorRealtime(MonotonicTime moment);
  int64_t SlewedSince(int64_t raw_elapsed) const;
  void CatchUp();
  void Record(uint64_t what, int64_t value);

  Recorder& recorder_;
  const NodeId node_;
  runtime::Random random_;
  const int64_t drift_ppb_max_;
  Duration wander_every_;
  std::function<void()> catch_up_;

  // raw = turned_ + elapsed * (1 + drift), where elapsed is the true time since anchor_. turned_ is
  // in billionths of a nanosecond, so that rate changes cause no rounding errors.
  MonotonicTime anchor_;
  __int128 turned_ = 0;
  int64_t drift_ppb_ = 0;
  MonotonicTime next_wander_;
  bool suspended_ = false;
  MonotonicTime suspended_since_;
  MonotonicTime awake_since_;
  Duration suspended_for_{};

  // realtime = realtime_ + elapsed * (1 + frequency) + slew, where elapsed is the raw time since
  // realtime_raw_.
  int64_t realtime_raw_ = 0;
  int64_t realtime_ = 0;
  int64_t frequency_ppb_ = 0;
  int64_t slew_left_ = 0;
  int64_t slew_ppb_ = 0;
};

}  // namespace simulated

#endif  // RUNTIME_SIMULATED_CLOCK_MODEL_H_
