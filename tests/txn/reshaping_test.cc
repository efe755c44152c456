// Tests which split and merge orders are refused, and with which errors.
#include "txn/leader/reshaping.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "tests/txn/protocol_fixture.h"
#include "txn/leader/shard.h"

namespace txn {
namespace {

using ::testing::HasSubstr;
using namespace std::chrono_literals;

paxos::Configuration On(std::vector<uint32_t> nodes) {
  std::vector<runtime::NodeId> ids(nodes.begin(), nodes.end());
  return paxos::Configuration::Initial(ids);
}

TEST(ReshapingTest, InvalidSplitsAreRefusedWithAReason) {
  const ShardDescriptor shard{.keys = {"c", "m"}, .generation = 4};
  struct Case {
    SplitOrder order;
    absl::StatusCode code;
    const char* says;
  };
  const Case cases[] = {
      {{4, "f", GroupId(9)}, absl::StatusCode::kOk, ""},
      {{3, "f", GroupId(9)}, absl::StatusCode::kFailedPrecondition, "it is of generation 4 now"},
      {{4, "c", GroupId(9)}, absl::StatusCode::kInvalidArgument, "begins at this key already"},
      {{4, "m", GroupId(9)}, absl::StatusCode::kInvalidArgument, "a key that it does not have"},
      {{4, "a", GroupId(9)}, absl::StatusCode::kInvalidArgument, "a key that it does not have"},
      {{4, "f", GroupId(9), {"f", "h"}}, absl::StatusCode::kOk, ""},
      {{4, "f", GroupId(9), {"p", "t"}}, absl::StatusCode::kInvalidArgument, "none of the keys"},
      {{4, "f", GroupId(7)}, absl::StatusCode::kInvalidArgument, "with a new number"},
      {{4, "f", GroupId()}, absl::StatusCode::kInvalidArgument, "with a new number"},
  };
  for (const Case& one : cases) {
    const absl::Status checked = CheckSplit(GroupId(7), shard, one.order);
    EXPECT_EQ(checked.code(), one.code) << checked;
    EXPECT_THAT(std::string(checked.message()), HasSubstr(one.says));
  }
}

TEST(ReshapingTest, InvalidMergesAreRefusedWithAReason) {
  const ShardDescriptor left{.keys = {"c", "m"}, .generation = 4};
  const ShardDescriptor right{.keys = {"m", "t"}, .generation = 2};
  const ShardDescriptor far{.keys = {"t", ""}, .generation = 2};
  const paxos::Configuration three = On({1, 2, 3});
  const paxos::Configuration turned = On({3, 1, 2});
  const paxos::Configuration others = On({1, 2, 4});
  struct Case {
    const ShardDescriptor& right;
    const paxos::Configuration& members;
    MergeOrder order;
    absl::StatusCode code;
    const char* says;
  };
  const Case cases[] = {
      {right, turned, {4, GroupId(9), 2}, absl::StatusCode::kOk, ""},
      {right,
       three,
       {5, GroupId(9), 2},
       absl::StatusCode::kFailedPrecondition,
       "shard 7 has changed"},
      {right,
       three,
       {4, GroupId(9), 1},
       absl::StatusCode::kFailedPrecondition,
       "shard 9 has changed"},
      {far, three, {4, GroupId(9), 2}, absl::StatusCode::kInvalidArgument, "does not begin where"},
      {right,
       others,
       {4, GroupId(9), 2},
       absl::StatusCode::kFailedPrecondition,
       "on the same nodes"},
  };
  for (const Case& one : cases) {
    const absl::Status checked =
        CheckMerge({GroupId(7), left, three}, {GroupId(9), one.right, one.members}, one.order,
                   /*range_sets=*/false);
    EXPECT_EQ(checked.code(), one.code) << checked;
    EXPECT_THAT(std::string(checked.message()), HasSubstr(one.says));
  }
  EXPECT_TRUE(CheckMerge({GroupId(7), left, three}, {GroupId(9), far, three}, {4, GroupId(9), 2},
                         /*range_sets=*/true)
                  .ok());
}

// SH-FENCE: the sender learns that its order had no effect, so it may plan it again.
TEST_F(Protocol, ASplitDuringAnotherIsRefusedAsOutdated) {
  const int leader = cluster.AwaitLeader(1);
  ShardServer& shards = cluster.program(leader)->shards();
  const auto first = std::make_shared<std::optional<absl::Status>>();
  cluster.Begin(leader, KeepResult(shards.Split(GroupId(1), {1, "g", GroupId(100)}), first));
  const Participant& parent = shards.FindShard(GroupId(1))->participant();
  ASSERT_TRUE(cluster.RunUntil([&] { return parent.closed().has_value(); }));
  EXPECT_EQ(cluster.Await(leader, shards.Split(GroupId(1), {1, "c", GroupId(101)})),
            absl::FailedPreconditionError("shard 1 is being split at another key"));
  ASSERT_TRUE(cluster.RunUntil([&] { return first->has_value(); }));
  EXPECT_EQ(*first, absl::OkStatus());
  EXPECT_EQ(cluster.Await(leader, shards.Split(GroupId(1), {2, "c", GroupId(102)})),
            absl::OkStatus());
}

// SH-SPLIT: a replica that fetches a snapshot votes in the parent, but cannot apply a split.
class SlowSnapshots : public Protocol {
 protected:
  SlowSnapshots() : Protocol(Options()) {
    for (int row = 0; row < 100; ++row)
      MustCommit(1, {Put(absl::StrCat("a", row), std::string(1000, 'x'))});
  }

