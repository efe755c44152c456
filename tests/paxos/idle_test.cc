// Tests what idle hosts keep on their disks, and what they write.
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "paxos/host.h"
#include "runtime/levels/cluster_level.h"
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

// PX-LAST-COPY: a lone replica's whole log is the second copy of its rows.
TEST(IdleLogTest, StaysWhileItCanRebuildTheOnlyReplica) {
  HostOptions options;
  options.log_retained_bytes = 5 << 20;
  Cluster cluster(1, /*seed=*/1, options);
  cluster.CreateGroup(1);
  WriteFourMegabytes(&cluster);
  cluster.RunFor(60s);
  EXPECT_LE(cluster.group(1)->truncated_before(), Slot(1));
  WriteFourMegabytes(&cluster);
  cluster.RunFor(60s);
  EXPECT_LT(GaugeOfLog(&cluster, 1, "live_bytes"), 1e6) << "a log without its start is of no use";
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

uint64_t SyncsIn(runtime::Duration length, Cluster* cluster, int node) {
  const uint64_t before = cluster->world(node).disk().counts().syncs;
  cluster->RunFor(length);
  return cluster->world(node).disk().counts().syncs - before;
}

TEST(IdleVotesTest, TakeOneSyncASecondWhoeverLeads) {
  Cluster cluster(3, /*seed=*/1, WithWholeVotes());
  LeadEverywhere(&cluster);
  const uint64_t syncs = SyncsIn(20s, &cluster, 1);
  EXPECT_GE(syncs, 19u) << "PX-STALL";
  EXPECT_LE(syncs, 21u);
}

// PX-DURABLE: a vote that an earlier record has covered outlives a crash too.
std::string WalkIdleCrash(const HostOptions& options, uint64_t seed) {
  Cluster cluster(3, seed, options);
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
  // PX-REST: a leader promises nothing under the expiry of a vote that was renewed at rest.
  const bool has_expiry = options.rest_after > 0s || vote().expiry >= given.expiry;
  const bool kept = has_expiry && vote().held_until >= given.held_until;
  return kept ? "" : "a vote that is counted was lost";
}

TEST(IdleVotesWalk, OutliveACrash) {
  tests::WalkSeeds(tests::Trials(10), std::bind_front(WalkIdleCrash, WithWholeVotes()));
}

// --- Rest ---

HostOptions WithRest() {
  HostOptions options = WithWholeVotes();
  options.rest_after = 3s;
  return options;
}

// Returns how many of a pin and a guard at `at` are granted.
runtime::Task<int> PromiseBothWays(std::shared_ptr<Group> group, Timestamp at) {
  co_return (group->Pin(at).ok() ? 1 : 0) + (group->Guard(at).ok() ? 1 : 0);
}

runtime::Task<bool> WakeGroup(std::shared_ptr<Group> group) {
  group->Wake();
  co_return true;
}

TEST(RestWalk, UnsavedVotesOutliveACrash) {
  tests::WalkSeeds(tests::Trials(10), std::bind_front(WalkIdleCrash, WithRest()));
}

TEST(RestTest, AHostAtRestWritesNothingAndKeepsItsLeads) {
  Cluster cluster(3, /*seed=*/1, WithRest());
  LeadEverywhere(&cluster);
  const std::optional<Ballot> ballot = cluster.group(1)->leading();
  for (const int node : {1, 2, 3}) EXPECT_EQ(SyncsIn(20s, &cluster, node), 0u) << node;
  EXPECT_EQ(cluster.group(1)->leading(), ballot);
  cluster.Put("a", "1");
  EXPECT_TRUE(cluster.AwaitEqual({1, 2, 3}));
  cluster.RunFor(10s);
  EXPECT_EQ(SyncsIn(20s, &cluster, 1), 0u);
}

TEST(RestTest, WaitsForLevelThree) {
  Cluster cluster(3, /*seed=*/1, WithRest());
  for (const int node : {1, 2, 3}) cluster.world(node).level().Set(runtime::Level::k2);
  LeadEverywhere(&cluster);
  EXPECT_GE(SyncsIn(20s, &cluster, 1), 19u);
}

// PX-LEASE: after a crash, the voter's own clock would not reach the end of such a vote.
TEST(RestTest, SavesTheVotesOfALeaderWhoseClockIsAhead) {
  Cluster cluster(3, /*seed=*/1, WithRest());
  for (const int node : {1, 2, 3}) cluster.world(node).network().SetClockStamper(nullptr);
  LeadEverywhere(&cluster);
  cluster.program(1)->truetime().Inject({.offset = 500ms});
  EXPECT_GE(SyncsIn(20s, &cluster, 2), 9u);
}

TEST(RestTest, SafeTimesStandStillUntilAReaderWakesTheLeader) {
  Cluster cluster(3, /*seed=*/1, WithRest());
  LeadEverywhere(&cluster);
  const Timestamp safe = cluster.group(2)->PaxosSafeTime();
  cluster.RunFor(10s);
  EXPECT_EQ(cluster.group(2)->PaxosSafeTime(), safe);
  EXPECT_LT(safe, cluster.group(1)->saved_end());

  const Timestamp now = cluster.universe().true_time();
  EXPECT_EQ(cluster.Await(1, PromiseBothWays(cluster.group(1), now)), 0);
  EXPECT_EQ(cluster.Await(1, cluster.group(1)->AwaitSavedRenewal()), absl::OkStatus());
  EXPECT_EQ(cluster.Await(1, PromiseBothWays(cluster.group(1), now)), 2);
  EXPECT_LT(cluster.universe().true_time(), now + 100ms);
  cluster.RunFor(3s);
  EXPECT_GT(cluster.group(2)->PaxosSafeTime(), now);
  cluster.RunFor(10s);
  EXPECT_EQ(SyncsIn(20s, &cluster, 1), 0u);
}

TEST(RestTest, TheReadersOfAFollowerKeepItsLeaderAwake) {
  Cluster cluster(3, /*seed=*/1, WithRest());
  LeadEverywhere(&cluster);
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(cluster.Await(2, WakeGroup(cluster.group(2))), true);
    cluster.RunFor(2s);
  }
  EXPECT_GT(cluster.group(2)->PaxosSafeTime(), cluster.universe().true_time() - 2s);
}

