// Long computations on session loops. No test measures time: a loop that is held up hangs it.
#include <gtest/gtest.h>

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "runtime/admission/account.h"
#include "runtime/admission/throttle.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/threads/cores.h"
#include "runtime/real/threads/real_throttle.h"
#include "runtime/tasks/borrow.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/interrupt.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/blocking.h"
#include "tests/runtime/real/test_world.h"

namespace real {
namespace {

using runtime::Executor;
using runtime::Task;
using namespace std::chrono_literals;

std::unique_ptr<RealWorld> WorldWithSessionLoops() {
  RealWorldOptions options = TestOptions();
  options.loops = 1;
  options.session_loops = 2;
  return TestWorld(options);
}

template <typename T>
Task<T> Independently(Task<T> task) {
  runtime::CancelScope scope(co_await runtime::CurrentCancelScope());
  scope.MarkSelfContained();
  co_return co_await runtime::Under(&scope, std::move(task));
}

absl::Status Spin() {
  while (true) RETURN_IF_ERROR(runtime::CheckInterrupt());
}

Task<absl::Status> SpinAfterWaiting() {
  CO_RETURN_IF_ERROR(co_await runtime::Yield());
  co_return Spin();
}

void SpinUntilOffLoop() {
  while (Executor::CurrentOrNull() != nullptr) EXPECT_FALSE(runtime::Interrupted());
}

TEST(SessionLoopTest, TimersEndMoreComputationsThanThereAreCores) {
  const auto world = WorldWithSessionLoops();
  std::vector<Task<absl::Status>> tasks;
  for (int i = 0; i < CoreCount() + 3; ++i) tasks.push_back(Independently(SpinAfterWaiting()));
  for (int i = 0; i < 3; ++i) tasks.push_back(SpinAfterWaiting());
  auto all = runtime::WhenAll(std::move(tasks));
  const auto results = world->RunUntilDone(runtime::RunOn(
      &world->loop(1), runtime::WithDeadline(world->loop(1).Now() + 150ms, std::move(all))));
  for (const absl::Status& result : results) EXPECT_TRUE(absl::IsDeadlineExceeded(result));
}

// Each step outlasts a time slice. Returns how many steps ended after `deadline`.
Task<int> CountStepsAfter(runtime::MonotonicTime deadline) {
  int late = 0;
  while (late < 100 && !runtime::Interrupted()) {
    const runtime::MonotonicTime end = runtime::Now() + 1ms;
    while (runtime::Now() <= end) continue;
    if (end >= deadline) ++late;
  }
  co_return late;
}

TEST(SessionLoopTest, ALoneComputationThatNeedsTheLoopLetsADueTimerFire) {
  const auto world = WorldWithSessionLoops();
  Executor* const loop = &world->loop(1);
  for (int i = 0; i < 10; ++i) {
    const runtime::MonotonicTime deadline = loop->Now() + 5ms;
    EXPECT_LE(world->RunUntilDone(
                  runtime::RunOn(loop, runtime::WithDeadline(deadline, CountStepsAfter(deadline)))),
              2);
  }
}

// Waits without checks, so it ends only if the other task runs at the same time.
Task<Executor*> Meet(std::atomic<int>* arrived) {
  SpinUntilOffLoop();
  ++*arrived;
  while (*arrived < 2) runtime::GiveWay();
  co_return &Executor::Current();
}

TEST(SessionLoopTest, SelfContainedTasksOfOneLoopRunInParallel) {
  const auto world = WorldWithSessionLoops();
  std::atomic<int> arrived = 0;
  std::vector<Task<Executor*>> tasks;
  for (int i = 0; i < 2; ++i) tasks.push_back(Independently(Meet(&arrived)));
  Executor* const loop = &world->loop(1);
  EXPECT_EQ(world->RunUntilDone(runtime::RunOn(loop, runtime::WhenAll(std::move(tasks)))),
            std::vector({loop, loop}));
}

constexpr int kRounds = 50;

// Loses updates unless the caller owns the counter's loop.
void IncrementSlowly(int* counter) {
  const int before = *counter;
  runtime::GiveWay();
  *counter = before + 1;
}

Task<bool> IncrementHere(int* counter) {
  IncrementSlowly(counter);
  co_return true;
}

Task<bool> CountOnBothLoops(Executor* first, int* of_first, int* own) {
  for (int i = 0; i < kRounds; ++i) {
    SpinUntilOffLoop();
    {
      const runtime::OnLoop on_loop;
      IncrementSlowly(own);
    }
    co_await runtime::RunOn(first, IncrementHere(of_first));
    co_await runtime::RunOn(first, IncrementHere(of_first));
  }
  co_return true;
}

TEST(SessionLoopTest, EachLoopHasOneOwnerAtATime) {
  const auto world = WorldWithSessionLoops();
  std::vector<int> counters(3);
  std::vector<Task<bool>> tasks;
  for (const size_t loop : {1, 1, 1, 2, 2, 2}) {
    tasks.push_back(runtime::RunOn(
        &world->loop(static_cast<int>(loop)),
        Independently(CountOnBothLoops(&world->loop(0), counters.data(), &counters[loop]))));
  }
  world->RunUntilDone(runtime::WhenAll(std::move(tasks)));
  EXPECT_EQ(counters, std::vector({12 * kRounds, 3 * kRounds, 3 * kRounds}));
}

TEST(SessionLoopTest, BlockingWorkSeesThatItsCallerIsCancelled) {
  const auto world = WorldWithSessionLoops();
  EXPECT_TRUE(absl::IsDeadlineExceeded(world->RunUntilDone(runtime::WithDeadline(
      world->loop(0).Now() + 10ms,
      runtime::RunBlocking(&world->blocking(), &Spin, runtime::Blocks::kLong)))));
}

// Computes until its account has become a report.
Task<bool> ComputeLong() {
  while (runtime::CurrentAccount()->priority() == runtime::Priority::kShort) runtime::Interrupted();
  const runtime::OnLoop on_loop;  // The account must outlive the work beside the loop.
  co_return true;
}

Task<bool> ComputeLongAtHelper(RealWorld* world) {
  const auto compute = [&throttle = runtime::ThrottleOf(&world->blocking())] {
    const runtime::Duration end = throttle.ThreadTime() + runtime::Account::kShortWorkMax;
    while (throttle.ThreadTime() <= end) continue;
    return true;
  };
  co_await runtime::RunBlocking(&world->blocking(), compute, runtime::Blocks::kForClient);
  co_return runtime::CurrentAccount()->priority() == runtime::Priority::kReport;
}

TEST(SessionLoopTest, WorkIsChargedWhereverItRuns) {
  const auto world = WorldWithSessionLoops();
  const auto becomes_report = [&world](Task<bool> task) {
    return world->RunUntilDone(runtime::RunOn(
        &world->loop(1), runtime::WithPriority(runtime::Priority::kShort, std::move(task))));
  };
  EXPECT_TRUE(becomes_report(ComputeLong()));
  EXPECT_TRUE(becomes_report(Independently(ComputeLong())));
  EXPECT_TRUE(becomes_report(ComputeLongAtHelper(world.get())));
}

// The loop can cancel the work only if that rests beside it, and the rest must then end.
Task<void> CancelWhenResting(const runtime::Account* account, runtime::CancelScope* work) {
  while (account->resting() == 0) (co_await runtime::SleepFor(1ms)).IgnoreError();
  work->Cancel();
}

Task<absl::Status> RestUntilCancelled() {
  runtime::Account account(runtime::Priority::kJob);
  account.RestUntil(runtime::Now() + std::chrono::hours(1));
  runtime::CancelScope work;
  work.set_account(&account);
  runtime::TaskScope watcher(Executor::Current());
  watcher.Spawn(CancelWhenResting(&account, &work));
  const absl::Status ended = co_await runtime::Under(&work, Independently(SpinAfterWaiting()));
  co_await watcher.Join();
  co_return ended;
}

TEST(SessionLoopTest, WorkRestsBesideItsLoopUntilItIsCancelled) {
  const auto world = WorldWithSessionLoops();
  EXPECT_TRUE(absl::IsCancelled(
      world->RunUntilDone(runtime::RunOn(&world->loop(1), RestUntilCancelled()))));
}

Task<bool> IsJobThatNeverRests() {
  const runtime::Account& account = *runtime::CurrentAccount();
  co_return account.priority() == runtime::Priority::kJob && !account.MayRest();
}

Task<bool> HandOver(Executor* loop) {
  co_return co_await runtime::RunOn(loop, runtime::KeepingPriority(IsJobThatNeverRests()));
}

// Its caller may hold locks that others wait for.
TEST(SessionLoopTest, WorkThatIsHandedOverKeepsItsClassButDoesNotRest) {
  const auto world = WorldWithSessionLoops();
  EXPECT_TRUE(world->RunUntilDone(
      runtime::WithPriority(runtime::Priority::kJob, HandOver(&world->loop(1)))));
}

// The world has one thread for clients. Its first work lasts until all others are queued.
Task<std::string> OrderAtHelper(RealWorld* world) {
  using runtime::Priority;
  std::atomic<bool> queued = false;
  std::string order;
  std::vector<Task<bool>> calls;
  for (const Priority priority :
       {Priority::kShort, Priority::kJob, Priority::kReport, Priority::kShort, Priority::kReport}) {
    const auto work = [&queued, &order, priority] {
      while (!queued) runtime::GiveWay();
      order += *runtime::kPriorityNames[priority];
      return true;
    };
    calls.push_back(runtime::WithPriority(
        priority, runtime::RunBlocking(&world->blocking(), work, runtime::Blocks::kForClient)));
  }
  calls.push_back(
      runtime::RunBlocking(&world->blocking(), [&queued] { return queued.exchange(true); }));
  co_await runtime::WhenAll(std::move(calls));
  co_return order;
}

TEST(SessionLoopTest, HelpersServeTheHigherClassesFirst) {
  const auto world = WorldWithSessionLoops();
  EXPECT_EQ(world->RunUntilDone(OrderAtHelper(world.get())), "ssrrj");
}

// Counts on `first` until it has borrowed that loop often. Returns the number of its increments.
Task<int> BorrowOrPost(Executor* first, int* counter) {
  const runtime::LoopBorrower borrower(first);
  const auto increment = [&] {
    EXPECT_EQ(&Executor::Current(), first);
    IncrementSlowly(counter);
  };
  int increments = 0;
  for (int borrowed = 0; borrowed < kRounds; ++increments) {
    if (borrower.TryRun(increment)) {
      ++borrowed;
    } else {
      co_await runtime::RunOn(first, IncrementHere(counter));
    }
  }
  co_return increments;
}

TEST(SessionLoopTest, ABorrowedLoopHasNoOtherOwner) {
  const auto world = WorldWithSessionLoops();
  int counter = 0;
  std::vector<Task<int>> tasks;
  for (const int loop : {1, 1, 2, 2}) {
    tasks.push_back(runtime::RunOn(&world->loop(loop), BorrowOrPost(&world->loop(0), &counter)));
  }
  int increments = 0;
  for (const int some : world->RunUntilDone(runtime::WhenAll(std::move(tasks)))) increments += some;
  EXPECT_EQ(counter, increments);
  EXPECT_GT(increments, 4 * kRounds) << "a task must suspend after a few calls";
}

// Posts an increment to `first`, and returns whether a plain call has come before it. A timer of
// that loop may spoil a try.
Task<bool> OvertakePost(Executor* first, int* counter) {
  const runtime::LoopBorrower borrower(first);
  bool overtook = false;
  for (int tries = 0; tries < 1000 && !overtook; ++tries) {
    const int before = *counter;
    first->Post([counter] { ++*counter; });
    borrower.TryRun([&] { overtook = *counter == before; });
    co_await runtime::RunOn(first, IncrementHere(counter));
    EXPECT_EQ(*counter, before + 2);
  }
  co_return overtook;
}

TEST(SessionLoopTest, ABorrowerOvertakesAPostWhichStillRuns) {
  const auto world = WorldWithSessionLoops();
  int counter = 0;
  EXPECT_TRUE(world->RunUntilDone(
      runtime::RunOn(&world->loop(1), OvertakePost(&world->loop(0), &counter))));
}

// Borrows `first` for a thousand computations, and returns their CPU time.
Task<runtime::Duration> ComputeAsGuest(Executor* first) {
  const runtime::LoopBorrower borrower(first);
  runtime::Duration used{};
  for (int left = 1000; left > 0; (co_await runtime::Yield()).IgnoreError()) {
    borrower.TryRun([&] {
      const runtime::Duration began = ReadClock(CLOCK_THREAD_CPUTIME_ID);
      while (ReadClock(CLOCK_THREAD_CPUTIME_ID) - began < 50us) continue;
      used += 50us;
      --left;
    });
  }
  co_return used;
}

TEST(SessionLoopTest, TheTimeOfABorrowerCountsForTheBorrowedLoop) {
  const auto world = WorldWithSessionLoops();
  const runtime::Duration used =
      world->RunUntilDone(runtime::RunOn(&world->loop(1), ComputeAsGuest(&world->loop(0))));
  EXPECT_GT(world->ReadProcessorTime().loops.at(0), 0.8 * used);
}

}  // namespace
}  // namespace real
