// Tests what idle hosts keep on their disks, and what they write.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "paxos/host.h"
#include "tests/paxos/cluster.h"
#include "tests/trials.h"
#include "tests/walk_seeds.h"

namespace paxos {
namespace {

using namespace std::chrono_literals;

double GaugeOfLog(Cluster* cluster, int node, const std::string& name) {
  return cluster->world(node).metrics().GetGauge("isochron_log_" + name, "", {}).value();
}

// The default retention would keep all of it.
void WriteFourMegabytes(Cluster* cluster) {
  for (int i = 0; i < 40; ++i) cluster->Put("a", std::string(100'000, 'x'));
}

TEST(IdleLogTest, ShrinksAlsoAfterARestart) {
  Cluster cluster(3);
  cluster.CreateGroup(3);
  WriteFourMegabytes(&cluster);
  cluster.world(3).Crash();
  cluster.RunFor(1ms);
  cluster.world(3).Restart();
  cluster.RunFor(5s);
  EXPECT_GT(GaugeOfLog(&cluster, 3, "file_bytes"), 8e6);
  cluster.RunFor(45s);
  for (const int node : {1, 2, 3}) {
    EXPECT_LT(GaugeOfLog(&cluster, node, "file_bytes"), 1e6) << node;
    cluster.world(node).Crash();
  }
  cluster.RunFor(1ms);
  for (const int node : {1, 2, 3}) cluster.world(node).Restart();
  EXPECT_EQ(cluster.Read(cluster.AwaitLeader(), "a")->size(), 100'000u);
}

TEST(IdleLogTest, KeepsWhatAnAbsentMemberLacks) {
  Cluster cluster(3);
  cluster.CreateGroup(3);
  cluster.Put("a", "1");
  cluster.RunFor(3s);
  cluster.world(3).Crash();
  WriteFourMegabytes(&cluster);
  cluster.RunFor(50s);
  for (const int node : {1, 2}) EXPECT_GT(GaugeOfLog(&cluster, node, "live_bytes"), 4e6) << node;
}

// Node n leads group n. The leaders rely on the whole length of their votes.
void LeadEverywhere(Cluster* cluster) {
  for (int node = 1; node <= 3; ++node) {
    const storage::GroupId id(static_cast<uint64_t>(node));
    cluster->CreateGroup(3, id);
    for (int leader; (leader = cluster->AwaitLeader(id)) != node;) {
      const ReplicaId successor = cluster->group(node, id)->replica().self();
      cluster->Await(leader, cluster->group(leader, id)->Abdicate(successor));
    }
  }
  cluster->RunFor(10s);
}

HostOptions WithWholeVotes() {
  HostOptions options;
  options.support_length = 0s;
  return options;
}

TEST(IdleVotesTest, TakeOneSyncASecondWhoeverLeads) {
  Cluster cluster(3, /*seed=*/1, WithWholeVotes());
  LeadEverywhere(&cluster);
  const uint64_t before = cluster.world(1).disk().counts().syncs;
  cluster.RunFor(20s);
  const uint64_t syncs = cluster.world(1).disk().counts().syncs - before;
  EXPECT_GE(syncs, 19u) << "PX-STALL";
  EXPECT_LE(syncs, 21u);
}

// PX-DURABLE: a vote that an earlier record has covered outlives a crash too.
std::string WalkIdleCrash(uint64_t seed) {
  Cluster cluster(3, seed, WithWholeVotes());
  LeadEverywhere(&cluster);
  cluster.RunFor(cluster.universe().random().Uniform(0ms, 1000ms));
  const auto vote = [&] { return cluster.group(2)->replica().hard_state().vote; };
  const Vote before = vote();
  cluster.RunUntil([&] { return vote().expiry > before.expiry; });
  cluster.RunFor(20ms);
  const Vote given = vote();
  cluster.universe().Partition({{runtime::NodeId(1), runtime::NodeId(3)}, {runtime::NodeId(2)}});
  cluster.world(2).Crash();
  cluster.RunFor(1ms);
  cluster.world(2).Restart();
  if (!cluster.RunUntil([&] { return cluster.group(2) != nullptr; })) return "no replica";
  const bool kept = vote().expiry >= given.expiry && vote().held_until >= given.held_until;
  return kept ? "" : "a vote that is counted was lost";
}

TEST(IdleVotesWalk, OutliveACrash) { tests::WalkSeeds(tests::Trials(10), WalkIdleCrash); }

}  // namespace
}  // namespace paxos
