#include "runtime/simulated/processor.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "runtime/simulated/universe.h"
#include "runtime/tasks/borrow.h"

namespace simulated {
namespace {

using ::testing::ElementsAre;

constexpr char kSteps[] = "steps_total";

// A node with two loops. A step costs 100 µs on its loop, and nothing else has a cost.
class ProcessorTest : public ::testing::Test {
 protected:
  ProcessorTest() {
    node_.SetItemCost(0ns);
    node_.processor().SetCosts({{.counter = kSteps, .on_loop = 100us}});
  }

  runtime::Counter& steps() { return node_.metrics().GetCounter(kSteps, "", {}); }
  void Step(int loop, int count = 1) {
    for (int i = 0; i < count; ++i) node_.loop(loop).Post([this] { steps().Add(); });
  }
  // Gives each loop more work than it can do, and returns the steps of one second.
  double StepsOfASecond(int loops) {
    for (int loop = 0; loop < loops; ++loop) Step(loop, 11'000);
    universe_.RunFor(1s);
    return steps().value();
  }

  Universe universe_{1};
  NodeWorld& node_ = universe_.AddNode(NodeId(1), {.loops = 2});
};

TEST_F(ProcessorTest, WithoutABudgetCostsAreCountedAndDelayNothing) {
  node_.SetItemCost(1us);
  Step(0, 30);
  Step(1, 10);
  universe_.RunFor(0s);
  EXPECT_EQ(steps().value(), 40);
  const runtime::ProcessorTime time = node_.ReadProcessorTime(2);
  EXPECT_EQ(time.cores, 1);
  EXPECT_EQ(time.used, 4040us);
  EXPECT_THAT(time.loops, ElementsAre(3030us, 1010us));
}

TEST_F(ProcessorTest, ALoopUsesAtMostOneCore) {
  node_.processor().SetBudget({.cores = 4});
  EXPECT_NEAR(StepsOfASecond(1), 10'000, 1);
}

TEST_F(ProcessorTest, LoopsWorkSideBySide) {
  node_.processor().SetBudget({.cores = 4});
  EXPECT_NEAR(StepsOfASecond(2), 20'000, 2);
}

TEST_F(ProcessorTest, LoopsShareTheQuotaAndUnusedTimeIsLost) {
  node_.processor().SetBudget({.cores = 0.25});
  universe_.RunFor(10s);
  EXPECT_NEAR(StepsOfASecond(2), 2500, 25);  // The second touches 101 periods.
  const runtime::ProcessorTime time = node_.ReadProcessorTime(2);
  EXPECT_EQ(time.cores, 0.25);
  EXPECT_LT(std::chrono::abs(time.loops[0] - time.loops[1]), 10ms);
}

TEST_F(ProcessorTest, HelpersAndBackgroundTakeFromTheQuotaButNotFromALoop) {
  node_.processor().SetCosts({{.counter = kSteps, .on_loop = 100us, .beside = 300us}});
  node_.processor().SetBudget({.cores = 0.5, .background = 0.1});
  const double count = StepsOfASecond(1);
  EXPECT_NEAR(count, 1000, 10);
  const runtime::ProcessorTime time = node_.ReadProcessorTime(1);
  EXPECT_EQ(time.used, count * 400us + 100ms);
  EXPECT_THAT(time.loops, ElementsAre(count * 100us));
}

TEST_F(ProcessorTest, ADebtStopsAllLoopsForSeveralPeriods) {
  node_.processor().SetBudget({.cores = 0.1});
  node_.loop(0).Post([this] { steps().Add(55); });  // Five and a half quotas.
  universe_.RunFor(0s);
  Step(1);
  universe_.RunFor(40ms);
  EXPECT_EQ(steps().value(), 55);
  universe_.RunFor(10ms);
  EXPECT_EQ(steps().value(), 56);
}

class NotingTimer final : public runtime::Timer {
 public:
  bool fired = false;

 private:
  void Fire() override { fired = true; }
};

TEST_F(ProcessorTest, ATimerWaitsForABusyLoop) {
  node_.processor().SetBudget({.cores = 4});
  NotingTimer timer;
  node_.loop(0).Post([&] {
    node_.loop(0).StartTimer(timer, runtime::Now() + 1ms);
    steps().Add(50);
  });
  EXPECT_TRUE(universe_.RunUntil([&] { return timer.fired; }, 1s));
  EXPECT_EQ(universe_.now(), MonotonicTime() + 5ms);
}

TEST_F(ProcessorTest, ABorrowedLoopPaysAndIsThenBusy) {
  node_.processor().SetBudget({.cores = 4});
  std::vector<bool> borrowed;
  node_.loop(0).Post([&] {
    const runtime::LoopBorrower borrower(&node_.loop(1));
    steps().Add(1);
    for (int i = 0; i < 2; ++i) borrowed.push_back(borrower.TryRun([&] { steps().Add(2); }));
  });
  universe_.RunFor(1s);
  EXPECT_THAT(borrowed, ElementsAre(true, false));
  EXPECT_THAT(node_.ReadProcessorTime(2).loops, ElementsAre(100us, 200us));
}

class BatchEnd final : public runtime::Runnable {
 public:
  explicit BatchEnd(const runtime::Counter* steps) : steps_(*steps) {}
  void Run() override { sizes.push_back(steps_.value()); }

  std::vector<double> sizes;

 private:
  const runtime::Counter& steps_;
};

TEST_F(ProcessorTest, ABatchGrowsForAMillisecondWhileItsLoopIsBusy) {
  node_.processor().SetBudget({.cores = 4});
  BatchEnd end(&steps());
  for (const int count : {3, 30}) {
    node_.loop(0).ReadyLast(end);
    Step(0, count);
    universe_.RunFor(1s);
  }
  // After the millisecond it joins the end of the queue, before what comes later.
  node_.loop(0).ReadyLast(end);
  Step(0, 20);
  universe_.RunFor(1500us);
  Step(0, 20);
  universe_.RunFor(1s);
  EXPECT_THAT(end.sizes, ElementsAre(3, 33, 53));
}

TEST_F(ProcessorTest, CostsAndBudgetOutlastACrash) {
  node_.processor().SetBudget({.cores = 0.25});
  Step(0, 1000);
  universe_.RunFor(50ms);
  node_.Restart();
  EXPECT_NEAR(StepsOfASecond(1), 2500, 25);
}

runtime::Task<absl::StatusOr<std::string>> EchoForCosts(NodeId, std::string request) {
  co_return request;
}

runtime::Task<void> CallForCosts(runtime::Network* network, NodeId peer) {
  EXPECT_TRUE((co_await network->Call(peer, "/echo", "", 1s, runtime::Lane::kShared)).ok());
}

TEST_F(ProcessorTest, CallsAndMessagesCostBothEndsButNothingWithinANode) {
  NodeWorld& peer = universe_.AddNode(NodeId(2), {});
  for (NodeWorld* const one : {&node_, &peer}) {
    one->SetItemCost(0ns);
    one->processor().SetCosts({{"isochron_calls_total", 1us},
                               {"isochron_calls_served_total", 10us},
                               {"isochron_messages_sent_total", 100us},
                               {"isochron_messages_received_total", 1000us}});
  }
  constexpr runtime::MessageKind kPaidKind(1);
  std::vector<runtime::Network::Registration> registrations;
  for (NodeWorld* const one : {&node_, &peer}) {
    registrations.push_back(
        one->network().Receive(kPaidKind, &one->loop(0), [](const auto&...) {}));
    registrations.push_back(one->network().Serve("/echo", &one->loop(0), EchoForCosts));
  }
  runtime::TaskScope scope(node_.loop(0));
  node_.loop(0).Post([&] {
    for (const NodeId to : {NodeId(1), NodeId(2)}) {
      EXPECT_TRUE(node_.network().Send(to, kPaidKind, "").ok());
      scope.Spawn(CallForCosts(&node_.network(), to));
    }
  });
  universe_.RunFor(1s);
  EXPECT_EQ(node_.ReadProcessorTime(0).used, 101us);
  EXPECT_EQ(peer.ReadProcessorTime(0).used, 1010us);
}

}  // namespace
}  // namespace simulated
