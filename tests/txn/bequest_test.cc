// A leader that hands over before it has served loses no locks, and revives none (TX-BEQUEST).
#include <gtest/gtest.h>

#include <memory>
#include <optional>

#include "paxos/group.h"
#include "tests/txn/protocol_fixture.h"
#include "txn/leader/shard.h"

namespace txn {
namespace {

using storage::GroupId;

class EarlyHandOver : public Protocol {
 protected:
  // The replica applies nothing from now on, so it cannot serve.
  void HoldBack(int node, int group) {
    cluster.Begin(node, KeepResult(Group(node, group)->HoldApplying(), Ignored()));
  }
  void BeginHandOver(int group, int from, int to) {
    const paxos::ReplicaId successor = Group(to, group)->replica().self();
    cluster.Begin(from, KeepResult(Group(from, group)->Abdicate(successor), Ignored()));
  }
  // Waits until `from` is elected, and lets it hand over. Returns whether `to` then has the lock.
  bool PassesOn(int group, int from, int to, const Caller& caller, const Key& key) {
    CHECK(cluster.RunUntil(
        [&] { return Group(from, group)->replica().leading_ballot().has_value(); }));
    BeginHandOver(group, from, to);
    CHECK(cluster.RunUntil([&] {
      CHECK(!Group(from, group)->leading()) << "it has served";
      return Group(to, group)->leading().has_value();
    }));
    Shard* const shard = cluster.program(to)->shards().FindShard(Group(to, group)->id());
    return shard->participant().lock_table()->Holds(caller.id,
                                                    {PointRange(key), LockMode::kExclusive});
  }

  static std::shared_ptr<std::optional<absl::Status>> Ignored() {
    return std::make_shared<std::optional<absl::Status>>();
  }
};

TEST_F(EarlyHandOver, PassesOnTheLocksOfThePredecessor) {
  const int first = cluster.AwaitLeader(1);
  const int second = cluster.FollowerOf(1);
  Caller caller = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&caller, 1, "a").ok());
  HoldBack(second, 1);
  BeginHandOver(1, first, second);
  EXPECT_TRUE(PassesOn(1, second, first, caller, "a"));
  EXPECT_EQ(calls.Commit(caller, 1, {Put("a", "1")}).status(), absl::OkStatus());
}

TEST_F(EarlyHandOver, PassesOnNoLocksFromBeforeAnotherLeader) {
  const int first = cluster.AwaitLeader(1);
  const int second = cluster.FollowerOf(1);
  const int third = 6 - first - second;
  Caller caller = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&caller, 1, "a").ok());
  // The successor gets the locks, but another replica wins the election, and overwrites the row.
  BeginHandOver(1, first, second);
  ASSERT_TRUE(cluster.RunUntil([&] { return Group(second, 1)->replica().standing(); }));
  const auto id = [](int node) { return runtime::NodeId(static_cast<uint32_t>(node)); };
  cluster.universe().Partition({{id(second)}, {id(first), id(third)}});
  ASSERT_TRUE(
      cluster.RunUntil([&] { return Group(first, 1)->leading() || Group(third, 1)->leading(); }));
  cluster.universe().Heal();
  cluster.RunFor(std::chrono::seconds(1));
  MustCommit(1, {Put("a", "1")});
  const int winner = cluster.AwaitLeader(1);
  ASSERT_NE(winner, second);
  HoldBack(second, 1);
  BeginHandOver(1, winner, second);
  EXPECT_FALSE(PassesOn(1, second, winner, caller, "a"));
}

TEST_F(EarlyHandOver, PassesOnTheLocksOfASplit) {
  constexpr int kNewShard = 100;
  const int first = cluster.AwaitLeader(1);
  const int second = cluster.FollowerOf(1);
  Caller caller = calls.Begin();
  ASSERT_TRUE(calls.LockKey(&caller, 1, "g").ok());
  const SplitOrder order{1, "g", GroupId(kNewShard)};
  cluster.Begin(first,
                KeepResult(cluster.program(first)->shards().Split(GroupId(1), order), Ignored()));
  ASSERT_TRUE(cluster.RunUntil(
      [&] { return Group(first, kNewShard) && Group(first, kNewShard)->current(); }));
  HoldBack(first, kNewShard);
  ASSERT_TRUE(cluster.RunUntil([&] { return Group(second, kNewShard) != nullptr; }));
  EXPECT_TRUE(PassesOn(kNewShard, first, second, caller, "g"));
}

}  // namespace
}  // namespace txn
