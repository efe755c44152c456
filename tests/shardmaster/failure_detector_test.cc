// Tests that suspicion grows without heartbeats, and faster for a node that used to be punctual.
#include "shardmaster/kernel/failure_detector.h"

#include <gtest/gtest.h>

namespace shardmaster {
namespace {

using runtime::Duration;
using runtime::MonotonicTime;
using namespace std::chrono_literals;

// Feeds in heartbeats at two alternating intervals. Returns the time of the last one.
MonotonicTime Beat(FailureDetector* detector, Duration one, Duration other) {
  MonotonicTime now = MonotonicTime() + 1s;
  for (int i = 0; i < 100; ++i) {
    now = now + (i % 2 == 0 ? one : other);
    detector->Heard(now);
  }
  return now;
}

TEST(FailureDetectorTest, SuspicionGrowsWithSilence) {
  FailureDetector detector(1s, MonotonicTime() + 1s);
  const MonotonicTime last = Beat(&detector, 1s, 1s);
  EXPECT_LT(detector.Phi(last), 0.1);
  EXPECT_LT(detector.Phi(last + 1s), 1);
  EXPECT_GT(detector.Phi(last + 4s), 8);
  EXPECT_EQ(detector.Phi(last + 1h), FailureDetector::kPhiMax);
}

TEST(FailureDetectorTest, ASlowNodeIsNotDeclaredDead) {
  FailureDetector regular(1s, MonotonicTime() + 1s);
  FailureDetector slow(1s, MonotonicTime() + 1s);
  const Duration silence = 4s;
  const double sure = regular.Phi(Beat(&regular, 1s, 1s) + silence);
  const double unsure = slow.Phi(Beat(&slow, 1s, 5s) + silence);
  EXPECT_GT(sure, 8);
  EXPECT_LT(unsure, 1);
}

TEST(FailureDetectorTest, OneReplyClearsTheSuspicion) {
  FailureDetector detector(1s, MonotonicTime() + 1s);
  const MonotonicTime last = Beat(&detector, 1s, 1s) + 1min;
  detector.Heard(last);
  EXPECT_LT(detector.Phi(last + 1s), 1);
}

}  // namespace
}  // namespace shardmaster
