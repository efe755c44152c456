// Tests coroutines that wait for locks in LeaderLocks.
#include "txn/leader/leader_locks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "runtime/tasks/task_scope.h"
#include "tests/runtime/inline_executor.h"

namespace txn {
namespace {

using runtime::Duration;
using runtime::Task;
using namespace std::chrono_literals;

constexpr storage::GroupId kGroup{1};

TransactionId Id(uint64_t sequence) {
  return {.begun = runtime::Timestamp(1'000 + static_cast<int64_t>(sequence)),
          .gateway = runtime::NodeId(1),
          .sequence = sequence};
}

Task<void> Acquire(LeaderLocks* locks, TransactionId id, absl::Status* answer) {
  *answer =
      (co_await locks->Acquire({}, id, Age::Of(id), {{{"a", "b"}, LockMode::kExclusive}}, 10s))
          .status();
}

TEST(LeaderLocksTest, ATransactionThatEndsRightAfterAGrantHoldsNoLock) {
  runtime::InlineExecutor executor;
  executor.Do([&] {
    LeaderLocks locks(kGroup, {}, PrintKeys);
    locks.Begin({}, {});
    runtime::TaskScope scope(executor);
    absl::Status first = absl::UnknownError("no answer");
    absl::Status second = first;
    scope.Spawn(Acquire(&locks, Id(1), &first));
    scope.Spawn(Acquire(&locks, Id(2), &second));
    executor.Run();
    EXPECT_EQ(first, absl::OkStatus());
    EXPECT_EQ(second.message(), "no answer");
    // Release both before the waiter resumes, as when both miss their keep-alives.
    locks.Release(Id(1));
    locks.Release(Id(2));
    executor.Run();
    EXPECT_THAT(second.message(), ::testing::HasSubstr("ended while it waited for a lock"));
  });
}

// A commit can arrive just before leadership ends, and request its locks just after.
TEST(LeaderLocksTest, ARequestAfterTheBallotEndsGetsNoLock) {
  runtime::InlineExecutor executor;
  executor.Do([&] {
    LeaderLocks locks(kGroup, {}, PrintKeys);
    runtime::TaskScope scope(executor);
    absl::Status without = absl::UnknownError("no answer");
    absl::Status later = without;
    locks.Begin({}, {});
    locks.End();
    scope.Spawn(Acquire(&locks, Id(1), &without));
    executor.Run();
    EXPECT_THAT(without.message(), ::testing::HasSubstr("changed its leader"));
    locks.Begin({.round = 2, .replica = {}}, {});
    scope.Spawn(Acquire(&locks, Id(2), &later));
    executor.Run();
    EXPECT_THAT(later.message(), ::testing::HasSubstr("changed its leader"));
    EXPECT_TRUE(locks.table().HeldBy(Id(2)).empty());
  });
}

}  // namespace
}  // namespace txn
