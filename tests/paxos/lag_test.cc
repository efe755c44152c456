// Tests followers that lag (PX-LAG): what they save, and that no read, commit or failover waits.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "paxos/host.h"
#include "runtime/base/random.h"
#include "runtime/levels/cluster_level.h"
#include "tests/paxos/cluster.h"
#include "tests/trials.h"
#include "tests/walk_seeds.h"

namespace paxos {
namespace {

using namespace std::chrono_literals;

// What a follower does for 1,000 commits.
struct FollowerWork {
  double messages = 0;
  double syncs = 0;
  double store_writes = 0;
};

// Three nodes. Node 1 leads all groups, and proposes a command in each of them about every
// millisecond. Node 3 is in the first wave, and node 2 in the second.
class SteadyLoad {
 public:
  static constexpr int kFirstWave = 3;
  static constexpr int kSecondWave = 2;

  explicit SteadyLoad(HostOptions options = {}, uint64_t groups = 1, uint64_t seed = 1)
      : cluster(3, seed, std::move(options)), groups_(groups) {
    for (uint64_t id = 1; id <= groups; ++id) {
      const storage::GroupId group(id);
      cluster.CreateGroup(3, group);
      for (int leader = 0; (leader = cluster.AwaitLeader(group)) != 1;) {
        (void)cluster.Await(leader, cluster.group(leader, group)->Abdicate(ReplicaId(1)));
      }
      cluster.program(1)->scope().Spawn(Write(cluster.group(1, group)));
    }
    cluster.RunFor(400ms);
  }

  static HostOptions WithoutLag() {
    HostOptions options;
    options.busy_entries = SIZE_MAX;
    return options;
  }

  // Runs for half a second, and returns the work of both followers by node.
  std::map<int, FollowerWork> Measure() {
    std::map<int, FollowerWork> work = {{2, Totals(2)}, {3, Totals(3)}};
    const size_t before = commits_;
    cluster.RunFor(500ms);
    const double thousands = static_cast<double>(commits_ - before) / 1000;
    for (auto& [node, one] : work) {
      const FollowerWork now = Totals(node);
      one = {(now.messages - one.messages) / thousands, (now.syncs - one.syncs) / thousands,
             (now.store_writes - one.store_writes) / thousands};
      std::printf("node %d: %.0f messages, %.0f syncs, %.0f store writes for 1,000 commits\n", node,
                  one.messages, one.syncs, one.store_writes);
    }
    return work;
  }

  // Returns how long a read at `node` waits for the last acknowledged command.
  Duration ReadDelay(int node) {
    const auto [timestamp, slot] = *acknowledged.rbegin();
    cluster.program(node)->scope().Spawn(Read(cluster.group(node), slot));
    return TimeUntil([&] { return cluster.group(node)->PaxosSafeTime() >= timestamp; });
  }
  Duration TimeUntil(const std::function<bool()>& condition) {
    const MonotonicTime begin = cluster.universe().now();
    EXPECT_TRUE(cluster.RunUntil(condition));
    return cluster.universe().now() - begin;
  }

  Cluster cluster;
  std::map<Timestamp, Slot> acknowledged;  // The commands of group 1.
  Duration slowest{};                      // The longest time that a commit has taken.

 private:
  static runtime::Task<void> Read(std::shared_ptr<Group> group, Slot slot) {
    group->KeepUp();
    (co_await group->WaitUntilApplied(slot)).IgnoreError();
  }

  runtime::Task<void> Write(std::shared_ptr<Group> group) {
    while ((co_await runtime::SleepFor(500us)).ok()) {
      const MonotonicTime begin = runtime::Now();
      const absl::StatusOr<Proposed> put = co_await group->Propose("a=1", Timestamp::Min());
      if (!put.ok()) continue;
      ++commits_;
      slowest = std::max(slowest, runtime::Now() - begin);
      if (group->id() == kGroup) acknowledged[put->timestamp] = put->slot;
    }
  }

  FollowerWork Totals(int node) {
    runtime::Metrics& metrics = cluster.world(node).metrics();
    FollowerWork work{metrics.GetCounter("isochron_paxos_messages_received_total", "", {}).value(),
                      metrics.GetCounter("isochron_log_batches_total", "", {}).value()};
    for (uint64_t id = 1; id <= groups_; ++id) {
      StateMachine& machine = cluster.group(node, storage::GroupId(id))->state_machine();
      work.store_writes +=
          static_cast<double>(static_cast<RegisterMachine&>(machine).batches.size());
    }
    return work;
  }

