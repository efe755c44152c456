// Tests the queue of new transactions: the kernel alone, and a gate before a model of two cores.
#include "runtime/admission/gate.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <string>

#include "runtime/admission/kernel/saturation.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "tests/runtime/inline_executor.h"

namespace runtime {
namespace {

constexpr ByPriority<bool> kRoomForAll{{true, true, true}};
constexpr ByPriority<bool> kRoomForNone{};

class AdmissionQueueTest : public testing::Test {
 protected:
  // Returns how many of them the queue has taken.
  int Add(int count, const AdmissionQueue::Request& request) {
    int taken = 0;
    for (int i = 0; i < count; ++i) {
      const auto ticket = queue_.Add(request, now_);
      if (ticket) roles_[*ticket] = request.role;
      taken += ticket ? 1 : 0;
    }
    return taken;
  }
  // Returns the roles of those that are admitted.
  std::string RunFor(Duration length, const ByPriority<bool>& has_room) {
    std::string admitted;
    for (const MonotonicTime end = now_ + length; now_ < end;) {
      now_ = now_ + AdmissionQueue::kTickEvery;
      const AdmissionQueue::Decisions decisions = queue_.Tick(has_room, now_);
      for (const AdmissionQueue::Ticket ticket : decisions.admitted) admitted += roles_[ticket];
      refused_ += std::ssize(decisions.refused);
    }
    return admitted;
  }

  AdmissionQueue queue_;
  MonotonicTime now_;
  std::map<AdmissionQueue::Ticket, std::string> roles_;
  int64_t refused_ = 0;
};

TEST_F(AdmissionQueueTest, AdmitsTheHigherClassesFirst) {
  Add(2, {Priority::kJob, "j"});
  Add(3, {Priority::kReport, "r"});
  EXPECT_FALSE(queue_.HasWaiters(Priority::kShort));
  Add(4, {Priority::kShort, "s"});
  EXPECT_EQ(RunFor(10ms, kRoomForAll), "ssssrrrjj");
  EXPECT_FALSE(queue_.HasWaiters(Priority::kJob));
}

TEST_F(AdmissionQueueTest, LetsRolesTakeTurns) {
  Add(6, {.role = "a"});
  Add(2, {.role = "b"});
  Add(3, {.role = "c"});
  EXPECT_EQ(RunFor(10ms, kRoomForAll), "abcabcacaaa");
}

TEST_F(AdmissionQueueTest, StarvesNoClass) {
  for (const Priority priority : kPriorities)
    Add(1000, {priority, std::string(1, *kPriorityNames[priority])});
  const std::string admitted = RunFor(2s, kRoomForNone);
  EXPECT_EQ(std::ranges::count(admitted, 's'), 200);
  EXPECT_EQ(std::ranges::count(admitted, 'r'), 8);
  EXPECT_EQ(std::ranges::count(admitted, 'j'), 2);
  EXPECT_EQ(refused_, 0);
}

TEST_F(AdmissionQueueTest, RefusesAtOnceOnlyAfterAWaitWasTooLong) {
  const AdmissionQueue::Request flood{.role = "a", .patience = 1s};
  EXPECT_EQ(Add(150, flood), 150);
  RunFor(900ms, kRoomForNone);
  EXPECT_EQ(Add(100, flood), 100);
  EXPECT_EQ(refused_, 0);
  RunFor(100ms, kRoomForNone);
  EXPECT_EQ(refused_, 50);
  EXPECT_EQ(Add(100, flood), 0);
  EXPECT_EQ(Add(1, {.role = "a", .patience = 5s}), 1);
  EXPECT_EQ(Add(1, {.role = "b", .patience = 1s}), 1);
  RunFor(900ms, kRoomForNone);
  const int64_t refused_late = refused_;
  // From now on the role may queue what the node serves in half of its patience.
  EXPECT_NEAR(Add(100, flood), 50, 2);
  RunFor(1s, kRoomForNone);
  EXPECT_EQ(refused_, refused_late);
  EXPECT_EQ(Add(100, flood), 100) << "an empty queue ends the overload";
}

// Clients whose transactions share two cores equally, and are worthless after kTimeout.
class GateTest : public testing::Test {
 protected:
  static constexpr Duration kWork = 8ms;
  static constexpr int kCapacity = 250;  // Transactions a second.
  static constexpr Duration kTimeout = 400ms;
  struct Outcomes {
    int done = 0;
    int late = 0;
    int refused = 0;
    int refused_at_once = 0;
  };

  GateTest() { scope_.Spawn(ShareCores()); }
  ~GateTest() override {
    loop_.Do([this] { scope_.Cancel(); });
    loop_.Run();
  }

