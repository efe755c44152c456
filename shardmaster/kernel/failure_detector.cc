#include "shardmaster/kernel/failure_detector.h"

#include <algorithm>
#include <chrono>
#include <cmath>

namespace shardmaster {

using runtime::Duration;
using runtime::MonotonicTime;

namespace {

// What one new interval counts.
constexpr double kWeight = 0.05;

double InSeconds(Duration length) { return std::chrono::duration<double>(length).count(); }

}  // namespace

FailureDetector::FailureDetector(Duration expected, MonotonicTime now)
    : heard_at_(now),
      // Who answers like a clock is not suspected for one beat that is late.
      spread_min_(InSeconds(expected) / 4),
      mean_(InSeconds(expected)),
      // Nothing is known of it yet.
      variance_(mean_ * mean_) {}

void FailureDetector::Heard(MonotonicTime now) {
  const double interval = InSeconds(now - heard_at_);
  const double off = interval - mean_;
  mean_ += kWeight * off;
  variance_ = (1 - kWeight) * (variance_ + kWeight * off * off);
  heard_at_ = now;
}

double FailureDetector::Phi(MonotonicTime now) const {
  const double spread = std::max(std::sqrt(variance_), spread_min_);
  const double y = (InSeconds(now - heard_at_) - mean_) / spread;
  // The chance of a longer interval is 1 / (1 + e^x).
  const double x = y * (1.5976 + 0.070566 * y * y);
  const double phi = x > 500 ? x / std::log(10.0) : std::log10(1 + std::exp(x));
  return std::clamp(phi, 0.0, kPhiMax);
}

}  // namespace shardmaster
