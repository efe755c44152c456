// Tests splits (SH-SPLIT), including each way in which a replica can miss one.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "tests/txn/shard_cluster.h"
#include "tests/walk_seeds.h"

namespace txn {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using Kind = CommandResult::Kind;

constexpr GroupId kChild{2};
const std::vector<int> kMembers = {1, 2, 3};

TransactionId ShardBegins(ShardCluster& cluster) {
  static uint64_t sequence = 0;
  return {cluster.universe().true_time(), NodeId(1), ++sequence};
}
Commit SplitCommitOf(ShardCluster& cluster, const Key& key, const std::string& value) {
  return {.id = ShardBegins(cluster), .writes = {{key, value}}};
}
Split SplitAt(const Key& key) { return {.generation = 1, .at = key, .child = kChild}; }

// Truncates logs as early as possible, so that a replica that was down needs a snapshot.
ShardClusterOptions ShortLogs() {
  ShardClusterOptions options;
  options.host.log_retained_bytes = 0;
  options.host.log_given_bytes_max = 0;
  options.host.cut_period = 50ms;
  return options;
}

void WriteTo(ShardCluster& cluster, const Key& key, const std::string& value, GroupId group) {
  const CommandResult result =
      cluster.Do(SplitCommitOf(cluster, key, value), Timestamp::Min(), group);
  ASSERT_EQ(result.kind, Kind::kCommitted) << result;
}

// Corrupts every file of the store, so that it is discarded when next opened.
void LoseStore(simulated::SimulatedDisk& disk) {
  for (const std::string& path : disk.Paths()) {
    if (absl::StrContains(path, "store/")) disk.FlipBit(path, 77);
  }
}

// Checks that all members have both shards, with identical contents.
void ExpectWhole(ShardCluster& cluster) {
  for (const GroupId group : {kShardGroup, kChild}) {
    ASSERT_TRUE(cluster.AwaitApplied(kMembers, group))
        << "group " << group << " " << cluster.universe().violation();
    const std::string contents = cluster.Contents(1, group);
    EXPECT_EQ(cluster.Contents(2, group), contents) << "group " << group;
    EXPECT_EQ(cluster.Contents(3, group), contents) << "group " << group;
  }
  EXPECT_TRUE(cluster.universe().violation().ok()) << cluster.universe().violation();
}

// The master removes an absent voter, and its node would then delete the rows that it already has.
TEST(ShardSplitTest, ALaggingNodeGetsTimeToApplyTheSplit) {
  ShardCluster cluster(1);
  const int away = cluster.AwaitLeader() % 3 + 1;
  const paxos::ReplicaId replica = cluster.group(away, kShardGroup)->replica().self();
  cluster.world(away).Crash();
  ASSERT_EQ(cluster.Do(SplitAt("m")).kind, Kind::kDone);
  const auto child = cluster.group(cluster.AwaitLeader(kChild), kChild);
  for (int second = 0; second < 10; ++second) {
    child->NoteAbsent(replica, cluster.world(away).node());
    ASSERT_THAT(child->absent(), ElementsAre()) << second;
    cluster.RunFor(1s);
  }
  EXPECT_THAT(child->absent(), ElementsAre(cluster.world(away).node()));
}

TEST(ShardSplitTest, EachHalfHasItsRowsAndTheirHistory) {
  ShardCluster cluster(1);
  const Timestamp first = cluster.Do(SplitCommitOf(cluster, "c", "1")).timestamp;
  const Timestamp second = cluster.Do(SplitCommitOf(cluster, "t", "1")).timestamp;
  const CommandResult split = cluster.Do(SplitAt("m"));
  EXPECT_EQ(split.kind, Kind::kDone);
  EXPECT_EQ(split.descriptor, (ShardDescriptor{{"a", "m"}, 2}));
  WriteTo(cluster, "t", "2", kChild);
  WriteTo(cluster, "c", "2", kShardGroup);
  ExpectWhole(cluster);
  for (const int node : kMembers) {
    EXPECT_EQ(cluster.machine(node, kChild).descriptor(), (ShardDescriptor{{"m", "z"}, 2}));
    EXPECT_EQ(*cluster.Read(node, "c", second), "1");
    EXPECT_EQ(*cluster.Read(node, "t", second, kChild), "1");
    EXPECT_EQ(*cluster.Read(node, "t", first, kChild), "-");
    EXPECT_TRUE(absl::IsFailedPrecondition(cluster.Read(node, "t", second).status()));
  }
  EXPECT_EQ(cluster.Do(SplitCommitOf(cluster, "t", "3")).kind, Kind::kWrongRange);
}

TEST(ShardSplitTest, ASplitIntoSetsLeavesTheKeysBetweenThem) {
  ShardCluster cluster(1);
  Timestamp written;
  for (const char* key : {"c", "f", "k", "p", "t"})
    written = cluster.Do(SplitCommitOf(cluster, key, "1")).timestamp;
  Split split = SplitAt("e");
  split.within = KeySet::Of({{"e", "h"}, {"m", "r"}});
  EXPECT_EQ(cluster.Do(split).descriptor.keys, KeySet::Of({{"a", "e"}, {"h", "m"}, {"r", "z"}}));
  WriteTo(cluster, "p", "2", kChild);
  WriteTo(cluster, "k", "2", kShardGroup);
  EXPECT_EQ(cluster.Do(SplitCommitOf(cluster, "p", "3")).kind, Kind::kWrongRange);
  EXPECT_EQ(cluster.Do(SplitCommitOf(cluster, "k", "3"), Timestamp::Min(), kChild).kind,
            Kind::kWrongRange);
  ExpectWhole(cluster);
  for (const int node : kMembers) {
    EXPECT_EQ(cluster.machine(node, kChild).descriptor(), (ShardDescriptor{split.within, 2}));
    for (const char* key : {"f", "p"}) EXPECT_EQ(*cluster.Read(node, key, written, kChild), "1");
    for (const char* key : {"c", "k", "t"}) EXPECT_EQ(*cluster.Read(node, key, written), "1");
  }
}

TEST(ShardSplitTest, TheNewShardRefusesReadsOfCollectedVersions) {
  ShardCluster cluster(1, ShortRetention());
  const Timestamp collected = cluster.Do(SplitCommitOf(cluster, "t", "1")).timestamp;
  cluster.RunFor(3s);
  WriteTo(cluster, "t", "2", kShardGroup);
  cluster.RunFor(3s);
  ASSERT_EQ(cluster.Do(SplitAt("m")).kind, Kind::kDone);
  const auto read = cluster.Read(cluster.AwaitLeader(kChild), "t", collected, kChild);
  EXPECT_TRUE(absl::IsOutOfRange(read.status())) << read.value_or(read.status().ToString());
}

// The new shard must not be unavailable for an election timeout.
TEST(ShardSplitTest, TheOldShardsLeaderLeadsTheNewShardAtOnce) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    ShardCluster cluster(seed);
    const int leader = cluster.AwaitLeader();
    ASSERT_EQ(cluster.Do(SplitAt("m")).kind, Kind::kDone);
    const Timestamp split = cluster.universe().true_time();
    EXPECT_EQ(cluster.AwaitLeader(kChild), leader) << "seed " << seed;
    EXPECT_LT(cluster.universe().true_time() - split, 40ms) << "seed " << seed;
  }
}

