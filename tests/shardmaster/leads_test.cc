// Tests where leaders go under load, and that they stay there (SH-LEAD).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/shardmaster/followed_picture.h"
#include "tests/shardmaster/loaded_cluster.h"

namespace shardmaster {
namespace {

using runtime::NodeId;
using testing::Each;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

TEST(LeadsTest, LeadersReachTheirClientsWithinSecondsAndSpreadWhenIdle) {
  LoadedCluster cluster(3, 6);
  cluster.flows = {{.node = 2, .first = 0, .end = 6, .rate = 500}};
  EXPECT_THAT(cluster.Run(2), SizeIs(4));
  EXPECT_THAT(cluster.Leaders(), Each(2));
  EXPECT_THAT(cluster.Run(300), IsEmpty());
  cluster.flows.clear();
  EXPECT_THAT(cluster.Run(50), IsEmpty()) << "a pause is not the end of the load";
  EXPECT_THAT(cluster.Run(60), SizeIs(4));
  EXPECT_EQ(Spread(LeadCounts(cluster.picture)), 0);
}

TEST(LeadsTest, ABurstMovesNothingButASlowClientDoes) {
  LoadedCluster cluster(3, 1);
  cluster.flows = {{2, 0, 1, 1000}};
  cluster.Run(1);
  cluster.flows.clear();
  EXPECT_THAT(cluster.Run(100), IsEmpty());
  cluster.flows = {{3, 0, 1, 0.8}};
  EXPECT_THAT(cluster.Run(300), SizeIs(1));
  EXPECT_THAT(cluster.Leaders(), ElementsAre(3));
}

TEST(LeadsTest, LeadersFollowClientsThatMoveButNotClientsThatTakeTurns) {
  LoadedCluster cluster(3, 3);
  for (const uint32_t node : {1, 3, 2, 1}) {
    cluster.flows = {{node, 0, 3, 500}};
    cluster.Run(9);
    EXPECT_THAT(cluster.Leaders(), Each(node));
    EXPECT_THAT(cluster.Run(60), IsEmpty());
  }
  for (uint32_t turn = 0; turn < 60; ++turn) {
    cluster.flows = {{turn % 2 + 1, 0, 3, 500}};
    EXPECT_THAT(cluster.Run(3), IsEmpty());
  }
}

TEST(LeadsTest, WithClientsAtAllNodesOnlyShardsThatCommitTogetherMove) {
  LoadedCluster cluster(3, 15);
  for (const uint32_t node : {1, 2, 3}) {
    cluster.flows.push_back({node, 0, 12, 50});
    for (const uint64_t table : {12, 13, 14}) cluster.flows.push_back({node, table, table + 1, 50});
  }
  EXPECT_THAT(cluster.Run(4), SizeIs(8));
  EXPECT_THAT(cluster.Run(300), IsEmpty());
  std::vector<uint32_t> expected(12, cluster.Leaders().front());
  expected.insert(expected.end(), {1, 2, 3});
  EXPECT_EQ(cluster.Leaders(), expected);
}

TEST(LeadsTest, ACommonShardDoesNotTakeLeadersFromTheirClients) {
  LoadedCluster cluster(3, 3);
  cluster.flows = {{3, 0, 2, 100}, {1, 1, 3, 100}};
  cluster.Run(10);
  EXPECT_THAT(cluster.Leaders(), ElementsAre(3, testing::AnyOf(1, 3), 1));
  EXPECT_THAT(cluster.Run(300), IsEmpty());
}

TEST(LeadsTest, ABusyNodeGivesLeadersAwayAndGetsThemBackWhenRelieved) {
  for (const uint64_t tables : {1, 6}) {
    LoadedCluster cluster(3, tables);
    const double full = LoadedCluster::kCapacity / static_cast<double>(tables);
    cluster.flows = {{1, 0, tables, 0.6 * full}};
    cluster.Run(60);
    EXPECT_THAT(cluster.Leaders(), testing::AllOf(SizeIs(tables), Each(1)));
    cluster.flows[0].rate = 0.9 * full;
    cluster.Run(60);
    EXPECT_EQ(cluster.picture.shards.size() > tables, tables == 1) << "only a lone shard is split";
    EXPECT_THAT(cluster.picture.nodes[0].load.cpu,
                testing::AllOf(testing::Gt(kCpuRelieved), testing::Lt(kCpuBusy)));
    EXPECT_THAT(cluster.Run(600), IsEmpty());
    cluster.flows[0].rate = 0.4 * full;
    cluster.Run(10);
    EXPECT_THAT(cluster.Leaders(), Each(1));
    EXPECT_THAT(cluster.Run(300), IsEmpty());
  }
}

TEST(LeadsTest, ATeamThatIsTooLargeForOneNodeStaysApart) {
  LoadedCluster cluster(3, 6);
  for (const uint32_t node : {1, 2, 3}) cluster.flows.push_back({node, 0, 6, 520});
  cluster.Run(90);
  EXPECT_THAT(cluster.Run(600), IsEmpty());
  for (const Picture::Node& node : cluster.picture.nodes) EXPECT_LT(node.load.cpu, kCpuBusy);
}

TEST(LeadsTest, ANodeThatOnlySeemsRelievedWaitsLongerEachTime) {
  LoadedCluster cluster(3, 6);
  cluster.flows = {{1, 0, 6, 1500}};
  cluster.remote_speed = 0.3;
  cluster.Run(600);
  EXPECT_THAT(cluster.Run(900), IsEmpty());
}

TEST(LeadsTest, WhatAnOperatorHasSetComesFirst) {
  LoadedCluster cluster(3, 3);
  cluster.picture.places = {{cluster.picture.shards[0].keys.span(), {.leader_zone = "zone 3"}}};
  cluster.picture.shards[1].held = true;
  cluster.flows = {{1, 0, 3, 100}};
  cluster.Run(60);
  EXPECT_THAT(cluster.Leaders(), ElementsAre(3, 2, 1));
  cluster.picture.nodes[0].drained = true;
  cluster.Run(2);
  EXPECT_THAT(cluster.Leaders(), Each(testing::Ne(1)));
}

TEST(LeadsTest, NoLeaderFollowsWhileANodeDoesNotReportItsClients) {
  LoadedCluster cluster(3, 3);
  cluster.flows = {{1, 0, 3, 100}};
  cluster.Run(20);
  Picture& picture = cluster.picture;
  for (Picture::Shard& shard : picture.shards) shard.leader = NodeId(2);
  picture.nodes[2].load = {};
  FollowAll(&picture);
  EXPECT_THAT(cluster.Leaders(), Each(2));
  picture.nodes[2].standing = Picture::Standing::kSilent;
  FollowAll(&picture);
  EXPECT_THAT(cluster.Leaders(), Each(1));
}

TEST(LeadsTest, ClientsWithoutAReplicaGetALeaderInTheirZoneAndThenAReplica) {
  LoadedCluster cluster(4, 1);
  cluster.picture.nodes[3].zone = "zone 3";
  cluster.flows = {{4, 0, 1, 100}};
  cluster.Run(20);
  EXPECT_THAT(cluster.Leaders(), ElementsAre(3));
  cluster.Run(20);
  EXPECT_THAT(cluster.Leaders(), ElementsAre(4));
  EXPECT_EQ(cluster.picture.shards[0].configuration.FindNode(NodeId(3)), nullptr);
  EXPECT_THAT(cluster.Run(300), IsEmpty());
}

}  // namespace
}  // namespace shardmaster