  Task<void> Offer(std::string role, int per_second, Duration length) {
    const MonotonicTime end = Now() + length;
    while (Now() < end && (co_await SleepFor(Duration(1s) / per_second)).ok())
      scope_.Spawn(Transact(role));
  }
  // Returns the outcomes of four seconds, after one second of warming up.
  Outcomes Measure(int per_second) {
    scope_.Spawn(Offer("a", per_second, 5s));
    loop_.RunFor(1s);
    outcomes_.clear();
    loop_.RunFor(4s);
    const Outcomes measured = outcomes_["a"];
    loop_.RunFor(1s);
    return measured;
  }
  Task<void> Transact(std::string role) {
    const MonotonicTime began = Now();
    const absl::Status status = co_await WithTimeout(kTimeout, EnterAndWork(role));
    Outcomes& own = outcomes_[role];
    ++(status.ok() ? own.done : absl::IsResourceExhausted(status) ? own.refused : own.late);
    if (!status.ok() && Now() == began) ++own.refused_at_once;
  }
  Task<void> WaitAtGate(Duration patience, absl::Status* result) {
    AdmissionQueue::Request request{Priority::kJob, "a", patience};
    *result = co_await gate_.Wait(std::move(request));
  }
  // Leaves no room for any class.
  void Crowd() {
    while (throttle_.HasRoom(Priority::kShort))
      crowd_.emplace_back(&throttle_, &crowd_accounts_.emplace_back(Priority::kShort));
  }

  InlineExecutor loop_;
  Metrics metrics_;
  Throttle throttle_{2};
  Gate gate_{&throttle_, &metrics_};
  TaskScope scope_{loop_};
  bool uses_gate_ = true;
  std::map<std::string, Outcomes> outcomes_;

 private:
  struct Running : boost::intrusive::list_base_hook<AutoUnlink> {
    Duration left = kWork;
    Event ended;
  };

  Task<absl::Status> EnterAndWork(std::string role) {
    if (uses_gate_ && !gate_.IsOpenTo(Priority::kShort)) {
      AdmissionQueue::Request request{Priority::kShort, role, kTimeout * 3 / 4};
      CO_RETURN_IF_ERROR(co_await gate_.Wait(std::move(request)));
    }
    Account account(Priority::kShort);
    const Throttle::InBacklog counted(&throttle_, &account);
    Running own;
    running_.push_back(own);
    co_return co_await own.ended.Wait();
  }
  Task<void> ShareCores() {
    while ((co_await SleepFor(2ms)).ok()) {
      const Duration each = Duration(4ms) / std::max<int64_t>(std::ssize(running_), 2);
      for (Running& one : running_) {
        one.left -= each;
        if (one.left <= 0s) one.ended.Set();
      }
    }
  }