// SH-FENCE: a split for another generation is refused.
TEST(ShardSplitTest, AppliesOnlyInTheRequestedGeneration) {
  ShardCluster cluster(1);
  EXPECT_EQ(cluster.Do(Split{.generation = 2, .at = "m", .child = kChild}).kind, Kind::kWrongRange);
  EXPECT_EQ(cluster.Do(SplitAt("m")).kind, Kind::kDone);
  EXPECT_EQ(cluster.Do(SplitAt("f")).kind, Kind::kWrongRange);
  EXPECT_EQ(cluster.machine(cluster.AwaitLeader()).descriptor().keys, (KeyRange{"a", "m"}));
}

// PX-MONOTONE, TX-READ-GUARD: the new shard honours the old leader's timestamp promises.
TEST(ShardSplitTest, TheNewShardWritesAbovePromisedTimestamps) {
  ShardCluster cluster(1);
  const Timestamp promised = cluster.universe().true_time() + 1500ms;
  Split split = SplitAt("m");
  split.floor = promised;
  cluster.Do(split);
  const CommandResult result =
      cluster.Do(SplitCommitOf(cluster, "t", "1"), Timestamp::Min(), kChild);
  EXPECT_GT(result.timestamp, promised);
}

// TX-2PC: both halves get the coordinator's outcome. The old shard forwards it to the new one.
TEST(ShardSplitTest, ATransactionPreparedInBothHalvesIsResolvedInBoth) {
  ShardCluster cluster(1);
  const TransactionId id = ShardBegins(cluster);
  const Timestamp prepared = cluster
                                 .Do(Prepare{.id = id,
                                             .age = Age::Of(id),
                                             .coordinator = GroupId(9),
                                             .writes = {{"c", "1"}, {"t", "1"}},
                                             .locks = {{"d", "s"}}})
                                 .timestamp;
  cluster.Do(SplitAt("m"));
  ExpectWhole(cluster);
  for (const int node : kMembers) {
    const PreparedTransaction& left = *cluster.machine(node).prepared().Find(id);
    EXPECT_THAT(left.writes, ElementsAre(txn::Write{"c", "1"}));
    EXPECT_THAT(left.locks, ElementsAre(KeyRange{"d", "m"}));
    EXPECT_EQ(left.coordinator, GroupId(9));
    const PreparedTransaction& right = *cluster.machine(node, kChild).prepared().Find(id);
    EXPECT_THAT(right.writes, ElementsAre(txn::Write{"t", "1"}));
    EXPECT_THAT(right.locks, ElementsAre(KeyRange{"m", "s"}));
    EXPECT_EQ(right.coordinator, kShardGroup);
    EXPECT_EQ(right.timestamp, prepared);
    // TX-SAFE-TIME holds in the new shard too.
    const Timestamp safe = cluster.group(node, kChild)->PaxosSafeTime();
    EXPECT_EQ(cluster.machine(node, kChild).SafeTime(PointRange("t"), safe), prepared - 1ns);
  }
  const Resolve commit{id, Outcome::Committed(prepared)};
  EXPECT_EQ(cluster.Do(commit, prepared).kind, Kind::kCommitted);
  const auto& waiting = cluster.machine(cluster.AwaitLeader()).waiting();
  ASSERT_TRUE(waiting.contains(id)) << "the outcome is kept until the new shard has it";
  EXPECT_THAT(waiting.at(id), ElementsAre(kChild));
  EXPECT_EQ(cluster.Do(commit, prepared, kChild).kind, Kind::kCommitted);
  EXPECT_EQ(*cluster.Read(1, "c", prepared), "1");
  EXPECT_EQ(*cluster.Read(1, "t", prepared, kChild), "1");
}

