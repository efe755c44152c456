// RoundTrip: estimates the distance to a peer from the times of its answers.
//
// A pause or a queue only ever lengthens an answer. So the estimate is the shortest time in the
// last two periods that had an answer.
#ifndef RUNTIME_BASE_ROUND_TRIP_H_
#define RUNTIME_BASE_ROUND_TRIP_H_

#include <algorithm>
#include <chrono>

#include "runtime/base/time.h"

namespace runtime {

class RoundTrip {
 public:
  // No link on earth is longer. A slower answer was delayed by something else.
  static constexpr Duration kMax = std::chrono::seconds(2);

  explicit RoundTrip(Duration period) : period_(period) {}

  void Add(Duration taken, MonotonicTime now) {
    if (taken > kMax) return;
    if (now - since_ >= period_) {
      value_ = present_;
      present_ = kMax;
      since_ = now;
    }
    present_ = std::min(present_, taken);
    value_ = std::min(value_, taken);
  }
  // 0 before the first answer.
  Duration value() const { return since_ == MonotonicTime::Min() ? Duration(0) : value_; }

 private:
  Duration period_;
  MonotonicTime since_ = MonotonicTime::Min();  // The start of the present period.
  Duration present_ = kMax;
  Duration value_ = kMax;
};

}  // namespace runtime

#endif  // RUNTIME_BASE_ROUND_TRIP_H_
