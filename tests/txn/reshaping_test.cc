// Tests the errors for invalid split and merge orders.
#include "txn/leader/reshaping.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>

#include "tests/txn/protocol_fixture.h"
#include "txn/leader/shard.h"

namespace txn {
namespace {

using ::testing::HasSubstr;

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

}  // namespace
}  // namespace txn