// A commit from before the split might rely on locks on keys that have since moved.
TEST(ShardSplitTest, NoCommitRestsOnLocksOfAnEarlierGeneration) {
  ShardCluster cluster(1);
  Commit before = SplitCommitOf(cluster, "c", "1");
  before.generation = 1;
  Commit late = SplitCommitOf(cluster, "c", "2");
  late.generation = 1;
  EXPECT_EQ(cluster.Do(before).kind, Kind::kCommitted);
  cluster.Do(SplitAt("m"));
  EXPECT_EQ(cluster.Do(late).kind, Kind::kWrongRange);
  late.generation = 2;
  EXPECT_EQ(cluster.Do(late).kind, Kind::kCommitted);
}

// --- Replicas that miss the split ---

// Crashes a node before it logs the new replica, before it stores the new state, and after both.
TEST(ShardSplitTest, AMemberMayCrashAtAnyPoint) {
  for (const int victim : kMembers) {
    for (runtime::Duration delay = 100us; delay < 12ms; delay += 400us) {
      SCOPED_TRACE(absl::StrCat("node ", victim, " after ", delay / 1us, " us"));
      ShardCluster cluster(static_cast<uint64_t>(victim));
      WriteTo(cluster, "c", "1", kShardGroup);
      WriteTo(cluster, "t", "1", kShardGroup);
      cluster.Begin(cluster.AwaitLeader(), SplitAt("m"));
      cluster.RunFor(delay);
      cluster.world(victim).Crash();
      cluster.RunFor(50ms);
      cluster.world(victim).Restart();
      // The crash may have lost the proposal. If so, propose it again.
      if (cluster.machine(cluster.AwaitLeader()).descriptor().generation == 1) {
        cluster.Do(SplitAt("m"));
      }
      WriteTo(cluster, "t", "2", kChild);
      ExpectWhole(cluster);
    }
  }
}

