#include "truetime/chrony_source.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "runtime/tasks/task_scope.h"
#include "runtime/tasks/when.h"
#include "tests/truetime/chrony_packets.h"
#include "tests/truetime/fake_world.h"
#include "truetime/kernel/interval_clock.h"

namespace truetime {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using namespace std::chrono_literals;

constexpr Timestamp kRealtime{1'795'171'680'000'000'000};

// A chronyd that is synchronised within 1 ms of dispersion and 4 ms of delay.
ChronyTracking GoodTracking() {
  ChronyTracking tracking;
  tracking.reference_address = "192.0.2.7";
  tracking.stratum = 3;
  tracking.reference_time = kRealtime - 20s;
  tracking.correction = {0.010, 1e-9};
  tracking.root_dispersion = {0.001, 1e-9};
  tracking.root_delay = {0.004, 2e-9};
  return tracking;
}

ChronyExchange QuickExchange() {
  return {MonotonicTime(1000), kRealtime, kRealtime + 200us, MonotonicTime(1000) + 200us};
}

TEST(TtBound, AReadingLiesAroundTheSteeredClockPlusItsCorrection) {
  const auto reading = ReadingFromTracking(GoodTracking(), QuickExchange());
  ASSERT_TRUE(reading.ok()) << reading.status();
  // The bound is 1 ms of dispersion, half the 4 ms delay, and 4 ns of rounding (3 are chronyd's).
  EXPECT_EQ(reading->interval.earliest, kRealtime + 10ms - 3ms - 4ns);
  EXPECT_EQ(reading->interval.latest, kRealtime + 200us + 10ms + 3ms + 4ns);
  EXPECT_EQ(reading->before, BaseTime(1000));
  EXPECT_EQ(reading->after, BaseTime(201'000));
  // The interval lies within the bound that chrony's manual gives.
  const Interval manual = {kRealtime - 13ms - 4ns, kRealtime + 200us + 13ms + 4ns};
  EXPECT_EQ(Intersect(manual, reading->interval), reading->interval);
  EXPECT_EQ(reading->detail.reference, "192.0.2.7");
  EXPECT_EQ(reading->detail.stratum, 3);
  EXPECT_EQ(reading->detail.correction, 10ms);
  EXPECT_EQ(reading->detail.root_dispersion, 1ms);
  EXPECT_EQ(reading->detail.root_delay, 4ms);
  EXPECT_EQ(reading->detail.reference_age, 20s + 200us + 10ms);
  EXPECT_EQ(reading->detail.leap_status, "normal");
  EXPECT_EQ(reading->updated, kRealtime - 20s);
}

TEST(TtStates, AChronydThatDoesNotKnowTheTimeGivesNoReading) {
  ChronyTracking tracking = GoodTracking();
  tracking.leap_status = 3;
  EXPECT_THAT(ReadingFromTracking(tracking, QuickExchange()).status().ToString(),
              HasSubstr("chronyd is not synchronised"));
  tracking = GoodTracking();
  tracking.stratum = 0;
  EXPECT_FALSE(ReadingFromTracking(tracking, QuickExchange()).ok());
  tracking = GoodTracking();
  tracking.reference_address.clear();
  tracking.reference_id = ChronyTracking::kLocalReference;
  EXPECT_THAT(ReadingFromTracking(tracking, QuickExchange()).status().ToString(),
              HasSubstr("its own clock"));
}

TEST(TtBound, ImplausibleNumbersGiveNoReading) {
  for (const double seconds : {-1.0, 1e18, -1e18}) {
    ChronyTracking tracking = GoodTracking();
    tracking.root_dispersion = {seconds, 1e-9};
    EXPECT_FALSE(ReadingFromTracking(tracking, QuickExchange()).ok()) << seconds;
  }
  for (const double seconds : {1e18, -1e18}) {
    ChronyTracking tracking = GoodTracking();
    tracking.correction = {seconds, 1};
    EXPECT_FALSE(ReadingFromTracking(tracking, QuickExchange()).ok()) << seconds;
    tracking = GoodTracking();
    tracking.root_delay = {seconds, 1};
    EXPECT_FALSE(ReadingFromTracking(tracking, QuickExchange()).ok()) << seconds;
  }
}

TEST(TtBound, AClockStepDuringTheRequestGivesNoReading) {
  ChronyExchange exchange = QuickExchange();
  exchange.realtime_after = exchange.realtime_after + 5ms;
  EXPECT_THAT(ReadingFromTracking(GoodTracking(), exchange).status().ToString(),
              HasSubstr("stepped while"));
  exchange.realtime_after = exchange.realtime_before - 5ms;
  EXPECT_FALSE(ReadingFromTracking(GoodTracking(), exchange).ok());
}

TEST(TtBound, APreemptionBetweenTwoClocksIsNoStep) {
  ChronyExchange exchange = QuickExchange();
  exchange.raw_after = exchange.raw_after + 20ms;
  exchange.margins = 20ms;
  EXPECT_EQ(ReadingFromTracking(GoodTracking(), exchange).status(), absl::OkStatus());
  exchange.realtime_after = exchange.realtime_after - 5ms;
  EXPECT_FALSE(ReadingFromTracking(GoodTracking(), exchange).ok());
}

TEST(TtBound, TheBoundCoversTheAverageOfCombinedSources) {
  // Sources at distances of 3, 9 and 9 ms, all wrong by that much, average to an error of 5.4 ms.
  const auto reading = ReadingFromTracking(GoodTracking(), QuickExchange(), {.combined = 3});
  ASSERT_TRUE(reading.ok()) << reading.status();
  EXPECT_TRUE(reading->interval.Contains(kRealtime + 10ms - 5400us));
}

// A host whose chronyd the test scripts, with the kernel that takes its readings.
struct ScriptedHost {
  Interval Poll(const ChronySources& sources = {}) {
    clock.Observe({raw, realtime, {}});
    const auto reading = ReadingFromTracking(tracking, {raw, realtime, realtime, raw}, sources);
    if (reading.ok()) {
      clock.Accept(*reading);
    } else {
      clock.Miss(reading.status().ToString());
    }
    const BaseTime base(raw.nanoseconds());
    return clock.Publish(base).At(base);
  }
  void Pass(Duration length) {
    raw = raw + length;
    realtime = realtime + length;
  }

  Timestamp realtime = kRealtime;
  MonotonicTime raw{0};
  ChronyTracking tracking = GoodTracking();
  IntervalClock clock{{}, BaseClock::kRaw, {raw, realtime, {}}};
};

TEST(TtBound, HoldoverCoversTheFrequencyThatChronydReports) {
  ScriptedHost host;
  host.Poll();
  host.tracking.frequency.value = -430;
  host.Poll();
  EXPECT_EQ(host.clock.state(), ClockState::kSynchronised);
  host.tracking.stratum = 0;
  host.Pass(100s);
  EXPECT_TRUE(host.Poll().Contains(host.realtime + 10ms + 43ms));
  EXPECT_EQ(host.clock.state(), ClockState::kHoldover);
}

TEST(TtBound, AnOverdueSampleWidensTheIntervalByTheDrift) {
  ScriptedHost host;
  EXPECT_GE(host.Poll({.overdue = 100s}).epsilon(), 3ms + 20ms);
}

// Polls each second from an hour before a leap second until a minute after it.
void CrossLeapSecond(int leap, bool steps) {
  constexpr Timestamp kMidnight{1'483'228'800'000'000'000};
  ScriptedHost host{.realtime = kMidnight - 3600s};
  host.tracking.correction.value = 0;
  for (int second = -3600; second < 60; ++second, host.Pass(1s)) {
    const int leaps_at = leap > 0 ? 0 : -1;
    if (second == leaps_at && steps) host.realtime = host.realtime - leap * 1s;
    if (second == leaps_at && !steps) host.tracking.correction.value = -leap;
    host.tracking.leap_status = second >= leaps_at + 2 ? 0 : leap > 0 ? 1 : 2;
    const Timestamp truth =
        kMidnight + second * 1s - leap * std::clamp(second + 2010, 0, 2000) * 500us;
    const Interval now = host.Poll();
    const std::string broken = now.Contains(truth) ? "" : "TT-CONTAINS";
    ASSERT_EQ(broken, "") << second;
    ASSERT_LT(now.epsilon(), 10ms) << second;
    ASSERT_TRUE(TimeSafe(host.clock.state())) << second << ": " << host.clock.history().back().why;
  }
}

TEST(TtLeapWalk, AnInsertedSecondThatIsSlewed) { CrossLeapSecond(1, false); }
TEST(TtLeapWalk, AnInsertedSecondThatStepsTheClock) { CrossLeapSecond(1, true); }
TEST(TtLeapWalk, ADeletedSecondThatIsSlewed) { CrossLeapSecond(-1, false); }
TEST(TtLeapWalk, ADeletedSecondThatStepsTheClock) { CrossLeapSecond(-1, true); }

TEST(TtLeap, AnAnnouncementExcusesNoStepAtAnotherTime) {
  ScriptedHost host;
  host.tracking.leap_status = 1;
  host.Poll();
  host.realtime = host.realtime - 1s;
  host.Poll();
  EXPECT_EQ(host.clock.counters().realtime_steps, 1);
}

// Replays recorded chronyd replies, with the sequence number of each request.
class ChronySourceTest : public testing::Test {
 protected:
  ChronySourceTest() {
    world_.fake_datagrams.answer = [this](const std::string& address, const std::string& request) {
      asked_.push_back(address);
      return Answer(request);
    };
  }

  virtual absl::StatusOr<std::string> Answer(const std::string& request) {
    if (!silent_.ok() && asked_.size() > answers_before_silence_) return silent_;
    std::string answer;
    switch (request[5]) {
      case 33:
        answer = TrackingOfFollower();
        break;
      case 14:
        answer = OneSource();
        answer[31] = static_cast<char>(sources_);
        break;
      default:
        answer = SelectedSource();
        answer[53] = static_cast<char>(source_state_);
        answer[59] = static_cast<char>(reachability_);
    }
    answer.replace(16, 4, request, 8, 4);
    return answer;
  }

  absl::StatusOr<Reading> Read(std::vector<std::string> addresses = {"/chronyd.sock"}) {
    ChronySource source(&world_, {.addresses = std::move(addresses)});
    return Finish(source.Read());
  }

  template <typename Result>
  Result Finish(runtime::Task<Result> task, Duration within = 0s) {
    std::optional<Result> result;
    std::optional<runtime::TaskScope> scope;
    world_.executor.Do([&] {
      scope.emplace(world_.executor);
      scope->Spawn(runtime::internal::StoreResult(std::move(task), &result));
    });
    world_.executor.RunFor(within);
    CHECK(result.has_value());
    return *std::move(result);
  }

  FakeWorld world_;
  std::vector<std::string> asked_;
  absl::Status silent_;
  size_t answers_before_silence_ = 0;
  int sources_ = 1;
  int source_state_ = 0;
  int reachability_ = 0xFF;
};

TEST_F(ChronySourceTest, ReadsThroughTheWorldsDatagrams) {
  const absl::StatusOr<Reading> reading = Read();
  ASSERT_TRUE(reading.ok()) << reading.status();
  EXPECT_TRUE(reading->interval.Contains(world_.clocks().Realtime() + -1045ns));
  EXPECT_LT(reading->interval.epsilon(), 50us);
  EXPECT_THAT(asked_, ElementsAre("/chronyd.sock", "/chronyd.sock", "/chronyd.sock"));
}

TEST_F(ChronySourceTest, TheFirstAddressThatAnswersCounts) {
  silent_ = absl::NotFoundError("/a: nothing there");
  const absl::Status status = Read({"/a", "/b"}).status();
  EXPECT_THAT(asked_, ElementsAre("/a", "/b"));
  EXPECT_THAT(status.ToString(), HasSubstr("chronyd is silent: /a: nothing there; /a: nothing"));
}

TEST_F(ChronySourceTest, ADaemonThatDiesDuringAReadingIsSilent) {
  silent_ = absl::DeadlineExceededError("no answer");
  for (answers_before_silence_ = 0; answers_before_silence_ < 3; ++answers_before_silence_) {
    asked_.clear();
    EXPECT_THAT(Read().status().ToString(), HasSubstr("chronyd is silent: no answer"));
  }
}

TEST_F(ChronySourceTest, WithoutAReachableSelectedSourceThereIsNoReading) {
  reachability_ = 0;
  EXPECT_THAT(Read().status().ToString(), HasSubstr("none of chronyd's 1 sources is reachable"));
  reachability_ = 1;
  source_state_ = 1;
  EXPECT_THAT(Read().status().ToString(), HasSubstr("none of chronyd's 1 sources is reachable"));
  sources_ = 0;
  EXPECT_THAT(Read().status().ToString(), HasSubstr("chronyd has no sources"));
}

// One ChronySource on a chronyd with a selected NTP server and a reference clock.
class ReferenceClockTest : public ChronySourceTest {
 protected:
  static constexpr char kNotCombined = 5;

  ReferenceClockTest() { sources_ = 2; }

  absl::StatusOr<std::string> Answer(const std::string& request) override {
    std::string answer = *ChronySourceTest::Answer(request);
    if (request[5] == 33) {
      if (tracks_clock_) answer[49] = 0;  // The family of the reference's address.
      answer[67] = updates_;              // The last byte of the reference time.
    } else if (request[5] == 15 && request[23] == 1) {
      answer[53] = clock_state_;
      answer[55] = 2;  // The mode.
    }
    return answer;
  }

  // chronyd's own bound is below 0.1 ms.
  int64_t EpsilonMs() { return Finish(source_->Read()).value().interval.epsilon() / 1ms; }

  std::optional<ChronySource> source_{std::in_place, &world_};
  char clock_state_ = kNotCombined;
  bool tracks_clock_ = false;
  char updates_ = 0;
};

TEST_F(ReferenceClockTest, AnUnusedClockAddsNothing) {
  EXPECT_EQ(EpsilonMs(), 0);
  EXPECT_THAT(world_.fake_log.lines, ElementsAre());
}

TEST_F(ReferenceClockTest, ASelectedClockAddsTheDefaultAndWarnsOnce) {
  source_state_ = kNotCombined;
  clock_state_ = ChronySourceReport::kSelected;
  EXPECT_EQ(EpsilonMs(), 10);
  EXPECT_EQ(EpsilonMs(), 10);
  EXPECT_THAT(world_.fake_log.lines, ElementsAre(HasSubstr("--refclock-error")));
}

TEST_F(ReferenceClockTest, ACombinedClockAddsItsStatedErrorOnce) {
  source_.emplace(&world_, ChronySourceOptions{.reference_error = {.stated = 3ms}});
  clock_state_ = ChronySourceReport::kCombined;
  EXPECT_EQ(EpsilonMs(), 3);
  EXPECT_THAT(world_.fake_log.lines, ElementsAre());
}

TEST_F(ReferenceClockTest, AClockThatOnlyTheTrackingReplyNamesCounts) {
  tracks_clock_ = true;
  EXPECT_EQ(EpsilonMs(), 10);
}

TEST_F(ReferenceClockTest, TheErrorCountsUntilTheEstimateIsRidOfIt) {
  clock_state_ = ChronySourceReport::kCombined;
  EXPECT_EQ(EpsilonMs(), 10);
  clock_state_ = kNotCombined;
  for (; updates_ < 3; ++updates_) EXPECT_EQ(EpsilonMs(), 10);
  for (int i = 0; i < 3; ++i) {
    world_.executor.RunFor(100s);
    EXPECT_EQ(EpsilonMs(), 10);
  }
  ++updates_;
  EXPECT_EQ(EpsilonMs(), 0);
}

// A chronyd behind a network address, which samples an NTP server every 4 s.
class SameClockTest : public ChronySourceTest {
 protected:
  absl::StatusOr<std::string> Answer(const std::string& request) override {
    std::string answer = *ChronySourceTest::Answer(request);
    world_.fake_clocks.Stall(world_.fake_random.Uniform(2us, delay_max_));
    if (request[5] == 33) answer.replace(68, 4, "\x00\x80\x00\x00", 4);  // A correction of 250 ms.
    if (request[5] == 15) {
      const Duration now = world_.fake_clocks.True() + 250ms - Timestamp(0);
      const Duration sampled = now - (now - 500ms) % 4s;
      answer.replace(48, 2, "\x00\x02", 2);  // The polling interval.
      answer[63] = static_cast<char>(now / 1s - sampled / 1s);
    }
    return answer;
  }

  absl::Status Check() {
    world_.executor.RunFor(world_.fake_random.Uniform(0s, 4s));
    ChronySource source(&world_, {.addresses = {"192.0.2.1:323"}});
    return Finish(source.CheckSameClock(), 15s);
  }

  Duration delay_max_ = 100us;
};

TEST_F(SameClockTest, NoDelayMakesOurClockLookLikeAnother) {
  for (delay_max_ = 10us; delay_max_ < 2s; delay_max_ *= 2) {
    for (int i = 0; i < 20; ++i) ASSERT_EQ(Check(), absl::OkStatus()) << delay_max_.count();
  }
}

TEST_F(SameClockTest, AnotherClockIsRefused) {
  for (const Duration apart : {2ms, -2ms, 400ms, -7300ms}) {
    world_.fake_clocks.realtime_offset = apart;
    for (int i = 0; i < 20; ++i) {
      ASSERT_THAT(Check().ToString(), HasSubstr("reads another clock")) << apart.count();
    }
  }
}

}  // namespace
}  // namespace truetime
