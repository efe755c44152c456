// Tests Decide() by applying its orders until none remain, then checking the resulting picture.
#include "shardmaster/kernel/decide.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "shardmaster/kernel/placements.h"
#include "shardmaster/kernel/sizes.h"
#include "tests/shardmaster/followed_picture.h"

namespace shardmaster {
namespace {

using paxos::Member;
using runtime::NodeId;
using storage::GroupId;
using testing::Each;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Le;
using testing::Pair;
using testing::SizeIs;

constexpr uint64_t kMegabyte = 1 << 20;

std::set<std::string> ZonesOf(const Picture& picture, const Picture::Shard& shard) {
  std::set<std::string> zones;
  for (const Member& member : shard.configuration.members()) {
    zones.insert(std::ranges::find(picture.nodes, member.node, &Picture::Node::node)->zone);
  }
  return zones;
}

void MakeBusy(Picture::Node* node) {
  node->load = {.cpu = 1, .strain = NodeLoad::Strain::kBusy, .counted = true};
}

// --- Members ---

TEST(DecideTest, ASingleNodeKeepsItsShards) {
  Picture picture = FoundedBy({NodeId(1)}, 6);
  picture.nodes = {On(1, "a")};
  EXPECT_THAT(Decide(picture), IsEmpty());
  // Two replicas tolerate no more failures than one.
  picture.nodes.push_back(On(2, "b"));
  EXPECT_THAT(Decide(picture), IsEmpty());
}

TEST(DecideTest, ShardsGetThreeReplicasWhenThereAreThreeNodes) {
  Picture picture = FoundedBy({NodeId(1)}, 6);
  picture.nodes = {On(1, "a"), On(2, "b"), On(3, "c")};
  FollowAll(&picture);
  for (const Picture::Shard& shard : picture.shards) {
    EXPECT_EQ(shard.configuration.voters(), 3u) << shard.configuration;
  }
  EXPECT_THAT(LeadCounts(picture), Each(Pair(testing::_, 2)));
}

TEST(DecideTest, ReplicasOfAShardAreInAllZones) {
  Picture picture = FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, 5);
  picture.nodes = {On(1, "a"), On(2, "a"), On(3, "a"), On(4, "b"), On(5, "c")};
  FollowAll(&picture);
  for (const Picture::Shard& shard : picture.shards) {
    EXPECT_THAT(ZonesOf(picture, shard), SizeIs(3)) << shard.configuration;
  }
}

TEST(DecideTest, NewNodesTakeTheirShareOfReplicasAndLeads) {
  Picture picture = FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, 20);
  for (uint32_t node = 1; node <= 5; ++node) picture.nodes.push_back(On(node, "a"));
  FollowAll(&picture);
  EXPECT_LE(Spread(ReplicaWeights(picture)), 1);
  EXPECT_LE(Spread(LeadCounts(picture)), 1);
}

TEST(DecideTest, ANodeThatCannotLeadKeepsItsReplicasAndGetsNoLeaders) {
  Picture picture = FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, 6);
  picture.nodes = {On(1, "a"), On(2, "b"), On(3, "c")};
  picture.nodes[2].can_lead = false;
  for (Picture::Shard& shard : picture.shards) shard.leader = NodeId(1);
  FollowAll(&picture);
  EXPECT_EQ(LeadCounts(picture)[NodeId(2)], 3);
  EXPECT_EQ(LeadCounts(picture)[NodeId(3)], 0);
  EXPECT_EQ(ReplicaWeights(picture)[NodeId(3)], 6);
}

TEST(DecideTest, RebalancingMakesNoNeedlessCopies) {
  Picture picture = FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, 5);
  picture.nodes = {On(1, "a"), On(2, "b"), On(3, "c"), On(4, "a")};
  int copied = 0;
  for (std::vector<Order> orders = Decide(picture); !orders.empty(); orders = Decide(picture)) {
    for (const Order& order : orders) {
      copied += order.kind == Order::Kind::kAddLearner ? 1 : 0;
      Follow(order, &picture);
    }
  }
  EXPECT_EQ(copied, 2);
  EXPECT_EQ(ReplicaWeights(picture).at(NodeId(4)), 2);
}

TEST(DecideTest, FromThreeReplicasToFiveAndBack) {
  Picture picture = FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, 4);
  for (uint32_t node = 1; node <= 6; ++node) picture.nodes.push_back(On(node, "a"));
  for (const size_t replicas : {5, 3}) {
    picture.rules.replicas = replicas;
    FollowAll(&picture);
    for (const Picture::Shard& shard : picture.shards) {
      EXPECT_EQ(shard.configuration.voters(), replicas);
    }
  }
}

