// Tests the pauses between retries.
#include "runtime/base/backoff.h"

#include <gtest/gtest.h>

#include <chrono>

#include "runtime/base/random.h"
#include "runtime/base/time.h"

namespace runtime {

namespace {

using std::chrono::milliseconds;

TEST(Backoff, DoublesUpToItsLimitAndStartsAgain) {
  Backoff backoff(milliseconds(2), milliseconds(9));
  for (const int expected : {2, 4, 8, 9, 9}) EXPECT_EQ(backoff.Next(), milliseconds(expected));
  backoff.Reset();
  EXPECT_EQ(backoff.Next(), milliseconds(2));
}

TEST(Backoff, GrowsFromAShortenedPause) {
  Backoff backoff(milliseconds(8), milliseconds(100));
  backoff.ShortenTo(milliseconds(50));
  EXPECT_EQ(backoff.Next(), milliseconds(8));
  backoff.ShortenTo(milliseconds(3));
  for (const int expected : {3, 6, 12}) EXPECT_EQ(backoff.Next(), milliseconds(expected));
}

TEST(Backoff, DoesNotOverflow) {
  Backoff backoff(milliseconds(1), Duration::max());
  for (int i = 0; i < 100; ++i) EXPECT_GT(backoff.Next(), Duration(0));
  EXPECT_EQ(backoff.Next(), Duration::max());
}

TEST(Backoff, JitterDrawsOneNumberFromTheUpperHalf) {
  Random random(7);
  Random twin(7);
  Backoff backoff(milliseconds(2), milliseconds(8));
  for (const int upper : {2, 4, 8, 8}) {
    const Duration pause = milliseconds(upper);
    EXPECT_EQ(backoff.NextWithJitter(random), twin.Uniform(pause / 2, pause));
  }
  EXPECT_EQ(random.Next(), twin.Next());
}

}  // namespace

}  // namespace runtime
