// Tests LoadMeter's request rates and samples.
#include "txn/kernel/load_meter.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "absl/strings/str_format.h"

namespace txn {
namespace {

using runtime::MonotonicTime;
using namespace std::chrono_literals;

std::string Number(int64_t number) { return absl::StrFormat("%06d", number); }

class LoadMeterTest : public testing::Test {
 protected:
  // Makes `request` at this rate, and returns the samples of the last second.
  template <typename Request>
  std::vector<LoadSample> Serve(int seconds, int per_second, Request request) {
    meter_.Look(now_);
    for (int second = 0; second < seconds; ++second) {
      meter_.AskForSamples(now_);
      for (int i = 0; i < per_second; ++i) {
        request();
        if (i % 4 == 0) meter_.CountWrite(10);
      }
      meter_.Look(now_ = now_ + 1s);
    }
    return meter_.AskForSamples(now_);
  }
  void Read(int64_t number) { meter_.Count({PointRange(Number(number))}); }

  LoadMeter meter_;
  MonotonicTime now_ = MonotonicTime() + 1s;
};

TEST_F(LoadMeterTest, MeasuresTheRequestRate) {
  Serve(60, 1000, [this] { Read(1); });
  EXPECT_NEAR(meter_.requests(), 1000, 20);
  EXPECT_NEAR(meter_.writes(), 250, 5);
}

TEST_F(LoadMeterTest, ASampleHasAllKeysOfItsTransaction) {
  // Each transaction makes its second request fifty transactions after its first.
  uint64_t next = 50;
  const auto id = [](uint64_t number) { return TransactionId{{}, NodeId(3), number}; };
  std::vector<LoadSample> samples = Serve(10, 2000, [&] {
    meter_.Count(id(next), {Lock{PointRange("a")}, Lock{{"r", "t"}}});
    meter_.Count(id(next++ - 50), {Lock{PointRange("a"), LockMode::kExclusive},
                                   Lock{PointRange("k"), LockMode::kExclusive}});
  });
  ASSERT_THAT(samples.size(), testing::AllOf(testing::Gt(400), testing::Le(512)));
  samples.resize(samples.size() - 50);
  EXPECT_THAT(samples, testing::Each(LoadSample{
                           NodeId(3), {{"a", "", true}, {"r", "t", false}, {"k", "", true}}}));
}

TEST_F(LoadMeterTest, PeriodicRequestsDoNotBiasTheSample) {
  int64_t next = 0;
  std::map<Key, int> counts;
  for (const LoadSample& sample : Serve(10, 8192, [&] { Read(next++ % 8); }))
    ++counts[sample.touches.at(0).key];
  EXPECT_THAT(counts, testing::SizeIs(8));
  EXPECT_THAT(counts, testing::Each(testing::Pair(testing::_, testing::Gt(30))));
}

TEST_F(LoadMeterTest, ANewMeterIsAccurateButNotSettled) {
  Serve(60, 100, [this] { Read(1); });
  EXPECT_TRUE(meter_.settled());
  meter_.Restart();
  EXPECT_EQ(meter_.requests(), 0);
  meter_.Look(now_);
  for (int i = 0; i < 2000; ++i) Read(i);
  meter_.Look(now_ + 2s);
  EXPECT_NEAR(meter_.requests(), 1000, 1);
  EXPECT_FALSE(meter_.settled());
  meter_.Look(now_ + 12s);
  EXPECT_TRUE(meter_.settled());
}

TEST_F(LoadMeterTest, OldRequestsAreForgotten) {
  int64_t next = 0;
  const std::vector<LoadSample> samples = Serve(20, 100, [&] { Read(next++); });
  EXPECT_GT(samples.front().touches.at(0).key, Number(1400));
  EXPECT_EQ(samples.back().touches.at(0).key, Number(1999));
}

TEST_F(LoadMeterTest, NothingIsSampledUnlessSomebodyAsks) {
  Read(1);
  EXPECT_THAT(meter_.AskForSamples(now_), testing::IsEmpty());
  Read(1);
  EXPECT_THAT(meter_.AskForSamples(now_), testing::SizeIs(1));
  meter_.Look(now_ + 31s);
  Read(1);
  EXPECT_THAT(meter_.AskForSamples(now_ + 31s), testing::IsEmpty());
}

}  // namespace
}  // namespace txn
