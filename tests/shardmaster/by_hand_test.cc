// Tests the validation of operators' manual requests, and its error messages.
#include "shardmaster/kernel/by_hand.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/shardmaster/followed_picture.h"

namespace shardmaster {
namespace {

using runtime::NodeId;
using storage::GroupId;
using testing::HasSubstr;

// Shards 1 to 3 on nodes 1 to 3, in zones a to c; node 4 is in zone a, too.
Picture Four() {
  Picture picture = FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, 3);
  picture.nodes = {On(1, "a"), On(2, "b"), On(3, "c"), On(4, "a")};
  return picture;
}

TEST(ByHandTest, AValidRequestBecomesAnOrder) {
  const Picture picture = Four();
  const absl::StatusOr<Order> split = SplitAt(picture, KeyOf(1) + "5");
  ASSERT_TRUE(split.ok()) << split.status();
  EXPECT_EQ(split->group, GroupId(2));
  const absl::StatusOr<Order> merge = MergeAt(picture, KeyOf(2));
  ASSERT_TRUE(merge.ok()) << merge.status();
  EXPECT_EQ(merge->group, GroupId(2));
  EXPECT_EQ(merge->other, GroupId(3));
  const absl::StatusOr<Order> lead = TransferLeader(picture, GroupId(1), NodeId(2));
  ASSERT_TRUE(lead.ok()) << lead.status();
  EXPECT_EQ(lead->replica, paxos::ReplicaId(2));
  EXPECT_TRUE(CheckMove(picture, {GroupId(1), NodeId(1), NodeId(4)}).ok());
  EXPECT_TRUE(CheckDrain(picture, NodeId(1)).ok());
  EXPECT_TRUE(CheckRules(picture, {.zones = {"a", "b"}, .leader_zone = "b"}).ok());
}

TEST(ByHandTest, AZoneCanBeDrainedUnlessSomeShardNeedsIt) {
  Picture picture = Four();
  picture.nodes.back().zone = "d";
  EXPECT_TRUE(CheckDrain(picture, NodeId(2)).ok());
  picture.places = {{.range = {}, .rules = {.zones = {"a", "b", "c"}}}};
  EXPECT_THAT(CheckDrain(picture, NodeId(2)).ToString(), HasSubstr("2 zones for 3 replicas"));
  EXPECT_TRUE(CheckDrain(picture, NodeId(4)).ok());
  picture.places = {{.range = {}, .rules = {.leader_zone = "b"}}};
  EXPECT_THAT(CheckDrain(picture, NodeId(2)).ToString(), HasSubstr("leader_zone"));
}

// UNAVAILABLE makes the caller retry until the shard has a leader.
TEST(ByHandTest, AShardWithoutALeaderIsUnavailable) {
  for (size_t lost = 0; lost < Four().shards.size(); ++lost) {
    Picture picture = Four();
    const GroupId group = picture.shards[lost].group;
    picture.shards.erase(picture.shards.begin() + static_cast<ptrdiff_t>(lost));
    const absl::Status lead = TransferLeader(picture, group, NodeId(2)).status();
    EXPECT_TRUE(absl::IsUnavailable(lead)) << lead;
    const absl::Status move = CheckMove(picture, {group, NodeId(1), NodeId(4)});
    EXPECT_TRUE(absl::IsUnavailable(move)) << move;
  }
}

TEST(ByHandTest, AnInvalidRequestGetsAnErrorWithARemedy) {
  const Picture picture = Four();
  Picture three = picture;
  three.nodes.pop_back();
  Picture apart = picture;
  apart.shards[2].configuration = paxos::Configuration::Initial({NodeId(1), NodeId(2), NodeId(4)});
  struct Case {
    absl::Status said;
    const char* wanted;
  };
  const Case cases[] = {
      {SplitAt(picture, KeyOf(1)).status(), "shard 2 begins at this key already: split it at"},
      {MergeAt(picture, KeyOf(1) + "5").status(),
       "no shard begins at this key, which is inside of"},
      {MergeAt(picture, KeyOf(0)).status(), "there is no shard before shard 1"},
      {MergeAt(apart, KeyOf(2)).status(),
       "shard 2 is on nodes 1, 2 and 3 and shard 3 on nodes 1, 2"},
      {TransferLeader(picture, GroupId(1), NodeId(9)).status(), "there are nodes 1, 2, 3 and 4"},
      {TransferLeader(picture, GroupId(1), NodeId(1)).status(), "node 1 leads shard 1 already"},
      {TransferLeader(picture, GroupId(1), NodeId(4)).status(), "it is on nodes 1, 2 and 3"},
      {CheckMove(picture, {GroupId(1), NodeId(1), NodeId(2)}), "already: node 4 could take it"},
      {CheckMove(three, {GroupId(1), NodeId(1), NodeId(2)}), "all nodes have"},
      {CheckMove(picture, {GroupId(1), NodeId(2), NodeId(4)}), "take a node of zone \"b\""},
      {CheckMove(picture, {GroupId(1), NodeId(4), NodeId(2)}), "node 4 has no replica of shard 1"},
      {CheckMove(picture, {GroupId(1), NodeId(1), NodeId(7)}), "there is no node 7"},
      {CheckDrain(three, NodeId(1)), "there are 2 nodes for shards with 3 replicas: add a node"},
      {CheckDrain(picture, NodeId(2)), "the last one of zone \"b\""},
      {CheckRules(picture, {.zones = {"a", "bb"}}), "no zone \"bb\": the nodes are in a, b and c"},
      {CheckRules(picture, {.zones = {"a"}, .leader_zone = "b"}), "while replicas are only in a"},
      {CheckRules(picture, {.replicas = 5}), "there are 4 nodes for 5 replicas: add nodes"},
      {CheckRules(picture, {.replicas = 4}), "take an odd number"},
  };
  for (const Case& one : cases) {
    EXPECT_EQ(one.said.code(), absl::StatusCode::kInvalidArgument);
    EXPECT_THAT(std::string(one.said.message()), HasSubstr(one.wanted));
  }
}

}  // namespace
}  // namespace shardmaster