  const uint64_t groups_;
  size_t commits_ = 0;
};

TEST(LagTest, FollowersThatNobodyReadsDoAFractionOfTheWork) {
  const auto prompt = SteadyLoad(SteadyLoad::WithoutLag()).Measure();
  const auto lagging = SteadyLoad().Measure();
  const FollowerWork& second = lagging.at(SteadyLoad::kSecondWave);
  EXPECT_LT(second.messages, 100);
  EXPECT_LT(second.syncs, 100);
  EXPECT_LT(second.syncs, prompt.at(SteadyLoad::kSecondWave).syncs / 3);
  EXPECT_LT(lagging.at(SteadyLoad::kFirstWave).messages, 1100);
  EXPECT_LT(lagging.at(SteadyLoad::kFirstWave).syncs, 1050);
  for (const auto& [node, work] : lagging) {
    EXPECT_LT(work.store_writes, 30) << node;
    EXPECT_LT(work.store_writes, prompt.at(node).store_writes / 8) << node;
  }
}

TEST(LagTest, AllGroupsOfALoopShareOneSecondWave) {
  EXPECT_LT(SteadyLoad({}, /*groups=*/4).Measure().at(SteadyLoad::kSecondWave).syncs, 30);
}

TEST(LagTest, BelowLevelThreeTheSecondWaveIsNotHeldBack) {
  SteadyLoad load;
  for (const int node : {1, 2, 3}) load.cluster.world(node).level().Set(runtime::Level::k2);
  EXPECT_GT(load.Measure().at(SteadyLoad::kSecondWave).syncs, 150);
}

TEST(LagTest, TheFirstReadWaitsForOneRoundTripAndLaterOnesAsWithoutLag) {
  SteadyLoad load;
  for (const int node : {2, 3, 2, 3}) {
    load.cluster.RunFor(307ms);
    const Duration first = load.ReadDelay(node);
    std::printf("the first read at node %d waits %.2Lf ms\n", node, first / 1.0ms);
    EXPECT_LT(first, 1ms) << node;
    for (int i = 0; i < 10; ++i) {
      load.cluster.RunFor(7ms);
      EXPECT_LT(load.ReadDelay(node), 7ms) << node;
    }
  }
}

runtime::Task<void> BeginRead(std::shared_ptr<Group> group) {
  group->KeepUp();
  co_return;
}

// In commit wait, new entries arrive before the last ones are applied.
TEST(LagTest, AFollowerWhoseQueueIsNeverEmptyLagsAgainAfterARead) {
  SteadyLoad load;
  const std::shared_ptr<Group> group = load.cluster.group(SteadyLoad::kFirstWave);
  const auto unapplied = [&group] {
    return group->replica().chosen_through().value() - group->applied().value();
  };
  load.TimeUntil([&] { return unapplied() < 5; });
  load.TimeUntil([&] { return unapplied() > 15; });
  static_cast<RegisterMachine&>(group->state_machine()).apply_time = 4ms;
  load.cluster.program(SteadyLoad::kFirstWave)->scope().Spawn(BeginRead(group));
  load.cluster.RunFor(300ms);
  EXPECT_LT(load.Measure().at(SteadyLoad::kFirstWave).store_writes, 40);
}

TEST(LagTest, ACommitDoesNotWaitForThePeriodWhenTheFirstWaveFails) {
  for (const Duration later : {0ms, 5ms, 10ms}) {
    SteadyLoad load;
    load.cluster.RunFor(later);
    load.slowest = {};
    const size_t before = load.acknowledged.size();
    load.cluster.world(SteadyLoad::kFirstWave).Crash();
    load.cluster.RunFor(100ms);
    EXPECT_LT(load.slowest, 6ms);
    EXPECT_GT(load.acknowledged.size(), before + 50);
  }
}

TEST(LagTest, AFailoverAndAHandOverAreAsFastAsWithoutLag) {
  for (const HostOptions& options : {SteadyLoad::WithoutLag(), HostOptions()}) {
    SteadyLoad crashing(options);
    crashing.cluster.world(1).Crash();
    const Duration failover = crashing.TimeUntil([&] { return crashing.cluster.Leader() != 0; });
    SteadyLoad load(options);
    const MonotonicTime begin = load.cluster.universe().now();
    ASSERT_TRUE(load.cluster.Await(1, load.cluster.group(1)->Abdicate(ReplicaId(2)))->ok());
    ASSERT_EQ(load.cluster.AwaitLeader(), 2);
    const Duration hand_over = load.cluster.universe().now() - begin;
    std::printf("a failover takes %.1Lf ms, and a hand-over %.1Lf ms\n", failover / 1.0ms,
                hand_over / 1.0ms);
    EXPECT_LT(failover, 1100ms);
    EXPECT_LT(hand_over, 8ms);
  }
}

// Reads come at random. A follower's safe time must cover only what it has applied.
std::string WalkWithLag(uint64_t seed) {
  runtime::Random random(seed);
  HostOptions options;
  options.read_lasts = 20ms;
  SteadyLoad load(options, /*groups=*/1, seed);
  for (int step = 0; step < 200; ++step) {
    load.cluster.RunFor(random.Uniform(Duration(0), Duration(5ms)));
    const int node = random.Chance(0.5) ? 2 : 3;
    const std::shared_ptr<Group> group = load.cluster.group(node);
    const auto unapplied = std::ranges::find_if(
        load.acknowledged, [&group](const auto& one) { return one.second > group->applied(); });
    if (unapplied != load.acknowledged.end() && unapplied->first <= group->PaxosSafeTime()) {
      return absl::StrCat("TX-SAFE-TIME: node ", node, " is safe beyond a slot that it lacks");
    }
    if (random.Chance(0.05)) load.ReadDelay(node);
  }
  return std::string(load.cluster.universe().violation().message());
}

TEST(LagWalk, SafeTimeNeverPassesWhatIsApplied) { tests::WalkSeeds(tests::Trials(4), WalkWithLag); }

}  // namespace
}  // namespace paxos