TEST(ShardSplitTest, AllMayCrashAtOnce) {
  for (runtime::Duration delay = 100us; delay < 12ms; delay += 400us) {
    SCOPED_TRACE(absl::StrCat("after ", delay / 1us, " us"));
    ShardCluster cluster(4);
    WriteTo(cluster, "t", "1", kShardGroup);
    cluster.Begin(cluster.AwaitLeader(), SplitAt("m"));
    cluster.RunFor(delay);
    for (const int node : kMembers) cluster.world(node).Crash();
    for (const int node : kMembers) cluster.world(node).Restart();
    if (cluster.machine(cluster.AwaitLeader()).descriptor().generation == 1) {
      cluster.Do(SplitAt("m"));
    }
    WriteTo(cluster, "t", "2", kChild);
    ExpectWhole(cluster);
  }
}

TEST(ShardSplitTest, AReplicaThatWasDownGetsASnapshotOfEachHalf) {
  ShardCluster cluster(1, ShortLogs());
  WriteTo(cluster, "t", "1", kShardGroup);
  const int away = cluster.AwaitLeader() % 3 + 1;
  cluster.world(away).Crash();
  cluster.Do(SplitAt("m"));
  for (int i = 0; i < 50; ++i) {
    WriteTo(cluster, "c", absl::StrCat(i), kShardGroup);
    WriteTo(cluster, "t", absl::StrCat(i), kChild);
  }
  cluster.RunFor(5s);
  cluster.world(away).Restart();
  ExpectWhole(cluster);
}

// A crash loses unsynced store data, so the split is replayed from the log.
TEST(ShardSplitTest, AReplicaThatHasMovedAwayIsNotRecreated) {
  ShardCluster cluster(1);
  WriteTo(cluster, "t", "1", kShardGroup);
  cluster.Do(SplitAt("m"));
  WriteTo(cluster, "t", "2", kChild);
  ExpectWhole(cluster);
  const int leader = cluster.AwaitLeader(kChild);
  const int mover = leader % 3 + 1;
  const auto group = cluster.group(leader, kChild);
  const auto learner = cluster.Await(leader, group->AddLearner(NodeId(4)));
  ASSERT_TRUE(learner && learner->ok()) << learner->status();
  const auto promoted = cluster.Await(leader, group->Promote(**learner));
  ASSERT_TRUE(promoted && promoted->ok()) << *promoted;
  const paxos::ReplicaId gone =
      group->replica().configuration().FindNode(NodeId(static_cast<uint32_t>(mover)))->replica;
  const auto removed = cluster.Await(leader, group->Remove(gone));
  ASSERT_TRUE(removed && removed->ok()) << *removed;
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.group(mover, kChild) == nullptr; }));
  for (int crashes = 0; crashes < 3; ++crashes) {
    cluster.world(mover).Crash();
    LoseStore(cluster.world(mover).disk());
    cluster.world(mover).Restart();
    ASSERT_TRUE(cluster.AwaitApplied(kMembers));
    cluster.RunFor(2s);
    EXPECT_EQ(cluster.group(mover, kChild), nullptr);
  }
  WriteTo(cluster, "t", "3", kChild);
  EXPECT_TRUE(cluster.AwaitApplied({leader, 4}, kChild));
}

void Remove(ShardCluster& cluster, GroupId group, int node) {
  while (true) {
    const int leader = cluster.AwaitLeader(group);
    const auto led = cluster.group(leader, group);
    const paxos::Member* const member =
        led->replica().configuration().FindNode(NodeId(static_cast<uint32_t>(node)));
    if (member == nullptr) return;
    (void)cluster.Await(leader, led->Remove(member->replica));
  }
}

// The new shard's only node has left the old shard, so it cannot recover by replaying the split.
TEST(ShardSplitWalkTest, TheNewShardIsThereAfterACrashWhenTheOldOneHasGone) {
  tests::WalkSeeds(5, [](uint64_t seed) -> std::string {
    ShardCluster cluster(seed);
    WriteTo(cluster, "t", "1", kShardGroup);
    cluster.Do(SplitAt("m"));
    WriteTo(cluster, "u", "2", kChild);
    const int last = cluster.AwaitLeader(kChild);
    for (const int node : kMembers) {
      if (node != last) Remove(cluster, kChild, node);
    }
    Remove(cluster, kShardGroup, last);
    for (const int node : kMembers) cluster.world(node).Crash();
    for (const int node : kMembers) cluster.world(node).Restart();
    const bool leads = cluster.RunUntil([&] {
      const auto group = cluster.group(last, kChild);
      return group != nullptr && group->leading();
    });
    if (!leads) return "PX-DURABLE: the rows of the new shard are gone";
    EXPECT_EQ(*cluster.Read(last, "t", cluster.universe().true_time(), kChild), "1");
    return "";
  });
}

}  // namespace
}  // namespace txn