// Garbage collection follows the timestamps of entries.
TEST(RestTest, TheFirstEntryAfterARestHasARecentTimestamp) {
  Cluster cluster(1, /*seed=*/1, WithRest());
  cluster.CreateGroup(1);
  cluster.RunFor(60s);
  const Timestamp now = cluster.universe().true_time();
  EXPECT_TRUE(cluster.Await(1, cluster.group(1)->Propose("a=1", Timestamp::Min())).has_value());
  EXPECT_GT(cluster.group(1)->applied_state().timestamp, now - 1s);
}

// Crashes a lone node at rest, and returns its last safe time. The restart takes `offset` away.
Timestamp CrashAtRest(Cluster* cluster, runtime::Duration offset) {
  cluster->program(1)->truetime().Inject({.offset = offset});
  cluster->CreateGroup(1);
  cluster->Put("a", "1");
  cluster->RunFor(10s);
  EXPECT_EQ(SyncsIn(20s, cluster, 1), 0u);
  const Timestamp promised = cluster->group(1)->PaxosSafeTime();
  cluster->SetTimeIsKnown(false);
  cluster->world(1).Crash();
  cluster->RunFor(1ms);
  cluster->world(1).Restart();
  cluster->RunFor(500ms);
  EXPECT_EQ(cluster->program(1)->host(), nullptr) << "the start waits for the clock";
  cluster->SetTimeIsKnown(true);
  return promised;
}

// PX-CEILING: the promises of a lone leader go with its process, and its clock cannot bound them.
TEST(RestTest, AfterACrashWritesAreAboveAllPromisesThoughTheClockWentBack) {
  Cluster cluster(1, /*seed=*/1, WithRest());
  const Timestamp promised = CrashAtRest(&cluster, /*offset=*/40s);
  EXPECT_GT(promised, cluster.universe().true_time() + 5s);
  EXPECT_GT(cluster.group(cluster.AwaitLeader())->last_timestamp(), promised);
}

TEST(RestTest, AfterACrashNoCommitWaitsForTheUnsavedVotes) {
  Cluster cluster(1, /*seed=*/1, WithRest());
  CrashAtRest(&cluster, /*offset=*/0s);
  const Timestamp first = cluster.group(cluster.AwaitLeader())->last_timestamp();
  EXPECT_LT(first, cluster.universe().true_time() + 100ms);
}

runtime::Task<bool> CloseHost(Host* host) {
  co_await host->Close();
  co_return true;
}

TEST(RestTest, ACleanStopSavesTheVotes) {
  Cluster cluster(1, /*seed=*/1, WithRest());
  cluster.CreateGroup(1);
  cluster.RunFor(20s);
  const Vote given = cluster.group(1)->replica().hard_state().vote;
  EXPECT_EQ(cluster.Await(1, CloseHost(cluster.program(1)->host())), true);
  cluster.SetTimeIsKnown(false);
  cluster.world(1).Crash();
  cluster.RunFor(1ms);
  cluster.world(1).Restart();
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.group(1) != nullptr; }));
  EXPECT_EQ(cluster.group(1)->replica().hard_state().vote, given);
}

}  // namespace
}  // namespace paxos
