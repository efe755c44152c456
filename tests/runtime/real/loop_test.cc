// Tests the real event loops: the order of posts and timers, work across loops, and shutdown.
#include "runtime/real/threads/loop.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/eventfd.h>
#include <sys/resource.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "runtime/admission/account.h"
#include "runtime/real/real_world.h"
#include "runtime/real/threads/socket_watch.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/blocking.h"
#include "tests/runtime/real/test_world.h"

namespace real {
namespace {

using namespace std::chrono_literals;
using runtime::Duration;
using runtime::Executor;
using runtime::MonotonicTime;
using runtime::Task;
using testing::ElementsAre;

Task<std::vector<int>> PostInOrder(Executor* loop) {
  std::vector<int> seen;
  runtime::Event all_run;
  for (int i = 0; i < 5; ++i) {
    loop->Post([&seen, &all_run, i] {
      seen.push_back(i);
      if (i == 4) all_run.Set();
    });
  }
  (void)co_await all_run.Wait();
  co_return seen;
}

TEST(Loop, RunsPostsInTheOrderTheyCame) {
  auto world = TestWorld();
  EXPECT_THAT(world->RunUntilDone(PostInOrder(&world->loop(0))), ElementsAre(0, 1, 2, 3, 4));
}

Task<void> Sleeper(MonotonicTime until, int name, std::vector<int>* woken) {
  (void)co_await runtime::SleepUntil(until);
  woken->push_back(name);
}

Task<std::vector<int>> SleepInDisorder() {
  std::vector<int> woken;
  const MonotonicTime now = Executor::Current().Now();
  runtime::TaskScope scope(Executor::Current());
  for (const int i : {3, 1, 4, 2, 0}) scope.Spawn(Sleeper(now + i * 2ms, i, &woken));
  co_await scope.Join();
  co_return woken;
}

TEST(Loop, WakesSleepersInTheOrderOfTheirTimes) {
  EXPECT_THAT(TestWorld()->RunUntilDone(SleepInDisorder()), ElementsAre(0, 1, 2, 3, 4));
}

Task<bool> SleepReachesItsTime() {
  const MonotonicTime until = Executor::Current().Now() + 3ms;
  (void)co_await runtime::SleepUntil(until);
  co_return Executor::Current().Now() >= until;
}

TEST(Loop, NeverWakesEarly) {
  auto world = TestWorld();
  for (int i = 0; i < 20; ++i) EXPECT_TRUE(world->RunUntilDone(SleepReachesItsTime()));
}

Task<int> WhichLoop(RealWorld* world) { co_return &Executor::Current() == &world->loop(1) ? 1 : 0; }

Task<std::vector<int>> ThereAndBack(RealWorld* world) {
  std::vector<int> loops;
  loops.push_back(co_await runtime::RunOn(&world->loop(1), WhichLoop(world)));
  loops.push_back(co_await WhichLoop(world));
  co_return loops;
}

TEST(Loop, RunsTasksOfOtherLoopsAndBringsTheirResultsBack) {
  auto world = TestWorld();
  EXPECT_THAT(world->RunUntilDone(ThereAndBack(world.get())), ElementsAre(1, 0));
}

Task<absl::Status> WaitForNothing() {
  runtime::Event never;
  co_return co_await never.Wait();
}

Task<absl::Status> CancelOnAnotherLoop(RealWorld* world) {
  co_return co_await runtime::WithTimeout(5ms, runtime::RunOn(&world->loop(1), WaitForNothing()));
}

TEST(Loop, CancellationReachesTasksOnOtherLoops) {
  auto world = TestWorld();
  EXPECT_EQ(world->RunUntilDone(CancelOnAnotherLoop(world.get())).code(),
            absl::StatusCode::kDeadlineExceeded);
}

// Posts, timers and tasks must all make progress while they compete for the loop.
Task<bool> PostsTimersAndTasksSideBySide() {
  bool stop = false;
  int posts = 0;
  std::function<void()> post_again = [&] {
    ++posts;
    Executor& loop = Executor::Current();
    if (!stop) loop.Post([&post_again] { post_again(); });
  };
  post_again();
  for (int i = 0; i < 50; ++i) {
    (void)co_await runtime::SleepFor(100us);
    (void)co_await runtime::Yield();
  }
  stop = true;
  (void)co_await runtime::SleepFor(1ms);  // Wait until the last post has run.
  co_return posts > 50;
}

TEST(Loop, StarvesNobody) {
  auto world = TestWorld();
  EXPECT_TRUE(world->RunUntilDone(PostsTimersAndTasksSideBySide()));
}

Task<bool> BlockSideBySide(RealWorld* world) {
  // More calls than helper threads: each waits for its turn, and all end.
  std::vector<Task<int>> calls;
  for (int i = 0; i < 20; ++i) {
    calls.push_back(runtime::RunBlocking(&world->blocking(), [i] { return i; }));
  }
  const std::vector<int> results = co_await runtime::WhenAll(std::move(calls));
  bool right = true;
  for (int i = 0; i < 20; ++i) right = right && results[static_cast<size_t>(i)] == i;
  co_return right;
}

Task<void> Bring(std::vector<std::string>* order) {
  for (int i = 0; i < 10; ++i) (void)co_await runtime::Yield();
  order->push_back("brought");
}

Task<void> GatherOnce(std::vector<std::string>* order) {
  (void)co_await runtime::Gather();
  order->push_back("gathered");
}

Task<std::vector<std::string>> GatherWhatOthersBring() {
  std::vector<std::string> order;
  runtime::TaskScope scope(Executor::Current());
  scope.Spawn(GatherOnce(&order));
  scope.Spawn(Bring(&order));
  co_await scope.Join();
  co_return order;
}

TEST(Loop, RunsOtherWorkBeforeABatchingTask) {
  EXPECT_THAT(TestWorld()->RunUntilDone(GatherWhatOthersBring()),
              ElementsAre("brought", "gathered"));
}

Task<void> BringUntil(const std::vector<std::string>* gathered) {
  while (gathered->empty()) (void)co_await runtime::Yield();
}

Task<void> GatherFromWhoNeverRests() {
  std::vector<std::string> gathered;
  runtime::TaskScope scope(Executor::Current());
  scope.Spawn(GatherOnce(&gathered));
  scope.Spawn(BringUntil(&gathered));
  co_await scope.Join();
}

TEST(Loop, DoesNotStarveABatchingTask) { TestWorld()->RunUntilDone(GatherFromWhoNeverRests()); }

TEST(HelperThreads, RunMoreCallsThanThereAreThreads) {
  auto world = TestWorld();
  EXPECT_TRUE(world->RunUntilDone(BlockSideBySide(world.get())));
}

// More long calls than there are threads, none of which ends before a short one has run.
Task<bool> BlockForLong(RealWorld* world) {
  std::atomic<bool> written = false;
  std::vector<Task<bool>> calls;
  for (int i = 0; i < 20; ++i) {
    calls.push_back(runtime::RunBlocking(
        &world->blocking(),
        [&written] {
          while (!written) runtime::GiveWay();
          return true;
        },
        runtime::Blocks::kLong));
  }
  calls.push_back(
      runtime::RunBlocking(&world->blocking(), [&written] { return !written.exchange(true); }));
  const std::vector<bool> ended = co_await runtime::WhenAll(std::move(calls));
  co_return std::all_of(ended.begin(), ended.end(), [](bool one) { return one; });
}

TEST(HelperThreads, ShortWorkDoesNotWaitForLongWork) {
  auto world = TestWorld();
  EXPECT_TRUE(world->RunUntilDone(BlockForLong(world.get())));
}

Task<int> Release(std::atomic<bool>* released) {
  *released = true;
  co_return 0;
}

// Queues lookups of clients and then a write, while the only helper is held. Returns how many of
// those lookups had begun before the write.
Task<int> CountLookupsBeforeAWrite(RealWorld* world) {
  std::atomic<bool> released = false;
  std::atomic<int> lookups = 0;
  const auto look_up = [&] {
    while (!released) runtime::GiveWay();
    return ++lookups;
  };
  std::vector<Task<int>> calls;
  calls.reserve(22);
  for (int i = 0; i < 20; ++i) {
    calls.push_back(runtime::WithPriority(runtime::Priority::kShort,
                                          runtime::RunBlocking(&world->blocking(), look_up)));
  }
  calls.push_back(runtime::RunBlocking(&world->blocking(), [&] { return lookups.load(); }));
  calls.push_back(Release(&released));
  co_return (co_await runtime::WhenAll(std::move(calls)))[20];
}

TEST(HelperThreads, AWriteOfTheNodePassesTheLookupsOfClients) {
  RealWorldOptions options = TestOptions();
  options.helper_threads = 1;
  auto world = TestWorld(std::move(options));
  EXPECT_LE(world->RunUntilDone(CountLookupsBeforeAWrite(world.get())), 1);
}

TEST(HelperThreads, OnlyBackgroundWorkHasALowPriority) {
  auto world = TestWorld();
  const auto own_niceness = [] { return getpriority(PRIO_PROCESS, 0); };
  const auto niceness_of = [&](runtime::Blocks blocks) {
    return world->RunUntilDone(runtime::RunBlocking(&world->blocking(), own_niceness, blocks));
  };
  EXPECT_EQ(niceness_of(runtime::Blocks::kForClient), own_niceness());
  EXPECT_GE(niceness_of(runtime::Blocks::kLong), 10);
}

Task<bool> BlockUnderACancelledScope(RealWorld* world) {
  runtime::CancelScope scope;
  scope.Cancel();
  co_return co_await runtime::Under(&scope,
                                    runtime::RunBlocking(&world->blocking(), [] { return true; }));
}

TEST(HelperThreads, FinishTheirWorkWhenTheCallerIsCancelled) {
  auto world = TestWorld();
  EXPECT_TRUE(world->RunUntilDone(BlockUnderACancelledScope(world.get())));
}

// Runs `work` through RunBriefly(), and returns whether it ran inline on the loop.
Task<bool> RunsOnLoop(RealWorld* world, void (*work)()) {
  return runtime::RunBlocking(
      &world->blocking(),
      [work] {
        work();
        return Executor::CurrentOrNull() != nullptr;
      },
      runtime::Blocks::kSeldom);
}

// Uses the CPU for a few milliseconds without blocking.
void Compute() {
  for (std::atomic<int> left = 5'000'000; left > 0; --left) continue;
}

void WaitForAnother() { std::async(std::launch::async, &Compute).get(); }

Task<bool> BriefWorkLeavesTheLoopWhenItWaits(RealWorld* world) {
  while (co_await RunsOnLoop(world, &WaitForAnother)) continue;
  co_return true;
}

int64_t TimesBlocked() {
  rusage usage{};
  getrusage(RUSAGE_THREAD, &usage);
  return usage.ru_nvcsw;
}

Task<bool> BriefWorkStaysThoughItTakesLong(RealWorld* world) {
  int in_a_row = 0;
  for (int round = 0; round < 100 && in_a_row < 5; ++round) {
    const int64_t before = TimesBlocked();
    if (!co_await RunsOnLoop(world, &Compute)) co_return false;
    in_a_row = TimesBlocked() == before ? in_a_row + 1 : 0;
    // A page fault can block the thread too. The helpers then rightly take over for 100 ms.
    if (in_a_row == 0) (co_await runtime::SleepFor(std::chrono::milliseconds(100))).IgnoreError();
  }
  co_return in_a_row == 5;
}

TEST(HelperThreads, TakeOverBriefWorkOnlyIfItBlocks) {
  auto world = TestWorld();
  EXPECT_TRUE(world->RunUntilDone(BriefWorkStaysThoughItTakesLong(world.get())));
  EXPECT_TRUE(world->RunUntilDone(BriefWorkLeavesTheLoopWhenItWaits(world.get())));
}

TEST(Loop, ManyThreadsPostAndNothingIsLost) {
  auto world = TestWorld();
  constexpr int kPosts = 2000;
  std::atomic<int> left = 4 * kPosts;
  std::promise<void> done;
  std::vector<std::thread> threads;
  for (int i = 0; i < 4; ++i) {
    threads.emplace_back([&] {
      for (int j = 0; j < kPosts; ++j) {
        world->loop(j % 2).Post([&] {
          if (--left == 0) done.set_value();
        });
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  done.get_future().wait();
}

// Like gRPC's threads, these threads run the loop themselves through Deliver().
TEST(Loop, OutsideThreadsRunItOneAtATime) {
  Loop loop(/*seed=*/1);
  ASSERT_TRUE(loop.Start().ok());
  constexpr int kPieces = 5000;
  int count = 0;  // Accessed only on the loop, so it needs no lock.
  std::promise<void> done;
  std::vector<std::thread> guests;
  for (int i = 0; i < 4; ++i) {
    guests.emplace_back([&] {
      for (int j = 0; j < kPieces; ++j) {
        loop.Deliver([&] {
          if (++count == 4 * kPieces) done.set_value();
        });
      }
    });
  }
  for (std::thread& guest : guests) guest.join();
  done.get_future().wait();
  loop.Stop();
  loop.DropAll([] {});
}

Task<void> NoteReadable(int fd, bool patient, std::string* order) {
  SocketWatch watch(&Loop::Current(), fd);
  watch.SetPatient(patient);
  watch.Drained();
  EXPECT_TRUE((co_await watch.Readable()).ok());
  *order += patient ? 'p' : '!';
}

// Makes descriptors readable in this order, and returns the order in which their tasks wake.
Task<std::string> WakeReaders(std::string kinds, bool busy) {
  std::deque<FileDescriptor> files;
  std::string order;
  runtime::TaskScope readers(Executor::Current());
  for (const char kind : kinds) {
    const int fd = files.emplace_back(eventfd(1, EFD_CLOEXEC)).number();
    readers.Spawn(NoteReadable(fd, kind == 'p', &order));
  }
  while (busy && order.size() < kinds.size()) (co_await runtime::Yield()).IgnoreError();
  co_await readers.Join();
  co_return order;
}

TEST(Loop, ServesPatientSocketsLastAndStarvesNone) {
  const auto world = TestWorld();
  const std::string crowd(50, 'p');  // One turn starts all readers, so one poll finds them all.
  for (const bool busy : {false, true})
    EXPECT_EQ(world->RunUntilDone(WakeReaders(crowd + "!", busy)), "!" + crowd);
}

TEST(Loop, DropsWorkUnrunWhenItHasStopped) {
  auto owned = std::make_shared<int>(1);
  Loop loop(/*seed=*/1);
  ASSERT_TRUE(loop.Start().ok());
  loop.Stop();
  loop.Post([owned] { FAIL() << "a stopped loop ran something"; });
  loop.Deliver([owned] { FAIL() << "a stopped loop ran something"; });
  loop.DropAll([] {});
  EXPECT_EQ(owned.use_count(), 1);
}

}  // namespace
}  // namespace real
