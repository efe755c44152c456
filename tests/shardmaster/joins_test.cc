// Tests which shards the master joins, and when it parts them again (SH-JOIN).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "shardmaster/kernel/by_hand.h"
#include "shardmaster/kernel/decide.h"
#include "tests/shardmaster/followed_picture.h"
#include "tests/shardmaster/loaded_cluster.h"

namespace shardmaster {
namespace {

using ::testing::IsEmpty;

constexpr uint64_t kJoinedMegabyte = 1 << 20;

// Five tables in five shards. The clients of node 1 use all but the first together.
LoadedCluster WithTeam(uint32_t nodes, uint64_t megabytes_each = 0) {
  LoadedCluster cluster(nodes, 5);
  cluster.picture.range_sets = true;
  for (size_t i = 1; i < 5; ++i)
    cluster.picture.shards[i].load.bytes = megabytes_each * kJoinedMegabyte;
  cluster.flows = {{.node = 1, .first = 1, .end = 5, .rate = 300}};
  return cluster;
}

TEST(JoinsTest, ATeamBecomesOneShardWithRangesOfTheUsualSize) {
  LoadedCluster cluster = WithTeam(3, 200);
  cluster.Run(4);
  EXPECT_EQ(cluster.picture.shards.size(), 5u);
  cluster.Run(20);
  ASSERT_EQ(cluster.picture.shards.size(), 2u);
  EXPECT_LE(LargestRangeBytes(cluster.picture.shards[1].load), cluster.picture.rules.bytes_max);
  EXPECT_THAT(cluster.Run(120), IsEmpty());
}

TEST(JoinsTest, NothingIsJoinedBelowTheLevel) {
  LoadedCluster cluster = WithTeam(3);
  cluster.picture.range_sets = false;
  cluster.Run(30);
  EXPECT_EQ(cluster.picture.shards.size(), 5u);
}

TEST(JoinsTest, TheShardsOfUsersStayApartAndTheOthersJoinAroundThem) {
  LoadedCluster cluster = WithTeam(3);
  Picture& picture = cluster.picture;
  picture.shards[2].by_hand = true;
  picture.places = {{picture.shards[3].keys.span(), {.bytes_min = 1}}};
  const storage::KeySet around = picture.shards[1].keys.With(picture.shards[4].keys);
  cluster.Run(30);
  ASSERT_EQ(picture.shards.size(), 4u);
  EXPECT_EQ(picture.shards[1].keys, around);
  EXPECT_THAT(cluster.Run(60), IsEmpty());

  picture.places.push_back({around[1], {.bytes_min = 1}});
  cluster.Run(30);
  ASSERT_EQ(picture.shards.size(), 5u);
  EXPECT_EQ(picture.shards[4].keys, around[1]);
}

TEST(JoinsTest, TheShardsOfDroppedTablesStayApart) {
  LoadedCluster cluster = WithTeam(3);
  Picture& picture = cluster.picture;
  picture.shards[2].unused = picture.shards[4].unused = true;
  const storage::KeySet used = picture.shards[1].keys.With(picture.shards[3].keys);
  cluster.Run(30);
  ASSERT_EQ(picture.shards.size(), 4u);
  EXPECT_EQ(picture.shards[1].keys, used);
}

TEST(JoinsTest, TheFirstShardGivesUpItsTablesButJoinsNothing) {
  LoadedCluster cluster = WithTeam(3);
  cluster.picture.system_end = KeyOf(1);
  cluster.picture.cuts.insert(cluster.picture.cuts.begin() + 1, KeyOf(1));
  cluster.flows.front().first = 0;
  cluster.Run(40);
  ASSERT_EQ(cluster.picture.shards.size(), 2u);
  EXPECT_EQ(cluster.picture.shards[0].keys, storage::KeySet("", KeyOf(1)));
}

TEST(JoinsTest, ShardsOnOtherNodesAndLoopsComeTogether) {
  LoadedCluster cluster = WithTeam(6, 100);
  for (Picture::Node& node : cluster.picture.nodes) node.loops = 2;
  const auto flows = std::exchange(cluster.flows, {});
  cluster.Run(60);
  ASSERT_LT(Spread(ReplicaWeights(cluster.picture)), 4);
  cluster.flows = flows;
  cluster.Run(120);
  EXPECT_EQ(cluster.picture.shards.size(), 2u);
  EXPECT_THAT(cluster.Run(120), IsEmpty());
}

TEST(JoinsTest, ABusyNodePartsItsShardForAsLongAsTheLoadLasts) {
  LoadedCluster cluster = WithTeam(3);
  cluster.Run(30);
  ASSERT_EQ(cluster.picture.shards.size(), 2u);
  cluster.flows.front().rate = 2000;
  cluster.Run(120);
  EXPECT_GT(cluster.picture.shards.size(), 2u);
  EXPECT_LT(cluster.picture.nodes.front().load.cpu, kCpuBusy);
  EXPECT_THAT(cluster.Run(120), IsEmpty());
  cluster.flows.front().rate = 300;
  cluster.Run(60);
  EXPECT_EQ(cluster.picture.shards.size(), 2u);
}

TEST(JoinsTest, ALargeShardLeavesADrainedNodeRangeByRange) {
  LoadedCluster cluster = WithTeam(4, 200);
  Picture& picture = cluster.picture;
  cluster.Run(120);
  ASSERT_EQ(picture.shards.size(), 2u);
  const runtime::NodeId drained = picture.shards[1].configuration.members().back().node;
  picture.nodes[drained.value() - 1].drained = true;
  for (int second = 0; second < 120; ++second) {
    cluster.Run(1);
    for (const Picture::Shard& shard : picture.shards) {
      if (std::ranges::none_of(shard.configuration.members(), &paxos::Member::learner)) continue;
      EXPECT_LE(shard.load.bytes, picture.rules.bytes_max);
    }
  }
  ASSERT_EQ(picture.shards.size(), 2u);
  EXPECT_EQ(picture.shards[1].configuration.FindNode(drained), nullptr);
}

TEST(JoinsTest, AShardInUseKeepsItsRangesUpToALimit) {
  LoadedCluster cluster = WithTeam(3);
  cluster.flows.front().end = 2;
  cluster.Run(5);
  Picture& picture = cluster.picture;
  picture.shards[1].load.bytes = picture.shards[2].load.bytes = 4 * picture.rules.bytes_max;
  cluster.Run(20);
  // The idle one has become four shards.
  ASSERT_EQ(picture.shards.size(), 8u);
  ShardLoad& load = picture.shards[1].load;
  ASSERT_EQ(load.range_bytes.size(), 4u);

  Follow(*MergeAt(picture, picture.shards[1].keys[1].start), &picture);
  EXPECT_EQ(load.range_bytes.size(), 3u);
  load.range_bytes = {0, 0, load.bytes};
  picture.shards[1].load.middle = {};
  EXPECT_THAT(Decide(picture),
              testing::Contains(testing::Field(&Order::kind, Order::Kind::kUnite)));
  load.range_bytes[2] = load.bytes = 17 * picture.rules.bytes_max;
  EXPECT_THAT(Decide(picture),
              testing::Contains(testing::Field(&Order::kind, Order::Kind::kSplit)));
}

}  // namespace
}  // namespace shardmaster
