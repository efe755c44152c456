// Tests that the master spreads a saturated shard, never to its harm, and comes to rest (SH-CUT).
#include "shardmaster/kernel/splits/load_splits.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <set>

#include "tests/shardmaster/followed_picture.h"
#include "tests/shardmaster/saturated_cluster.h"

namespace shardmaster {
namespace {

using runtime::NodeId;
using runtime::Random;
using testing::IsEmpty;
using testing::SizeIs;

const Picture::Shard& ShardWith(const SaturatedCluster& cluster, const storage::Key& key) {
  return *std::ranges::find_if(
      cluster.picture.shards, [&key](const Picture::Shard& one) { return one.keys.Contains(key); });
}

ptrdiff_t CountSplits(const std::vector<Order>& orders) {
  return std::ranges::count(orders, Order::Kind::kSplit, &Order::kind);
}

// A fifth of the transactions also write for another tenant.
txn::LoadSample PartlyForeign(Random* random) {
  txn::LoadSample sample = AnyTenants(6)(random);
  if (random->Chance(0.2)) sample.touches[2].key = RowKey(2, random->Uniform(0, kTenants - 1), 7);
  return sample;
}

TEST(LoadSplitsTest, ANodeIsBusyAtLessLoadIfItsRequestsWait) {
  const auto strain = [](double cpu, runtime::Duration waited) {
    NodeMeter meter;
    for (int tick = 0; tick < 20 * NodeMeter::kTicksPerSecond; ++tick)
      meter.EndTick(cpu, 1 - cpu, tick % 2 == 0 ? waited : runtime::Duration());
    return meter.Load().strain;
  };
  EXPECT_EQ(strain(0.8, std::chrono::milliseconds(20)), NodeLoad::Strain::kBusy);
  EXPECT_EQ(strain(0.8, std::chrono::microseconds(200)), NodeLoad::Strain::kRoom);
  EXPECT_EQ(strain(0.6, std::chrono::milliseconds(20)), NodeLoad::Strain::kRoom);
}

TEST(LoadSplitsTest, EachNodeLeadsTheTenantsOfItsClients) {
  SaturatedCluster cluster(6, OwnTenants(6));
  EXPECT_EQ(CountSplits(cluster.Run(30)), 5);
  for (uint32_t node = 1; node <= 6; ++node) {
    const int64_t tenant = kTenants - 30 * int64_t{node} + 15;
    const Picture::Shard& shard = ShardWith(cluster, RowKey(0, tenant));
    EXPECT_EQ(shard.leader, NodeId(node));
    for (int64_t table = 1; table < 4; ++table)
      EXPECT_TRUE(shard.keys.Contains(RowKey(table, tenant)));
  }
  cluster.Run(120);
  EXPECT_GT(cluster.rate(), 1.75);
  EXPECT_THAT(cluster.Run(60), IsEmpty());
}

TEST(LoadSplitsTest, PartsGoToAllNodesWithRoomAlsoIfTheClientsAreEverywhere) {
  SaturatedCluster cluster(6, AnyTenants(6));
  cluster.picture.nodes[5].drained = true;
  cluster.Run(30);
  std::set<uint32_t> leaders;
  for (int64_t tenant = 0; tenant < kTenants; ++tenant)
    leaders.insert(ShardWith(cluster, RowKey(0, tenant)).leader.value());
  EXPECT_THAT(leaders, testing::ElementsAre(1, 2, 3, 4, 5));
}

TEST(LoadSplitsTest, OneNodeUsesAllItsLoops) {
  SaturatedCluster cluster(1, AnyTenants(1));
  cluster.picture.nodes[0].loops = 8;
  cluster.Run(50);
  std::set<int> loops;
  for (const Picture::Shard& shard : cluster.picture.shards) loops.insert(shard.loop);
  EXPECT_THAT(loops, SizeIs(8));
  EXPECT_GT(cluster.rate(), 2.5);
  EXPECT_THAT(cluster.Run(60), IsEmpty());
}

TEST(LoadSplitsTest, ASplitThatWouldCutMostTransactionsIsRefused) {
  for (const uint32_t nodes : {3, 6}) {
    SaturatedCluster cluster(nodes, RandomTransfers(nodes));
    EXPECT_EQ(CountSplits(cluster.Run(60)), 0) << "SH-CUT: a split that cannot pay";
  }
  // The busy node has no clients here, so only the lack of idle time speaks against the split.
  SaturatedCluster cluster(6, [](Random* random) {
    txn::LoadSample sample = RandomTransfers(3)(random);
    sample.client = NodeId(sample.client.value() + 3);
    return sample;
  });
  EXPECT_EQ(CountSplits(cluster.Run(30)), 0) << "SH-CUT: a split that cannot pay";
}

TEST(LoadSplitsTest, BelowLevel4OrInATableSplitByHandNoSetsAreMade) {
  for (const bool by_hand : {false, true}) {
    SaturatedCluster cluster(6, OwnTenants(6));
    cluster.picture.shards[1].by_hand = by_hand;
    cluster.picture.splits_into_sets = by_hand;
    EXPECT_EQ(CountSplits(cluster.Run(30)), 0);
  }
}

TEST(LoadSplitsTest, ASplitThatLowersTheRateIsUndoneAndNotTriedSoonAgain) {
  SaturatedCluster cluster(6, PartlyForeign);
  cluster.two_phase_cost = 30;
  cluster.Run(2);
  const double whole = cluster.rate();
  ASSERT_GT(CountSplits(cluster.Run(24)), 0);
  ASSERT_LT(cluster.rate(), 0.8 * whole);
  const std::vector<Order> orders = cluster.Run(130);
  EXPECT_THAT(orders,
              testing::Contains(testing::Field(&Order::reason, testing::HasSubstr("did not pay"))));
  EXPECT_EQ(cluster.picture.shards.size(), 2) << "SH-CUT: a harmful split stays";
  EXPECT_GT(cluster.rate(), 0.95 * whole);
  EXPECT_THAT(cluster.Run(120), IsEmpty()) << "SH-CUT: a harmful split is repeated";
}

TEST(LoadSplitsTest, ANodeWithAllTheClientsKeepsWhatWouldCostItMoreElsewhere) {
  const Work reads = [](Random* random) {
    txn::LoadSample sample{.client = NodeId(1)};
    for (int i = 0; i < 8; ++i) sample.touches.push_back({RowKey(0, random->Uniform(0, 99'999))});
    return sample;
  };
  for (const Work& work : {reads, RandomTransfers(1)})
    EXPECT_EQ(CountSplits(SaturatedCluster(6, work).Run(30)), 0);
}

TEST(LoadSplitsTest, ASplitThatLeavesItsNodeAsBusyIsUndoneByTheSameMaster) {
  SaturatedCluster cluster(3, AnyTenants(1));
  cluster.call_cost = 1;
  ASSERT_GT(CountSplits(cluster.Run(20)), 0);
  const NodeId master = cluster.picture.shards[0].leader;
  EXPECT_EQ(CountSplits(cluster.Run(160)), 0);
  EXPECT_EQ(cluster.picture.shards.size(), 2);
  EXPECT_EQ(cluster.picture.shards[0].leader, master);
  EXPECT_EQ(cluster.picture.shards[1].leader, NodeId(1));
}

TEST(LoadSplitsTest, ASplitThatRaisesTheRateStaysAlthoughItsPartsCommitTogether) {
  SaturatedCluster cluster(6, PartlyForeign);
  cluster.Run(150);
  EXPECT_GE(cluster.picture.shards.size(), 7);
  EXPECT_GT(cluster.rate(), 1.1);
}

TEST(LoadSplitsTest, ABoundaryThatAUserAddsEndsTheTrial) {
  SaturatedCluster cluster(6, PartlyForeign);
  cluster.two_phase_cost = 30;
  ASSERT_GT(CountSplits(cluster.Run(24)), 0);
  const storage::Key wanted = cluster.picture.shards.back().keys.span().start;
  cluster.picture.cuts.push_back(wanted);
  for (Picture::Shard& shard : cluster.picture.shards) shard.by_hand = true;
  cluster.Run(130);
  EXPECT_EQ(ShardWith(cluster, wanted).keys.span().start, wanted);
}

TEST(LoadSplitsTest, ANewMasterFinishesWithoutTheTrial) {
  SaturatedCluster cluster(6, OwnTenants(6));
  while (CountSplits(cluster.Run(2)) == 0)
    ASSERT_LT(cluster.picture.nodes[0].load.uses.at(0).seconds, 30);
  cluster.ChangeMaster();
  cluster.Run(240);
  EXPECT_GT(cluster.rate(), 1.4);
}

}  // namespace
}  // namespace shardmaster
