#include "paxos/copy_pace.h"

#include <gtest/gtest.h>

namespace paxos {
namespace {

using runtime::MonotonicTime;
using namespace std::chrono_literals;

constexpr size_t kMegabyte = 1'000'000;

TEST(CopyPaceTest, AllCopiesShareTheRateLimit) {
  CopyPace pace(10 * kMegabyte);
  MonotonicTime now(1'000'000'000);
  const MonotonicTime begin = now;
  for (int i = 0; i < 50; ++i) now = std::max(now, pace.Took(kMegabyte, now));
  // The first 250 ms of allowance are available immediately.
  EXPECT_EQ(now - begin, 5000ms - 250ms);
}

TEST(CopyPaceTest, CreditForIdleTimeIsBounded) {
  CopyPace pace(10 * kMegabyte);
  const MonotonicTime begin(1'000'000'000);
  EXPECT_EQ(pace.Took(5 * kMegabyte, begin), begin + 250ms);
  const MonotonicTime later = begin + 10'000ms;
  EXPECT_EQ(pace.Took(5 * kMegabyte, later), later + 250ms);
}

TEST(CopyPaceTest, ZeroIsNoLimit) {
  CopyPace pace(0);
  EXPECT_EQ(pace.Took(1000 * kMegabyte, MonotonicTime(7)), MonotonicTime(7));
}

}  // namespace
}  // namespace paxos
