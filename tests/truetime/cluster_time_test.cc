// Tests the kernels of the cluster's own time: replies, service clocks, the choice of masters.
#include <gtest/gtest.h>

#include "truetime/kernel/expiry.h"
#include "truetime/kernel/service_clock.h"

namespace truetime {
namespace {

using runtime::NodeId;
using namespace std::chrono_literals;

MasterSet SetOf(std::initializer_list<uint32_t> numbers) {
  MasterSet set;
  for (const uint32_t number : numbers) set.emplace(number);
  return set;
}

// Nothing drifts here, and the times count from 0.
class TimeMasters : public testing::Test {
 protected:
  void Hear(uint32_t node, std::optional<Duration> shows, Duration ceiling = 0s, Duration utc = 0s,
            Duration took = 0s) {
    MasterReply reply{.ceiling = Timestamp() + ceiling, .utc = Timestamp() + utc};
    if (shows) reply.clock = Timestamp() + *shows;
    replies.Hear(NodeId(node), reply, now - took, now);
  }
  ServiceClock::Did Tick() { return clock.Tick(masters, replies, std::nullopt, now); }
  std::optional<MasterReading> Read() const { return replies.Read(masters, std::nullopt, now); }
  static Interval Between(Duration a, Duration b) { return {Timestamp() + a, Timestamp() + b}; }

