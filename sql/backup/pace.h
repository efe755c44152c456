// Pace: keeps the gentle steps of a node within the processor time that other work leaves over.
//
// Steps earn time at the rate of their share of the cores, and rest when they have spent more. The
// share is three quarters of the cores that were idle lately or that the steps had, and at least 3%
// of the node's. A second's work may be saved up, so a small backup never rests.
//
// Concurrency: one loop. No method suspends.
#ifndef SQL_BACKUP_PACE_H_
#define SQL_BACKUP_PACE_H_

#include <algorithm>
#include <chrono>
#include <optional>

#include "runtime/processor_time.h"
#include "runtime/time.h"

namespace sql::backup {

class Pace {
 public:
  // Counts work that has just ended, and returns the rest that must follow. `time` is the node's
  // use of its processors up to `now`.
  runtime::Duration RestAfter(runtime::Duration work, const runtime::ProcessorTime& time,
                              runtime::MonotonicTime now) {
    if (!reading_) {
      reading_ = time;
      read_at_ = earned_at_ = now;
    }
    saved_ = std::min(kSavedMax, saved_ + share_ * Seconds(now - earned_at_)) - work;
    saved_ = std::max(saved_, -kRestMax * share_);
    earned_at_ = now;
    worked_ += work;
    if (now - read_at_ >= kReadEvery) Measure(time, now);
    return std::chrono::duration_cast<runtime::Duration>(
        std::clamp(-saved_ / share_, Seconds(0), kRestMax));
  }

 private:
  using Seconds = std::chrono::duration<double>;
  static constexpr Seconds kSavedMax{1};
  static constexpr Seconds kRestMax{8};
  // The system counts idle time in hundredths of a second.
  static constexpr Seconds kReadEvery{0.25};
  static constexpr double kShareOfSpare = 0.75;
  static constexpr double kShareMin = 0.03;

  void Measure(const runtime::ProcessorTime& time, runtime::MonotonicTime now) {
    const Seconds passed = now - read_at_;
    double spare = time.cores - (time.used - reading_->used) / passed;
    if (time.idle && reading_->idle) {
      spare = std::min(spare, (*time.idle - *reading_->idle) / passed);
    }
    const double available = std::min(std::max(spare, 0.0) + worked_ / passed, time.cores);
    share_ = std::max(kShareOfSpare * available, kShareMin * time.cores);
    // Steps mostly wait, so while half of the cores are idle they need no rest.
    if (spare >= time.cores / 2) saved_ = kSavedMax;
    reading_ = time;
    read_at_ = now;
    worked_ = {};
  }

  std::optional<runtime::ProcessorTime> reading_;
  runtime::MonotonicTime read_at_;
  runtime::MonotonicTime earned_at_;
  Seconds worked_{};  // The steps have worked this long since `reading_` was taken.
  Seconds saved_ = kSavedMax;
  double share_ = 1;  // The steps may use this many cores.
};

}  // namespace sql::backup

#endif  // SQL_BACKUP_PACE_H_
