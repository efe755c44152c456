// Tests the search for deadlocks among advisory locks against one that lists every wait.
#include "sql/engine/coordination/advisory_queue.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include "runtime/base/random.h"

namespace sql {
namespace {

bool ClosesDeadlockByAllWaits(const AdvisoryRequest& request, const AdvisoryQueues& queues,
                              RowLockWaits waits) {
  for (const auto& [key, queue] : queues) {
    for (const AdvisoryRequest& waiter : queue) {
      if (waiter.granted || waiter > request) continue;
      for (const AdvisoryRequest& blocker : BlockersOf(waiter, queue))
        waits.emplace(NodeAndProcess(0, waiter.process_id), NodeAndProcess(0, blocker.process_id));
    }
  }
  const NodeAndProcess origin(0, request.process_id);
  for (std::vector<NodeAndProcess> reached = {origin}; !reached.empty();) {
    const NodeAndProcess waiter = reached.back();
    reached.pop_back();
    while (const auto edge = waits.extract(waiter)) {
      if (edge.mapped() == origin) return true;
      reached.push_back(edge.mapped());
    }
  }
  return false;
}

TEST(AdvisoryQueueTest, TheSearchFindsTheSameDeadlocksAsOneOverAllWaits) {
  runtime::Random random(1);
  const auto below = [&random](uint64_t end) { return static_cast<int32_t>(random.Next() % end); };
  int deadlocks = 0;
  int others = 0;
  for (int trial = 0; trial < 2000; ++trial) {
    AdvisoryQueues queues;
    for (uint64_t number = 0; number < 10; ++number) {
      queues[{.number = random.Next() % 3}].push_back({.since = below(20),
                                                       .number = number,
                                                       .process_id = below(8),
                                                       .shared = below(2) == 0,
                                                       .granted = below(3) == 0});
    }
    const RowLockWaits rows = {{NodeAndProcess(0, below(8)), NodeAndProcess(0, below(8))}};
    const AdvisoryQueue stuck = StuckWaitersOf(queues);
    for (const auto& [key, queue] : queues) {
      const AdvisoryQueue unblocked = UnblockedOf(queue);
      for (const AdvisoryRequest& request : queue) {
        ASSERT_EQ(std::ranges::count(unblocked, request) > 0, BlockersOf(request, queue).empty());
        if (request.granted) continue;
        if (ClosesDeadlock(request, queues)) ASSERT_EQ(std::ranges::count(stuck, request), 1);
        const bool closes = ClosesDeadlockByAllWaits(request, queues, rows);
        ASSERT_EQ(ClosesDeadlock(request, queues, rows), closes) << "trial " << trial;
        ++(closes ? deadlocks : others);
      }
    }
  }
  EXPECT_GT(deadlocks, 500);
  EXPECT_GT(others, 500);
}

// This queue has a billion waits, which no machine could list.
TEST(AdvisoryQueueTest, TheSearchPassesALongQueueWithoutListingItsWaits) {
  constexpr int32_t kSessions = 50'000;
  AdvisoryQueues queues;
  AdvisoryQueue& queue = queues[{}];
  for (int32_t i = 0; i < kSessions; ++i) {
    queue.push_back(
        {.since = i, .number = static_cast<uint64_t>(i), .process_id = i, .granted = i == 0});
  }
  EXPECT_EQ(UnblockedOf(queue), AdvisoryQueue{queue.front()});
  EXPECT_EQ(StuckWaitersOf(queues), AdvisoryQueue());
  EXPECT_FALSE(ClosesDeadlock(queue.back(), queues));
  const RowLockWaits rows = {{NodeAndProcess(0, 0), NodeAndProcess(0, kSessions - 1)}};
  EXPECT_TRUE(ClosesDeadlock(queue.back(), queues, rows));
}

}  // namespace
}  // namespace sql