  const ClusterTimeRules rules{.drift = Drift::None()};
  BaseTime now{0};
  Masters masters{1, SetOf({1, 2, 3}), SetOf({1, 2, 3})};
  MasterReplies replies{rules};
  ServiceClock clock{NodeId(1), rules, now};
};

TEST_F(TimeMasters, AMajorityBoundsTheMedianUntilItsRepliesAreOld) {
  Hear(1, 10s, 40s);
  EXPECT_FALSE(Read());
  Hear(2, 20s, 50s, 0s, 2ms);
  EXPECT_EQ(Read()->interval, Between(10s, 20002ms));
  EXPECT_EQ(Read()->ceiling, Timestamp() + 40s);
  Hear(3, 900s, 60s);
  EXPECT_EQ(Read()->interval, Between(20s, 20002ms));
  EXPECT_EQ(Read()->ceiling, Timestamp() + 50s);
  now = now + rules.reply_life + 1ns;
  EXPECT_FALSE(Read());
}

TEST_F(TimeMasters, AChangeCoversBothTimes) {
  Hear(1, 10s);
  Hear(2, 11s);
  masters = masters.Begin({});
  EXPECT_FALSE(Read());
  EXPECT_EQ(replies.Read(masters, Between(12s, 13s), now)->interval, Between(10s, 13s));
}

TEST_F(TimeMasters, AClockStartsAtLatestAfterItsSilence) {
  now = now + rules.silence - 1ns;
  Hear(2, 10s);
  Hear(3, 11s);
  EXPECT_EQ(Tick(), ServiceClock::Did::kNothing);
  now = now + 1ns;
  EXPECT_EQ(Tick(), ServiceClock::Did::kStarted);
  EXPECT_EQ(clock.At(now), Read()->interval.latest);
}

TEST_F(TimeMasters, AColdStartNeedsAMajorityAndWaitsOnlyForANearCeiling) {
  now = now + rules.silence;
  Hear(1, std::nullopt, 0s, 100s);
  EXPECT_EQ(Tick(), ServiceClock::Did::kNothing);
  Hear(2, std::nullopt, 102s, 100s);
  EXPECT_EQ(Tick(), ServiceClock::Did::kNothing);
  Hear(2, std::nullopt, 3600s, 100s);
  EXPECT_EQ(Tick(), ServiceClock::Did::kStartedCold);
  EXPECT_EQ(clock.At(now), Timestamp() + 3600s);
}

TEST_F(TimeMasters, AColdStartDuringAChangeLastsAlthoughTheSetsDisagreeOnUtc) {
  masters.from = SetOf({1});
  now = now + rules.silence;
  Hear(1, std::nullopt, 0s, 200s);
  Hear(2, std::nullopt, 0s, 100s);
  Hear(3, std::nullopt, 0s, 100s);
  ASSERT_EQ(Tick(), ServiceClock::Did::kStartedCold);
  EXPECT_EQ(Tick(), ServiceClock::Did::kNothing);
  EXPECT_EQ(clock.At(now), Timestamp() + 200s);
}

TEST_F(TimeMasters, AClockSlewsTowardsTheMedianSystemClockOrChronyd) {
  now = now + rules.silence;
  Hear(2, 100s, 0s, 102s);
  Hear(3, 100s, 0s, 105s);
  Tick();
  Hear(1, 100s, 0s, 90s);
  Tick();
  EXPECT_EQ(clock.At(now + 1s), Timestamp() + 101s + 250us);
  replies.Hear(NodeId(1), {.clock = clock.At(now), .utc = Timestamp() + 90s, .has_chrony = true},
               now, now);
  Tick();
  EXPECT_EQ(clock.At(now + 1s), Timestamp() + 101s - 250us);
}

TEST_F(TimeMasters, AClockReachesMastersWhoseOscillatorsErrTheOtherWay) {
  masters = {1, SetOf({2}), SetOf({2})};
  now = now + rules.silence;
  Hear(2, 100s);
  ASSERT_EQ(Tick(), ServiceClock::Did::kStarted);
  Duration theirs = 100s - 9ms;
  for (int second = 0; second < 100; ++second) {
    Hear(2, theirs);
    ASSERT_EQ(Tick(), ServiceClock::Did::kNothing);
    now = now + 1s;
    theirs += 1s - 400us - 250us;  // The oscillators differ by 400 ppm, and UTC is behind both.
  }
  EXPECT_LT(*clock.At(now), Timestamp() + theirs + 1ms);
}

TEST(ChooseMasters, TakesAnOddNumberFromAllZonesAndReplacesALostOne) {
  std::vector<MasterCandidate> nodes = {{NodeId(1), "", "a"}, {NodeId(2), "", "a", true}};
  EXPECT_EQ(ChooseMasters(nodes), SetOf({2}));
  nodes.push_back({NodeId(3), "", "b"});
  nodes.push_back({NodeId(4), "", "c"});
  EXPECT_EQ(ChooseMasters(nodes), SetOf({2, 3, 4}));
  nodes[3].is_lost = true;
  EXPECT_EQ(ChooseMasters(nodes), SetOf({1, 2, 3}));
  for (uint32_t number = 5; number <= 9; ++number) nodes.push_back({NodeId(number), "", "b"});
  EXPECT_EQ(ChooseMasters(nodes).size(), 5U);
}

TEST(ChooseMasters, TakesThreeIfFiveWouldGiveOneZoneOrRegionAMajority) {
  // Each letter is the place of one node.
  const auto choose = [](const std::string& regions, const std::string& zones) {
    std::vector<MasterCandidate> nodes;
    nodes.reserve(zones.size());
    for (uint32_t i = 0; i < zones.size(); ++i) {
      nodes.push_back({NodeId(i + 1), regions.substr(i, 1), zones.substr(i, 1)});
    }
    return ChooseMasters(nodes);
  };
  EXPECT_EQ(choose("rrrrr", "abcaa"), SetOf({1, 2, 3}));
  EXPECT_EQ(choose("rrrst", "abcde"), SetOf({1, 4, 5}));
  EXPECT_EQ(choose("rrrrrr", "abcaab"), SetOf({1, 2, 3, 4, 6}));
  EXPECT_EQ(choose("rrrrr", "aaaaa").size(), 5U);
  EXPECT_EQ(choose("rrrrr", "aaabb").size(), 5U);
}

TEST(TtExpiry, EarliestStopsWhenTheReadingExpires) {
  const IntervalClockOptions options{.holdover_after = 2s, .holdover_max = 0s};
  const Bound bound = {BaseTime(0), Timestamp()};
  const ClockFunction function{.known = true, .bounds = {bound, bound}, .drift = Drift::None()};
  const BaseTime later = BaseTime(0) + 60s;
  EXPECT_EQ(InForce(function, later, options).At(later),
            (Interval{Timestamp() + 2s, Timestamp() + 60s}));
  EXPECT_EQ(InForce(function, later, {}).At(later).earliest, Timestamp() + 60s);
}

}  // namespace
}  // namespace truetime
