// SimulatedTimeDaemon: the NTP daemon of one simulated machine, as chronyd would look from outside.
//
// It polls its sources, estimates true time and the oscillator's frequency, and slews the realtime
// clock towards the estimate. Its readings correspond to chronyd's "tracking" report.
//
// Guarantee:   unless a lie is injected, every reading has |realtime + correction - true time| <=
//              root_dispersion + root_delay / 2, under any other fault. One poll in eight errs by
//              the whole bound, to expose code that assumes a tighter one.
// Events:      it schedules none. Due polls run lazily, in order, at the next access.
#ifndef RUNTIME_SIMULATED_TIME_DAEMON_H_
#define RUNTIME_SIMULATED_TIME_DAEMON_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "runtime/base/random.h"
#include "runtime/simulated/clock_model.h"
#include "runtime/simulated/recorder.h"

namespace simulated {

enum class LeapStatus { kNormal, kInsertSecond, kDeleteSecond, kNotSynchronised };

// The daemon's report on the realtime clock at one moment.
struct ReferenceReading {
  Timestamp realtime;     // The realtime clock at the time of the report.
  Duration correction{};  // realtime + correction is its estimate of the true time.
  Duration root_dispersion{};
  Duration root_delay{};
  LeapStatus leap = LeapStatus::kNotSynchronised;
  Duration age{};  // The time since the last successful poll.
};

struct TimeDaemonOptions {
  Duration poll_every = 4s;
  Duration root_delay = 400us;
  Duration root_dispersion = 100us;  // The value just after a poll.
  // How fast the reported dispersion grows between polls, at least.
  int64_t dispersion_ppb = 1'000;
  // The fastest slew (chrony's maxslewrate).
  int64_t slew_ppb = 1'000'000;
  // A poll corrects a larger error by a step instead of a slew. Zero disables steps.
  Duration step_threshold = 1s;
};

class SimulatedTimeDaemon {
 public:
  SimulatedTimeDaemon(Recorder* recorder, NodeId node, ClockModel* clock, TimeDaemonOptions options,
                      uint64_t seed);
  SimulatedTimeDaemon(const SimulatedTimeDaemon&) = delete;
  SimulatedTimeDaemon& operator=(const SimulatedTimeDaemon&) = delete;

  // Returns the current report, or UNAVAILABLE after SetSilent(true).
  absl::StatusOr<ReferenceReading> Read();

  // Fault injection. Each fault lasts until it is reverted.
  // Makes all polls fail. After eight failures the daemon reports kNotSynchronised.
  void LoseSources();
  void RegainSources();
  // Simulates a daemon that is down: it neither polls nor replies.
  void SetSilent(bool silent);
  // Adds `offset` to the daemon's estimate without widening the reported bound; zero ends the lie.
  // The realtime clock follows the estimate from the next poll on.
  void Lie(Duration offset);
  // Simulates a source that jumps by `offset`: a lie, plus an immediate step of the realtime clock.
  void StepSource(Duration offset);
  // Steps the realtime clock, as another process might. The daemon's readings stay correct.
  void StepRealtime(Duration offset);
  // Sets the delay and dispersion that the daemon reports from the next poll on.
  void SetBound(Duration root_delay, Duration root_dispersion);

  bool has_sources() const { return has_sources_; }
  bool silent() const { return silent_; }
  Duration lie() const { return lie_; }

 private:
  void CatchUp();
  void Poll(MonotonicTime moment);
  // The estimate of true time at `moment`, in nanoseconds.
  int64_t EstimateAt(MonotonicTime moment);
  void Record(uint64_t what, int64_t value);

  Recorder& recorder_;
  const NodeId node_;
  ClockModel& clock_;
  TimeDaemonOptions options_;
  runtime::Random random_;

  MonotonicTime next_poll_;
  bool has_sources_ = true;
  bool silent_ = false;
  Duration lie_{};

  // The estimate at the last successful poll, and the values needed to extrapolate it.
  MonotonicTime polled_at_;
  int64_t estimate_ = 0;
  int64_t estimate_raw_ = 0;
  int64_t estimate_frequency_ppb_ = 0;
  Duration estimate_suspended_for_{};
};

}  // namespace simulated

#endif  // RUNTIME_SIMULATED_TIME_DAEMON_H_