TEST(DecideTest, ANodeThatIsGoneIsReplacedIfThereIsAnother) {
  Picture picture = FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, 4);
  picture.nodes = {On(1, "a"), On(2, "b"), On(3, "c")};
  picture.nodes[2].standing = Picture::Standing::kGone;
  Picture without = picture;
  FollowAll(&without);
  for (const Picture::Shard& shard : without.shards) {
    EXPECT_EQ(shard.configuration.voters(), 3u) << "nobody can take its place";
  }
  picture.nodes.push_back(On(4, "c"));
  FollowAll(&picture);
  for (const Picture::Shard& shard : picture.shards) {
    EXPECT_EQ(shard.configuration.voters(), 3u);
    EXPECT_EQ(shard.configuration.FindNode(NodeId(3)), nullptr);
  }
}

// A replica that was lost or never created cannot return under its old id (PX-DURABLE).
TEST(DecideTest, AMissingVoterIsRemovedAndRecreated) {
  Picture picture = FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, 1);
  picture.nodes = {On(1, "a"), On(2, "b"), On(3, "c")};
  picture.shards[0].absent = {NodeId(2)};
  const std::vector<Order> orders = Decide(picture);
  ASSERT_THAT(orders, SizeIs(1));
  EXPECT_EQ(ToText(orders[0]), "shard 1: remove replica on node 2");
  EXPECT_EQ(orders[0].reason, "node 2 does not have it");
  Follow(orders[0], &picture);
  picture.shards[0].absent.clear();
  FollowAll(&picture);
  EXPECT_EQ(picture.shards[0].configuration.voters(), 3u);
}

TEST(DecideTest, DeadVotersWithoutAReplacementAreRemoved) {
  Picture picture = FoundedBy({NodeId(1), NodeId(2), NodeId(3), NodeId(4), NodeId(5)}, 1);
  for (uint32_t node = 1; node <= 5; ++node) picture.nodes.push_back(On(node, "a"));
  picture.rules.replicas = 5;
  picture.nodes[3].standing = picture.nodes[4].standing = Picture::Standing::kGone;
  FollowAll(&picture);
  EXPECT_EQ(picture.shards[0].configuration.voters(), 3u) << "three of five would bear no loss";
}

TEST(DecideTest, ABrieflySilentNodeNeitherGainsNorLosesReplicas) {
  Picture picture = FoundedBy({NodeId(1)}, 2);
  picture.nodes = {On(1, "a"), On(2, "b"), On(3, "c")};
  picture.nodes[1].standing = Picture::Standing::kSilent;
  for (const Order& order : Decide(picture)) EXPECT_EQ(order.node, NodeId(3)) << order;

  picture = FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, 2);
  picture.nodes = {On(1, "a"), On(2, "b"), On(3, "c"), On(4, "b")};
  picture.nodes[1].standing = Picture::Standing::kSilent;
  for (const Order& order : Decide(picture)) EXPECT_NE(order.kind, Order::Kind::kRemove) << order;
}

TEST(DecideTest, LeadersAndReplicasLeaveADrainedNode) {
  Picture picture = FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, 6);
  picture.nodes = {On(1, "a"), On(2, "b"), On(3, "c"), On(4, "a")};
  picture.nodes[0].drained = true;
  const auto judge = [](const Picture& now) {
    for (const Picture::Shard& shard : now.shards) EXPECT_GE(shard.configuration.voters(), 3u);
    return std::string();
  };
  EXPECT_EQ(FollowToRest(&picture, judge), "");
  EXPECT_EQ(ReplicaWeights(picture)[NodeId(1)], 0);
  EXPECT_EQ(LeadCounts(picture)[NodeId(1)], 0);
}

TEST(DecideTest, AReplicaMovesToTheRequestedNode) {
  Picture picture = FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, 2);
  for (uint32_t node = 1; node <= 5; ++node) picture.nodes.push_back(On(node, "a"));
  picture.moves = {{GroupId(2), NodeId(1), NodeId(5)}};
  FollowAll(&picture);
  EXPECT_EQ(picture.shards[1].configuration.FindNode(NodeId(1)), nullptr);
  EXPECT_NE(picture.shards[1].configuration.FindNode(NodeId(5)), nullptr);
}