  boost::intrusive::list<Running, boost::intrusive::constant_time_size<false>> running_;
  std::deque<Account> crowd_accounts_;
  std::deque<Throttle::InBacklog> crowd_;
};

TEST_F(GateTest, KeepsTheGoodputLevelAtTenTimesTheLoad) {
  const Outcomes usual = Measure(kCapacity * 9 / 10);
  EXPECT_EQ(usual.late + usual.refused, 0);
  const Outcomes flooded = Measure(kCapacity * 9);
  EXPECT_GE(flooded.done, usual.done);
  EXPECT_EQ(flooded.late, 0);
  EXPECT_GT(flooded.refused_at_once, flooded.refused * 9 / 10);
  const Outcomes after = Measure(kCapacity * 9 / 10);
  EXPECT_EQ(after.late + after.refused, 0);
  uses_gate_ = false;
  EXPECT_LT(Measure(kCapacity * 9).done, usual.done / 10) << "the model must be able to collapse";
}

TEST_F(GateTest, ServesAModestRoleInFullBesideAFlood) {
  scope_.Spawn(Offer("b", kCapacity / 5, 5s));
  EXPECT_GT(Measure(kCapacity * 9).done, 4 * kCapacity * 7 / 10);
  EXPECT_EQ(outcomes_["b"].late + outcomes_["b"].refused, 0);
  EXPECT_GE(outcomes_["b"].done, 4 * kCapacity / 5);
}

TEST_F(GateTest, ForgetsAWaitThatIsCancelled) {
  Crowd();
  absl::Status result;
  scope_.Spawn(WithDeadline(loop_.Now() + 100ms, WaitAtGate(1s, &result)));
  loop_.RunFor(50ms);
  const Gauge& waiting = metrics_.GetGauge("isochron_admission_waiting", "", {{"priority", "job"}});
  EXPECT_EQ(waiting.value(), 1);
  loop_.RunFor(100ms);
  EXPECT_TRUE(absl::IsDeadlineExceeded(result));
  EXPECT_EQ(waiting.value(), 0);
}

TEST_F(GateTest, TakesAKindForAReportAfterTwoLongRuns) {
  gate_.NoteWork(7, 1s);
  EXPECT_EQ(gate_.Estimate(7), Priority::kShort);
  gate_.NoteWork(7, Account::kShortWorkMax);
  EXPECT_EQ(gate_.Estimate(7), Priority::kReport);
  EXPECT_EQ(gate_.Estimate(8), Priority::kShort);
  gate_.NoteWork(7, 1ms);
  EXPECT_EQ(gate_.Estimate(7), Priority::kShort);
}

TEST(Throttle, CountsEachAccountOnceAndInItsPresentClass) {
  Throttle throttle(2);
  std::deque<Account> accounts;
  std::deque<Throttle::InBacklog> backlog;
  for (int i = 0; i < 100; ++i) {
    backlog.emplace_back(&throttle, &accounts.emplace_back(Priority::kShort, Account::Kind::kCall));
  }
  accounts.emplace_back(Priority::kShort);
  for (int i = 0; i < 100; ++i) backlog.emplace_back(&throttle, &accounts.back());
  EXPECT_TRUE(throttle.HasRoom(Priority::kJob));
  for (int i = 0; i < 15; ++i)
    backlog.emplace_back(&throttle, &accounts.emplace_back(Priority::kShort));
  EXPECT_FALSE(throttle.HasRoom(Priority::kShort));
  throttle.Charge(&accounts.back(), Account::kShortWorkMax, MonotonicTime());
  backlog.back().Update();
  EXPECT_TRUE(throttle.HasRoom(Priority::kShort));
  EXPECT_FALSE(throttle.HasRoom(Priority::kReport));
}

TEST(Throttle, LongWorkLeavesAPlaceForEachCore) {
  Throttle throttle(2);
  std::deque<Account> accounts;
  std::deque<Throttle::InBacklog> backlog;
  const auto start = [&] {
    backlog.emplace_back(&throttle, &accounts.emplace_back(Priority::kReport));
  };
  for (int i = 0; i < 20; ++i) {
    start();
    accounts.back().AddWork(Throttle::kLongWorkMin);
    backlog.back().Update();
  }
  start();
  EXPECT_TRUE(throttle.HasRoom(Priority::kReport));
  start();
  EXPECT_FALSE(throttle.HasRoom(Priority::kReport));
  EXPECT_FALSE(throttle.HasRoom(Priority::kJob));
  EXPECT_TRUE(throttle.HasRoom(Priority::kShort));
  backlog.clear();
  while (throttle.HasRoom(Priority::kReport)) start();
  EXPECT_EQ(backlog.size(), 8U);
}

TEST(Throttle, LockWaitsTakeRoomOnlyWhileTheProcessorsAreSaturated) {
  struct : Throttle {
    bool IsSaturated() override {
      ++readings;
      return saturated;
    }
    bool saturated = true;
    int readings = 0;
  } throttle;
  using As = Throttle::InCrowd::As;
  std::deque<Throttle::InCrowd> crowd;
  const auto fill = [&](As as) {
    size_t added = 0;
    for (; throttle.HasRoom(Priority::kShort) && added < 1000; ++added)
      crowd.emplace_back(&throttle, as);
    return added;
  };
  EXPECT_EQ(fill(As::kLockWait), 2U * Throttle::kCrowdPerCore);
  EXPECT_EQ(throttle.readings, 1) << "few waits must cost no reading of a clock";
  throttle.saturated = false;
  EXPECT_TRUE(throttle.HasRoom(Priority::kShort));
  throttle.saturated = true;
  {
    Account account(Priority::kReport);
    account.AddWork(Throttle::kLongWorkMin);
    const Throttle::InBacklog report(&throttle, &account);
    EXPECT_TRUE(throttle.HasRoom(Priority::kShort)) << "long work alone saturates the processors";
  }
  for (int i = 0; i < 10; ++i) crowd.pop_back();
  EXPECT_EQ(fill(As::kNewcomer), 10U);
  crowd.clear();
  EXPECT_EQ(fill(As::kNewcomer), 1000U) << "without lock waits there is no crowd";
  EXPECT_EQ(fill(As::kLockWait), 2U * Throttle::kLockWaitsPerCore);
}

// A quota lets a node run at full speed for a part of each period.
TEST(Saturation, FollowsTheUseOfCoresAndOfQuotas) {
  for (const double cores : {0.125, 1.0, 16.0}) {
    Saturation saturation;
    MonotonicTime now;
    Duration used{};
    // Returns in how many of the periods the node was saturated.
    const auto run = [&](int periods, double part) {
      int saturated = 0;
      for (int i = 0; i < periods; ++i) {
        now = now + 10ms;
        used += std::chrono::duration_cast<Duration>(part * cores * 10ms);
        saturation.Read(cores, used, now);
        saturated += saturation.is_saturated() ? 1 : 0;
      }
      return saturated;
    };
    EXPECT_EQ(run(100, 0.9), 0);
    EXPECT_EQ(run(1000, 1), 1000);
    EXPECT_EQ(run(1, 0.5), 1);
    EXPECT_EQ(run(1000, 1), 1000);
    EXPECT_LE(run(100, 0), Saturation::kMemory / 10ms);
  }
}

}  // namespace
}  // namespace runtime
