// The leap smear: maps UTC, which jumps at a leap second, to a time that never jumps (TT-LEAP).
//
// The second is spread evenly over a window that ends shortly before the leap. After the leap the
// two times are equal, so a node that starts later needs to know nothing about it.
//
//   UTC, before an inserted second   23:26:30   23:43:10     23:59:50   23:59:60   00:00:00
//   smeared time                     23:26:30   23:43:09.5   23:59:49   23:59:59   00:00:00
#ifndef TRUETIME_KERNEL_LEAP_SMEAR_H_
#define TRUETIME_KERNEL_LEAP_SMEAR_H_

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "truetime/interval.h"

namespace truetime {

class LeapSmear {
 public:
  // How much slower or faster than UTC the smeared time runs inside the window.
  static constexpr int64_t kPpm = 500;

  // A leap second at the end of the day of `utc`. `seconds` is 1 if inserted, -1 if deleted.
  constexpr LeapSmear(Timestamp utc, int seconds)
      : midnight_(((utc - kAmbiguous).nanoseconds() / kDay.count() + 1) * kDay.count()),
        seconds_(seconds) {}

  constexpr Timestamp midnight() const { return midnight_; }

  // Near midnight, a clock does not show whether it has taken the leap yet.
  constexpr bool IsAmbiguous(Timestamp utc) const { return utc >= midnight_ - kAmbiguous; }

  // True from an hour before the window, so that a holdover cannot reach into it unprepared.
  constexpr bool IsNear(Timestamp utc) const { return utc >= Begin() - std::chrono::hours(1); }

  // The smeared interval for an interval of UTC before the leap, rounded outwards.
  constexpr Interval Apply(Interval utc) const {
    return {Apply(utc.earliest) - Duration(1), Apply(utc.latest) + Duration(1)};
  }

 private:
  static constexpr Duration kDay = std::chrono::hours(24);
  // Shorter than an hour: some reference clocks announce a leap second only an hour ahead.
  static constexpr int64_t kWindowSeconds = 1'000'000 / kPpm;
  static constexpr Duration kWindow = std::chrono::seconds(kWindowSeconds);
  static constexpr Duration kAmbiguous = std::chrono::seconds(4);

  constexpr Timestamp Begin() const { return midnight_ - std::chrono::seconds(10) - kWindow; }
  constexpr Timestamp Apply(Timestamp utc) const {
    return utc - seconds_ * (std::clamp(utc - Begin(), Duration(0), kWindow) / kWindowSeconds);
  }

  Timestamp midnight_;
  int seconds_;
};

}  // namespace truetime

#endif  // TRUETIME_KERNEL_LEAP_SMEAR_H_
