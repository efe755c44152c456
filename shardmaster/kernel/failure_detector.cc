#include "shardmaster/kernel/failure_detector.h"

#include <algorithm>
#include <chrono>
#include <cmath>

namespace shardmaster {

using runtime::Duration;
using runtime::MonotonicTime;

namespace {

// The weight of a new interval in the moving averages.
constexpr double kWeight = 0.05;

double InSeconds(Duration length) { return std::chrono::duration<double>(length).count(); }

}  // namespace

FailureDetector::FailureDetector(Duration expected, MonotonicTime now)
    : heard_at_(now),
      // A minimum deviation keeps one late heartbeat from making a punctual node suspect.
      spread_min_(InSeconds(expected) / 4),
      mean_(InSeconds(expected)),
      // Start with a wide variance, because there are no samples yet.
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
