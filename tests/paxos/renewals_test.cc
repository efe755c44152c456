// Tests many groups per node: the cost of idle groups, the safety of joint renewals, and elections.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "paxos/host.h"
#include "tests/paxos/cluster.h"
#include "tests/trials.h"
#include "tests/walk_seeds.h"

namespace paxos {
namespace {

using runtime::NodeId;
using namespace std::chrono_literals;

constexpr uint64_t kGroups = 100;

void CreateGroups(Cluster* cluster) {
  for (uint64_t id = 1; id <= kGroups; ++id) cluster->CreateGroup(3, storage::GroupId(id));
  for (uint64_t id = 1; id <= kGroups; ++id) cluster->AwaitLeader(storage::GroupId(id));
}

// A leader then relies on the whole length of its votes, so none of it may be forgotten.
HostOptions WithoutSupport() {
  HostOptions options;
  options.support_length = 0s;
  return options;
}

// Returns the number of per-group saves on all nodes.
double Saves(Cluster* cluster) {
  double saves = 0;
  for (const int node : {1, 2, 3}) {
    saves +=
        cluster->world(node).metrics().GetCounter("isochron_paxos_saves_total", "", {}).value();
  }
  return saves;
}

std::vector<Ballot> Ballots(Cluster* cluster) {
  std::vector<Ballot> ballots;
  for (uint64_t id = 1; id <= kGroups; ++id) {
    const storage::GroupId group(id);
    ballots.push_back(*cluster->group(cluster->AwaitLeader(group), group)->leading());
  }
  return ballots;
}

TEST(RenewalsTest, IdleGroupsShareLeaseRenewals) {
  Cluster cluster(3);
  CreateGroups(&cluster);
  cluster.RunFor(5s);
  const std::vector<Ballot> before = Ballots(&cluster);
  const double saves = Saves(&cluster);
  ASSERT_GT(saves, 0);
  cluster.RunFor(20s);
  EXPECT_EQ(Saves(&cluster), saves);
  EXPECT_EQ(Ballots(&cluster), before) << "nobody lost a lead";
}

TEST(RenewalsTest, AGroupThatWasQuietTakesWrites) {
  Cluster cluster(3);
  cluster.CreateGroup(3);
  cluster.Put("a", "1");
  cluster.RunFor(10s);
  cluster.Put("a", "2");
  EXPECT_EQ(*cluster.Read(cluster.AwaitLeader(), "a"), "2");
  EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3}));
}

// PX-LEASE, PX-DURABLE: joint renewals must survive although no group's metadata records them.
TEST(RenewalsTest, VotesThatWereRenewedTogetherOutliveARestart) {
  Cluster cluster(3, /*seed=*/1, WithoutSupport());
  cluster.CreateGroup(3);
  cluster.Put("a", "1");
  const int leader = cluster.AwaitLeader();
  cluster.RunFor(10s);
  const Timestamp lease_end = cluster.group(leader)->lease_end();
  ASSERT_GT(lease_end, cluster.universe().true_time() + 1s);
  std::vector<NodeId> others;
  for (const int node : {1, 2, 3}) {
    if (node != leader) others.emplace_back(static_cast<uint32_t>(node));
  }
  cluster.universe().Partition({{NodeId(static_cast<uint32_t>(leader))}, others});
  for (const NodeId node : others) cluster.universe().node(node).Crash();
  cluster.RunFor(1ms);
  for (const NodeId node : others) cluster.universe().node(node).Restart();
  EXPECT_TRUE(cluster.RunUntil([&] {
    return std::ranges::any_of(others, [&](NodeId node) {
      const std::shared_ptr<Group> group = cluster.group(static_cast<int>(node.value()));
      return group != nullptr && group->leading().has_value();
    });
  }));
  EXPECT_GE(cluster.universe().true_time(), lease_end) << "two led at the same time";
}

// PX-LEASE: a clock without a reading must neither renew a vote nor hold one forever.
TEST(RenewalsTest, AClockWithoutAReadingRenewsNothing) {
  Cluster cluster(3);
  cluster.CreateGroup(3);
  cluster.Put("a", "1");
  const int leader = cluster.AwaitLeader();
  const int voter = leader % 3 + 1;
  cluster.RunFor(5s);
  cluster.SetTimeIsKnown(false);
  cluster.world(voter).Crash();
  cluster.RunFor(1ms);
  cluster.world(voter).Restart();
  cluster.RunFor(2s);
  cluster.SetTimeIsKnown(true);
  cluster.RunFor(2s);
  cluster.world(voter).Crash();
  cluster.world(leader).Crash();
  cluster.RunFor(1ms);
  cluster.world(voter).Restart();
  EXPECT_TRUE(cluster.RunUntil([&] { return cluster.Leader() != 0; })) << cluster.Describe();
}

// PX-DURABLE: whenever a voter crashes, it must recover every vote that its leader relies on.
std::string WalkCrashes(uint64_t seed) {
  Cluster cluster(3, seed, WithoutSupport());
  cluster.CreateGroup(3);
  cluster.Put("a", "1");
  const int leader = cluster.AwaitLeader();
  const int voter = leader % 3 + 1;
  const int away = 6 - leader - voter;
  cluster.RunFor(3s);
  // Isolate the third node, so that the lease depends on this voter.
  const auto node = [](int number) { return NodeId(static_cast<uint32_t>(number)); };
  cluster.universe().Partition({{node(leader), node(voter)}, {node(away)}});
  const auto voted_until = [&] { return cluster.group(voter)->replica().hard_state().vote.expiry; };
  for (int round = 0; round < 4; ++round) {
    cluster.RunFor(2s);
    const Timestamp before = voted_until();
    if (!cluster.RunUntil([&] { return voted_until() > before; })) return "no vote is renewed";
    cluster.RunFor(cluster.universe().random().Uniform(0ms, 2ms));
    const Timestamp counted = cluster.group(leader)->lease_end();
    cluster.world(voter).Crash();
    cluster.RunFor(1ms);
    cluster.world(voter).Restart();
    if (!cluster.RunUntil([&] { return cluster.group(voter) != nullptr; })) return "no replica";
    if (voted_until() < counted) return "a vote that is counted was lost";
  }
  return "";
}

TEST(RenewalsWalk, OnlyDurableVotesAreCounted) { tests::WalkSeeds(tests::Trials(10), WalkCrashes); }

TEST(RenewalsTest, AllGroupsElectALeaderDespiteTheCandidacyLimit) {
  HostOptions options;
  options.candidacies_max = 2;
  Cluster cluster(3, /*seed=*/1, options);
  CreateGroups(&cluster);
  cluster.world(1).Crash();
  cluster.RunFor(ReplicaOptions().lease + 2s);
  for (uint64_t id = 1; id <= kGroups; ++id) {
    EXPECT_GT(cluster.Leader(storage::GroupId(id)), 1) << "group " << id;
  }
}

}  // namespace
}  // namespace paxos