TEST(DecideTest, FewShardsAreCopiedAtATime) {
  Picture picture = FoundedBy({NodeId(1)}, 100);
  picture.nodes = {On(1, "a"), On(2, "b"), On(3, "c")};
  EXPECT_THAT(Decide(picture), SizeIs(picture.copies_max));
}

TEST(DecideTest, AnOrderRecordsTheStateItIsBasedOn) {
  Picture picture = FoundedBy({NodeId(1)}, 1);
  picture.nodes = {On(1, "a"), On(2, "b"), On(3, "c")};
  picture.shards[0].generation = 7;
  picture.shards[0].configured_at = storage::Slot(70);
  const std::vector<Order> orders = Decide(picture);
  ASSERT_THAT(orders, SizeIs(1));
  EXPECT_EQ(orders[0].generation, 7u);
  EXPECT_EQ(orders[0].configured_at, storage::Slot(70));
}

// --- Load ---

TEST(DecideTest, ABusyNodeGivesAwayLoadRatherThanShardCounts) {
  Picture picture = FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, 13);
  picture.nodes = {On(1, "a"), On(2, "b"), On(3, "c")};
  // One shard is as busy as the twelve others.
  for (Picture::Shard& shard : picture.shards) shard.load.requests = 100;
  picture.shards[0].load.requests = 1200;
  EXPECT_THAT(Decide(picture), IsEmpty());
  MakeBusy(&picture.nodes[0]);
  for (const Order& order : Decide(picture)) Follow(order, &picture);
  // Nine light shards are 37.5 % of the load, and the node keeps at least 60 %.
  EXPECT_EQ(picture.shards[0].leader, NodeId(1));
  EXPECT_EQ(LeadCounts(picture)[NodeId(1)], 4);
  EXPECT_LE(Spread(LeadCounts(picture)), 1);
}

TEST(DecideTest, ShardsThatNoTableUsesAreNotCopiedForBalance) {
  Picture picture = FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, 16);
  picture.nodes = {On(1, "a"), On(2, "b"), On(3, "c"), On(4, "a"), On(5, "b"), On(6, "c")};
  for (size_t i = 4; i < 16; ++i) picture.shards[i].unused = true;
  FollowAll(&picture);
  std::map<NodeId, int> used;
  for (const Picture::Shard& shard : picture.shards) {
    if (shard.unused) EXPECT_EQ(shard.configured_at, storage::Slot());
    for (const Member& member : shard.configuration.members())
      used[member.node] += shard.unused ? 0 : 1;
  }
  EXPECT_THAT(used, Each(testing::Pair(testing::_, 2)));
}

TEST(DecideTest, ShardsWithUnsettledLoadAreLeftAlone) {
  Picture picture = FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, 12);
  picture.nodes = {On(1, "a"), On(2, "b"), On(3, "c")};
  picture.cuts.clear();
  for (Picture::Shard& shard : picture.shards) shard.load.settled = false;
  picture.shards[0].load.requests = 7000;
  picture.shards[0].load.samples = SamplesOf({"0", "00"});
  MakeBusy(&picture.nodes[0]);
  EXPECT_THAT(Decide(picture), IsEmpty());
}

TEST(DecideTest, AShardTooBusyToMoveIsSplitToRelieveItsNode) {
  Picture picture = FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, 1);
  picture.nodes = {On(1, "a"), On(2, "b"), On(3, "c")};
  picture.shards[0].load = {.requests = 20000,
                            .samples = SamplesOf({"0", "1", "2", "3", "4", "5", "6", "7", "8"})};
  EXPECT_THAT(Decide(picture), IsEmpty()) << "its node is not busy";
  MakeBusy(&picture.nodes[0]);
  const std::vector<Order> orders = Decide(picture);
  ASSERT_THAT(orders, SizeIs(1));
  EXPECT_THAT(orders[0].parts,
              testing::ElementsAre(Part{{"", "3"}, NodeId(1)}, Part{{"3", "6"}, NodeId(2)},
                                   Part{{"6", ""}, NodeId(3)}));
  EXPECT_EQ(orders[0].at, "3");
  EXPECT_THAT(orders[0].reason, HasSubstr("it gets 3 parts"));
  // Nodes on the same machine cannot help each other.
  Picture crowded = picture;
  for (Picture::Node& node : crowded.nodes) node.load.spare = 0;
  EXPECT_THAT(Decide(crowded), IsEmpty());
  // A load this low is not worth balancing.
  picture.shards[0].load.requests = 200;
  EXPECT_THAT(Decide(picture), IsEmpty());
}

