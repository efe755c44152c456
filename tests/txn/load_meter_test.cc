// Tests LoadMeter's request rates and split keys.
#include "txn/kernel/load_meter.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_format.h"
#include "runtime/base/random.h"

namespace txn {
namespace {

using runtime::MonotonicTime;
using namespace std::chrono_literals;

std::string Number(int64_t number) { return absl::StrFormat("%06d", number); }

// Simulates one minute of requests at the given rate, with keys from `draw`.
template <typename Draw>
void Serve(LoadMeter* meter, int per_second, Draw draw) {
  MonotonicTime now = MonotonicTime() + 1s;
  meter->Look(now);
  for (int second = 0; second < 60; ++second) {
    for (int i = 0; i < per_second; ++i) {
      meter->Count(draw());
      if (i % 4 == 0) meter->CountWrite(10);
    }
    now = now + 1s;
    meter->Look(now);
  }
}

TEST(LoadMeterTest, MeasuresTheRequestRate) {
  LoadMeter meter;
  Serve(&meter, 1000, [] { return std::string("k"); });
  EXPECT_NEAR(meter.requests(), 1000, 20);
  EXPECT_NEAR(meter.writes(), 250, 5);
}

TEST(LoadMeterTest, HalfOfTheRequestsAreBelowTheSplitKey) {
  LoadMeter meter;
  runtime::Random random(1);
  // Nine requests in ten go to the last tenth of the keys.
  Serve(&meter, 5000, [&random] {
    return Number(random.Chance(0.9) ? random.Uniform(9000, 9999) : random.Uniform(0, 8999));
  });
  const LoadMeter::Halves halves = meter.FindHalves();
  // The true median is 9444. The tolerance is wide because the sample is small.
  EXPECT_EQ(halves.eighths.size(), 7u);
  EXPECT_LT(halves.eighths.front(), halves.eighths.back());
  EXPECT_GT(halves.at, Number(9250));
  EXPECT_LT(halves.at, Number(9650));
}

TEST(LoadMeterTest, ASingleHotKeyIsReportedAsUnsplittable) {
  LoadMeter meter;
  runtime::Random random(1);
  Serve(&meter, 5000, [&random] { return Number(random.Chance(0.95) ? 5 : random.Uniform(0, 9)); });
  const LoadMeter::Halves halves = meter.FindHalves();
  EXPECT_TRUE(halves.at.empty());
  EXPECT_EQ(halves.hottest, Number(5));
  EXPECT_THAT(halves.why_not, testing::HasSubstr("of its requests are for one key"));
}

TEST(LoadMeterTest, PeriodicRequestsDoNotBiasTheSample) {
  LoadMeter meter;
  int64_t next = 0;
  Serve(&meter, 4096, [&next] { return Number(next++ % 8); });
  EXPECT_EQ(meter.FindHalves().at, Number(4));
}

TEST(LoadMeterTest, SequentialWritesGiveNoSplitKey) {
  LoadMeter meter;
  int64_t next = 0;
  Serve(&meter, 5000, [&next] { return Number(next++); });
  const LoadMeter::Halves halves = meter.FindHalves();
  EXPECT_EQ(halves.at, "");
  EXPECT_THAT(halves.why_not, testing::HasSubstr("move along the keys"));
}

TEST(LoadMeterTest, ANewMeterIsAccurateButNotSettled) {
  LoadMeter meter;
  Serve(&meter, 100, [] { return Number(1); });
  EXPECT_TRUE(meter.settled());
  meter.Restart();
  EXPECT_EQ(meter.requests(), 0);
  const MonotonicTime now = MonotonicTime() + 100s;
  meter.Look(now);
  for (int i = 0; i < 2000; ++i) meter.Count(Number(i));
  meter.Look(now + 2s);
  EXPECT_NEAR(meter.requests(), 1000, 1);
  EXPECT_FALSE(meter.settled());
  meter.Look(now + 12s);
  EXPECT_TRUE(meter.settled());
}

TEST(LoadMeterTest, OldRequestsAreForgotten) {
  LoadMeter meter;
  Serve(&meter, 100, [] { return Number(1); });
  int64_t next = 0;
  Serve(&meter, 100, [&next] { return Number(100 + next++ % 100); });
  EXPECT_GT(meter.FindHalves().at, Number(120));
}

}  // namespace
}  // namespace txn
