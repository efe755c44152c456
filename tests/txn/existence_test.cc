// Existence locks on rows whose commit is acknowledged, and not yet applied (TX-EXISTS).
#include <gtest/gtest.h>

#include "runtime/base/check.h"
#include "tests/txn/protocol_fixture.h"

namespace txn {
namespace {

using namespace std::chrono_literals;

class ExistenceLock : public Protocol {
 protected:
  ExistenceLock() : Protocol(LateOutcomes()) {}

  static TransactionClusterOptions LateOutcomes() {
    TransactionClusterOptions options{.universe = {.buggify = false}};
    options.shards.participant.outcome_delay_max = 200ms;
    return options;
  }

  // Whether a new transaction finds the key under an existence lock.
  bool Finds(int group, const Key& key) {
    Caller child = calls.Begin();
    const absl::StatusOr<proto::AccessReply> reply =
        calls.Lock(&child, group, {{PointRange(key), LockMode::kExistence}}, 1s, {key});
    CHECK(reply.ok()) << reply.status();
    return reply->cells(0).has_value();
  }
  bool IsPrepared(int group, const Caller& caller) {
    return calls.MachineAt(cluster.AwaitLeader(group), group).prepared().Find(caller.id) != nullptr;
  }
};

TEST_F(ExistenceLock, FindsARowWhoseInsertHasJustBeenAcknowledged) {
  const Caller parent = BeginInBothGroups();
  ASSERT_EQ(calls.Prepare(parent, 2, /*coordinator=*/1, {Put("k", "1")}), absl::OkStatus());
  ASSERT_EQ(calls.Commit(parent, 1, {Put("a", "1")}, {2}).status(), absl::OkStatus());
  ASSERT_TRUE(IsPrepared(2, parent));
  EXPECT_TRUE(Finds(2, "k"));
  EXPECT_TRUE(Finds(1, "a"));
}

TEST_F(ExistenceLock, DoesNotWaitForAPreparedUpdate) {
  MustCommit(2, {Put("k", "0")});
  const Caller writer = BeginInBothGroups();
  ASSERT_EQ(calls.Prepare(writer, 2, /*coordinator=*/1, {Put("k", "1")}), absl::OkStatus());
  calls.AwaitPrepared(writer, 2);
  EXPECT_TRUE(Finds(2, "k"));
  EXPECT_FALSE(cluster.universe().probes().contains("txn.existence_waits_for_insert"));
}

TEST_F(ExistenceLock, WaitsOnlyAWhileForAnInsertInDoubt) {
  const Caller parent = BeginInBothGroups();
  ASSERT_EQ(calls.Prepare(parent, 2, /*coordinator=*/1, {Put("k", "1")}), absl::OkStatus());
  calls.AwaitPrepared(parent, 2);
  EXPECT_FALSE(Finds(2, "k"));
  EXPECT_TRUE(IsPrepared(2, parent));
}

}  // namespace
}  // namespace txn