// --- Sizes ---

TEST(DecideTest, AnOversizedShardIsSplitUntilItsPartsFit) {
  Picture picture = FoundedBy({NodeId(1)}, 1);
  picture.nodes = {On(1, "a")};
  Picture::Shard& shard = picture.shards[0];
  shard.load = {.bytes = 300 * kMegabyte, .middle = "m"};
  FollowAll(&picture);
  ASSERT_THAT(picture.shards, SizeIs(2));
  EXPECT_EQ(picture.shards[1].keys.span().start, "m");
}

TEST(DecideTest, AHotShardIsSplitAtItsMedianRequestKeyIfAllItsNodesAreBusy) {
  Picture picture = FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, 1);
  picture.nodes = {On(1, "a"), On(2, "b"), On(3, "c")};
  for (Picture::Node& node : picture.nodes) MakeBusy(&node);
  picture.nodes.push_back(On(4, "a"));
  ShardLoad& load = picture.shards[0].load;
  load = {.requests = 7000, .middle = "m"};
  load.samples = SamplesOf({"k"});
  EXPECT_THAT(Decide(picture), IsEmpty());
  EXPECT_THAT(ExplainWholeShards(picture)[picture.shards[0].group],
              HasSubstr("100 % of its requests are for one key"));
  load.samples = SamplesOf({"g", "h", "i", "j", "k", "l", "m", "n"});
  const std::vector<Order> orders = Decide(picture);
  ASSERT_THAT(orders, SizeIs(1));
  EXPECT_EQ(orders[0].at, "k");
  EXPECT_THAT(orders[0].reason, HasSubstr("7000 requests a second"));
}

TEST(DecideTest, BusyShardsThatCanBeMovedAreNotSplit) {
  Picture picture = FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, 30);
  picture.nodes = {On(1, "a"), On(2, "b"), On(3, "c")};
  for (Picture::Shard& shard : picture.shards) {
    const storage::Key& start = shard.keys.span().start;
    shard.load = {.requests = 7000, .samples = SamplesOf({start + "0", start + "00"})};
  }
  MakeBusy(&picture.nodes[0]);
  const std::vector<Order> orders = Decide(picture);
  EXPECT_THAT(orders, testing::Not(IsEmpty()));
  EXPECT_THAT(orders, Each(testing::Field(&Order::kind, Order::Kind::kLead)));
}

TEST(DecideTest, IdleNeighboursMergeButManualSplitsStay) {
  Picture picture = FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, 6);
  picture.nodes = {On(1, "a"), On(2, "a"), On(3, "a"), On(4, "a")};
  EXPECT_THAT(Decide(picture),
              Each(testing::Field(&Order::kind, testing::Ne(Order::Kind::kMerge))));
  picture.cuts = {KeyOf(2)};
  FollowAll(&picture);
  ASSERT_THAT(picture.shards, SizeIs(2));
  EXPECT_EQ(picture.shards[1].keys.span().start, KeyOf(2));
}

// --- Table placement ---

TEST(DecideTest, ATableWithPlacementSettingsGetsDedicatedShards) {
  Picture picture = FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, 1);
  picture.nodes = {On(1, "a"), On(2, "a"), On(3, "b"), On(4, "b"), On(5, "b"), On(6, "c")};
  picture.places = {
      {.range = {"t", "u"}, .rules = {.replicas = 3, .zones = {"b", "c"}, .leader_zone = "c"}}};
  FollowAll(&picture);
  ASSERT_THAT(picture.shards, SizeIs(3));
  const Picture::Shard& table = picture.shards[1];
  EXPECT_EQ(table.keys, (storage::KeyRange{"t", "u"}));
  EXPECT_THAT(ZonesOf(picture, table), testing::ElementsAre("b", "c"));
  EXPECT_EQ(table.leader, NodeId(6));
}

// --- New shards ---

TEST(DecideTest, NewShardsBeginInAllZonesOnNodesWithLittleToDo) {
  Picture picture = FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, 5);
  picture.nodes = {On(1, "a"), On(2, "b"), On(3, "c"), On(4, "c")};
  for (const std::vector<NodeId>& nodes : PlaceNew(picture, 3)) {
    EXPECT_THAT(nodes, testing::UnorderedElementsAre(NodeId(1), NodeId(2), NodeId(4)));
  }
  picture.nodes.clear();
  EXPECT_THAT(PlaceNew(picture, 1), testing::ElementsAre(IsEmpty()));
}

}  // namespace
}  // namespace shardmaster