  static TransactionClusterOptions Options() {
    TransactionClusterOptions options;
    options.host.log_retained_bytes = 0;
    options.host.log_given_bytes_max = 0;
    options.host.snapshot_chunk_bytes_max = 1000;
    options.host.copied_bytes_per_second = 4000;
    return options;
  }
  // Keeps the node down until the log has moved on, and returns when it installs a snapshot.
  void LeaveBehind(int node) {
    cluster.world(node).Crash();
    for (int second = 0; second < 3; ++second) {
      MustCommit(1, {Put("b", "1")});
      cluster.RunFor(1s);
    }
    cluster.world(node).Restart();
    ASSERT_TRUE(cluster.RunUntil([&] { return cluster.IsOpen(node) && Installs(node); }));
  }
  bool Installs(int node) { return Group(node, 1)->begun_snapshot() != 0; }
  absl::Status Split() {
    const SplitOrder order{1, "g", GroupId(kChild)};
    return *cluster.Await(leader_, cluster.program(leader_)->shards().Split(GroupId(1), order));
  }
  bool ChildServesSoon() {
    cluster.RunFor(3s);
    return Group(leader_, kChild) != nullptr && Group(leader_, kChild)->leading();
  }
  // Expects that the parent keeps its keys until `node` has its snapshot, and is split then.
  void ExpectSplitOnlyAfterSnapshotOf(int node) {
    const absl::Status refused = Split();
    ASSERT_TRUE(Installs(node));
    ASSERT_TRUE(absl::IsFailedPrecondition(refused)) << refused;
    EXPECT_THAT(std::string(refused.message()), HasSubstr("need a snapshot"));
    MustCommit(1, {Put("g", "1")});
    ASSERT_TRUE(cluster.RunUntil([&] {
      return !Installs(node) && Group(node, 1)->applied() == Group(leader_, 1)->applied();
    }));
    EXPECT_EQ(Split(), absl::OkStatus());
    EXPECT_TRUE(ChildServesSoon());
  }

  static constexpr int kChild = 100;
  const int leader_ = cluster.AwaitLeader(1);
  const int first_ = cluster.FollowerOf(1);
  const int second_ = cluster.FollowerOf(1, first_);
};

TEST_F(SlowSnapshots, ASplitIsRefusedWhileBothFollowersFetchOne) {
  LeaveBehind(first_);
  LeaveBehind(second_);
  ExpectSplitOnlyAfterSnapshotOf(first_);
}

TEST_F(SlowSnapshots, ASplitIsRefusedWhileOneFollowerFetchesOneAndTheOtherIsDown) {
  LeaveBehind(first_);
  cluster.world(second_).Crash();
  ExpectSplitOnlyAfterSnapshotOf(first_);
}

TEST_F(SlowSnapshots, ASplitDoesNotWaitForAMinority) {
  LeaveBehind(first_);
  EXPECT_EQ(Split(), absl::OkStatus());
  EXPECT_TRUE(ChildServesSoon());
  EXPECT_TRUE(Installs(first_));
}

}  // namespace
}  // namespace txn
