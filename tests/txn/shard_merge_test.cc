// Tests merges (SH-MERGE), including each way in which a replica can miss one.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "storage/store/snapshots/range_snapshot.h"
#include "tests/txn/shard_cluster.h"

namespace txn::merging {
namespace {

using namespace std::chrono_literals;
using Kind = CommandResult::Kind;

constexpr GroupId kRight{2};
const std::vector<int> kBothOn = {1, 2, 3};

TransactionId NewMergeId(ShardCluster& cluster) {
  static uint64_t sequence = 0;
  return {cluster.universe().true_time(), NodeId(1), ++sequence};
}

Timestamp WriteTo(ShardCluster& cluster, const Key& key, const std::string& value,
                  GroupId group = kShardGroup) {
  const Commit commit{.id = NewMergeId(cluster), .writes = {{key, value}}};
  const CommandResult result = cluster.Do(commit, Timestamp::Min(), group);
  EXPECT_EQ(result.kind, Kind::kCommitted) << result;
  return result.timestamp;
}

// Creates the shards ["a", "m") and ["m", "z").
void MakeNeighbours(ShardCluster& cluster) {
  WriteTo(cluster, "c", "1");
  WriteTo(cluster, "t", "1");
  EXPECT_EQ(cluster.Do(Split{.generation = 1, .at = "m", .child = kRight}).kind, Kind::kDone);
  WriteTo(cluster, "t", "2", kRight);
}

// The state of a merge that the test drives step by step, as txn/leader/merge_protocol.cc would.
struct Merging {
  TransactionId id;
  Timestamp offered_at = Timestamp::Min();
  storage::Slot offered_in = {};

  Merge command() const {
    return {.id = id,
            .generation = 2,
            .right = kRight,
            .right_keys = {"m", "z"},
            .right_generation = 2,
            .offered_at = offered_at,
            .offered_in = offered_in};
  }
};

Merging OfferKeys(ShardCluster& cluster) {
  Merging merging{.id = NewMergeId(cluster)};
  const Offer offer{
      .id = merging.id, .age = Age::Of(merging.id), .generation = 2, .to = kShardGroup};
  const CommandResult result = cluster.Do(offer, Timestamp::Min(), kRight);
  EXPECT_EQ(result.kind, Kind::kPrepared) << result;
  merging.offered_at = result.timestamp;
  merging.offered_in = cluster.group(cluster.AwaitLeader(kRight), kRight)->applied();
  return merging;
}

Timestamp MergeKeys(ShardCluster& cluster, const Merging& merging) {
  const CommandResult result = cluster.Do(merging.command(), merging.offered_at);
  EXPECT_EQ(result.kind, Kind::kCommitted) << result;
  return result.timestamp;
}

void TellRight(ShardCluster& cluster, const Merging& merging, Outcome outcome) {
  const Timestamp at_least = outcome.committed.value_or(Timestamp::Min());
  cluster.Do(Resolve{merging.id, std::move(outcome)}, at_least, kRight);
}

void ExpectSameOf(ShardCluster& cluster, GroupId group) {
  ASSERT_TRUE(cluster.AwaitApplied(kBothOn, group))
      << "group " << group << " " << cluster.universe().violation();
  const std::string contents = cluster.Contents(1, group);
  EXPECT_EQ(cluster.Contents(2, group), contents) << "group " << group;
  EXPECT_EQ(cluster.Contents(3, group), contents) << "group " << group;
}

// Checks that the left shard has all keys, and that all replicas agree.
void ExpectOne(ShardCluster& cluster) {
  ExpectSameOf(cluster, kShardGroup);
  ExpectSameOf(cluster, kRight);
  for (const int node : kBothOn) {
    EXPECT_EQ(cluster.machine(node).descriptor().keys, (KeyRange{"a", "z"}));
    EXPECT_TRUE(cluster.machine(node, kRight).descriptor().keys.empty());
    EXPECT_EQ(*cluster.Read(node, "t", WriteTo(cluster, "u", "1")), "2") << "node " << node;
  }
  EXPECT_TRUE(cluster.universe().violation().ok()) << cluster.universe().violation();
}

TEST(ShardMergeTest, TheLeftShardHasTheRowsOfBothAndTheirHistory) {
  ShardCluster cluster(1);
  const Timestamp first = WriteTo(cluster, "t", "0");
  MakeNeighbours(cluster);
  const Merging merging = OfferKeys(cluster);
  const Timestamp merged = MergeKeys(cluster, merging);
  TellRight(cluster, merging, Outcome::Committed(merged));
  ExpectOne(cluster);
  for (const int node : kBothOn) {
    EXPECT_EQ(*cluster.Read(node, "t", first), "0");
    EXPECT_EQ(*cluster.Read(node, "t", merged), "2");
  }
  WriteTo(cluster, "t", "3");
  const Commit late{.id = NewMergeId(cluster), .writes = {{"t", "4"}}};
  EXPECT_EQ(cluster.Do(late, Timestamp::Min(), kRight).kind, Kind::kWrongRange);
}

TEST(ShardMergeTest, TheLeftShardRefusesReadsOfVersionsThatTheRightHasCollected) {
  ShardCluster cluster(1, ShortRetention());
  MakeNeighbours(cluster);
  cluster.RunFor(5s);
  const Timestamp collected = WriteTo(cluster, "t", "3", kRight);
  cluster.RunFor(3s);
  WriteTo(cluster, "t", "4", kRight);
  cluster.RunFor(3s);
  MergeKeys(cluster, OfferKeys(cluster));
  const auto read = cluster.Read(cluster.AwaitLeader(), "t", collected);
  EXPECT_TRUE(absl::IsOutOfRange(read.status())) << read.value_or(read.status().ToString());
}

TEST(ShardMergeTest, OfferedKeysAreNeitherWrittenNorReadAboveTheOffer) {
  ShardCluster cluster(1);
  MakeNeighbours(cluster);
  const Merging merging = OfferKeys(cluster);
  const Commit late{.id = NewMergeId(cluster), .writes = {{"t", "3"}}};
  EXPECT_EQ(cluster.Do(late, Timestamp::Min(), kRight).kind, Kind::kWrongRange);
  ASSERT_TRUE(cluster.AwaitApplied(kBothOn, kRight));
  cluster.RunFor(1s);
  for (const int node : kBothOn) {
    const Timestamp safe = cluster.group(node, kRight)->PaxosSafeTime();
    EXPECT_EQ(cluster.machine(node, kRight).SafeTime(PointRange("t"), safe),
              merging.offered_at - 1ns);
  }
}

TEST(ShardMergeTest, AnOfferThatIsNotTakenLeavesTheKeysWhereTheyWere) {
  ShardCluster cluster(1);
  MakeNeighbours(cluster);
  const Merging merging = OfferKeys(cluster);
  cluster.Do(Abort{.id = merging.id, .why = "a replica is behind", .participants = {kRight}});
  // A Merge that arrives after the abort has no effect (TX-2PC).
  EXPECT_EQ(cluster.Do(merging.command(), merging.offered_at).kind, Kind::kAborted);
  TellRight(cluster, merging, Outcome::Aborted("a replica is behind"));
  WriteTo(cluster, "t", "3", kRight);
  ExpectSameOf(cluster, kRight);
  EXPECT_EQ(cluster.machine(1, kRight).descriptor().keys, (KeyRange{"m", "z"}));
}

// SH-FENCE: an offer or merge for a stale generation is refused.
TEST(ShardMergeTest, AppliesOnlyInTheRequestedGenerations) {
  ShardCluster cluster(1);
  MakeNeighbours(cluster);
  const TransactionId id = NewMergeId(cluster);
  const Offer old{.id = id, .age = Age::Of(id), .generation = 1, .to = kShardGroup};
  EXPECT_EQ(cluster.Do(old, Timestamp::Min(), kRight).kind, Kind::kWrongRange);
  const Merging merging = OfferKeys(cluster);
  // Split the left shard, so that the right shard has a different neighbour.
  EXPECT_EQ(cluster.Do(Split{.generation = 2, .at = "f", .child = GroupId(3)}).kind, Kind::kDone);
  EXPECT_EQ(cluster.Do(merging.command(), merging.offered_at).kind, Kind::kWrongRange);
}

TEST(ShardMergeTest, AShardThatWasMergedAwayRefusesAMerge) {
  ShardCluster cluster(1);
  MakeNeighbours(cluster);
  const Merging merging = OfferKeys(cluster);
  TellRight(cluster, merging, Outcome::Committed(MergeKeys(cluster, merging)));
  Merge next = merging.command();
  next.id = NewMergeId(cluster);
  next.generation = 3;
  EXPECT_EQ(cluster.Do(next, merging.offered_at, kRight).kind, Kind::kWrongRange);
}

TEST(ShardMergeTest, AShardThatOffersItsKeysIsNotSplit) {
  ShardCluster cluster(1);
  MakeNeighbours(cluster);
  OfferKeys(cluster);
  const Split split{.generation = 2, .at = "t", .child = GroupId(3)};
  EXPECT_EQ(cluster.Do(split, Timestamp::Min(), kRight).kind, Kind::kWrongRange);
}

// --- Replicas that miss the merge ---

// Crashes a replica both before and after its store has moved the rows.
TEST(ShardMergeTest, AMemberMayCrashAtAnyPoint) {
  for (const int victim : kBothOn) {
    for (runtime::Duration delay = 100us; delay < 12ms; delay += 400us) {
      SCOPED_TRACE(absl::StrCat("node ", victim, " after ", delay / 1us, " us"));
      ShardCluster cluster(static_cast<uint64_t>(victim));
      MakeNeighbours(cluster);
      const Merging merging = OfferKeys(cluster);
      cluster.Begin(cluster.AwaitLeader(), merging.command());
      cluster.RunFor(delay);
      cluster.world(victim).Crash();
      cluster.RunFor(50ms);
      cluster.world(victim).Restart();
      TellRight(cluster, merging, Outcome::Committed(MergeKeys(cluster, merging)));
      ExpectOne(cluster);
    }
  }
}

TEST(ShardMergeTest, AllMayCrashAtOnce) {
  for (runtime::Duration delay = 100us; delay < 12ms; delay += 400us) {
    SCOPED_TRACE(absl::StrCat("after ", delay / 1us, " us"));
    ShardCluster cluster(4);
    MakeNeighbours(cluster);
    const Merging merging = OfferKeys(cluster);
    cluster.Begin(cluster.AwaitLeader(), merging.command());
    cluster.RunFor(delay);
    for (const int node : kBothOn) cluster.world(node).Crash();
    for (const int node : kBothOn) cluster.world(node).Restart();
    TellRight(cluster, merging, Outcome::Committed(MergeKeys(cluster, merging)));
    ExpectOne(cluster);
  }
}

// Merges the shards while one node, which has applied the offer, is down. Returns that node.
int MergeWithoutOne(ShardCluster& cluster) {
  MakeNeighbours(cluster);
  const Merging merging = OfferKeys(cluster);
  EXPECT_TRUE(cluster.AwaitApplied(kBothOn, kRight));
  const int away = cluster.AwaitLeader() % 3 + 1;
  cluster.world(away).Crash();
  TellRight(cluster, merging, Outcome::Committed(MergeKeys(cluster, merging)));
  return away;
}

// The node's right replica applies the outcome first, and must keep the rows for the left replica.
TEST(ShardMergeTest, AReplicaThatWasDownTakesOverTheRowsOnRestart) {
  ShardCluster cluster(1);
  const int away = MergeWithoutOne(cluster);
  cluster.world(away).Restart();
  ExpectOne(cluster);
}

TEST(ShardMergeTest, AReplicaThatMissesTheMergeGetsAFullSnapshot) {
  ShardClusterOptions options;
  options.host.log_retained_bytes = 0;
  options.host.log_given_bytes_max = 0;
  options.host.cut_period = 50ms;
  ShardCluster cluster(1, options);
  const int away = MergeWithoutOne(cluster);
  for (int i = 0; i < 50; ++i) WriteTo(cluster, "v", absl::StrCat(i));
  cluster.RunFor(5s);
  cluster.world(away).Restart();
  ExpectOne(cluster);
}

TEST(ShardMergeTest, ALostStoreIsRebuilt) {
  ShardCluster cluster(1);
  MakeNeighbours(cluster);
  const Merging merging = OfferKeys(cluster);
  TellRight(cluster, merging, Outcome::Committed(MergeKeys(cluster, merging)));
  ExpectOne(cluster);
  for (const int victim : kBothOn) {
    cluster.world(victim).Crash();
    simulated::SimulatedDisk& disk = cluster.world(victim).disk();
    for (const std::string& path : disk.Paths()) {
      if (absl::StrContains(path, "store/")) disk.FlipBit(path, 77);
    }
    cluster.world(victim).Restart();
    ExpectOne(cluster);
  }
}

// --- Shards that do not touch (SH-RANGES) ---

constexpr GroupId kMiddle{3};

// Leaves the left shard with ["a", "f") and ["m", "z"), while one node is down. Returns that node.
int JoinAcrossAGap(ShardCluster& cluster) {
  MakeNeighbours(cluster);
  WriteTo(cluster, "h", "1");
  EXPECT_EQ(cluster.Do(Split{.generation = 2, .at = "f", .child = kMiddle}).kind, Kind::kDone);
  WriteTo(cluster, "h", "2", kMiddle);
  const Merging merging = OfferKeys(cluster);
  EXPECT_TRUE(cluster.AwaitApplied(kBothOn, kRight));
  const int away = cluster.AwaitLeader() % 3 + 1;
  cluster.world(away).Crash();
  Merge merge = merging.command();
  merge.generation = 3;
  const CommandResult result = cluster.Do(merge, merging.offered_at);
  EXPECT_EQ(result.kind, Kind::kCommitted) << result;
  TellRight(cluster, merging, Outcome::Committed(result.timestamp));
  return away;
}

TEST(ShardMergeTest, AShardWritesInAllItsRangesAndNotBetweenThem) {
  ShardCluster cluster(1);
  JoinAcrossAGap(cluster);
  const auto commit = [&cluster](std::vector<Write> writes) {
    return cluster.Do(Commit{.id = NewMergeId(cluster), .writes = std::move(writes)}).kind;
  };
  EXPECT_EQ(commit({{"c", "3"}, {"t", "3"}}), Kind::kCommitted);
  EXPECT_EQ(commit({{"c", "4"}, {"h", "4"}, {"t", "4"}}), Kind::kWrongRange);

  EXPECT_EQ(cluster.Do(Divide{.generation = 4, .at = "h"}).kind, Kind::kWrongRange);
  EXPECT_EQ(cluster.Do(Divide{.generation = 3, .at = "p"}).kind, Kind::kWrongRange);
  EXPECT_EQ(cluster.Do(Divide{.generation = 4, .at = "p"}).kind, Kind::kDone);
  const GroupId child(4);
  EXPECT_EQ(cluster.Do(Split{.generation = 5, .at = "d", .child = child}).kind, Kind::kDone);
  EXPECT_EQ(cluster.machine(cluster.AwaitLeader(child), child).descriptor().keys,
            KeySet::Of({{"d", "f"}, {"m", "p"}, {"p", "z"}}));
}

TEST(ShardMergeTest, ASnapshotHasAllRangesAndSparesTheShardBetweenThem) {
  ShardClusterOptions options;
  options.host.log_retained_bytes = 0;
  options.host.log_given_bytes_max = 0;
  options.host.cut_period = 50ms;
  ShardCluster cluster(1, options);
  const int away = JoinAcrossAGap(cluster);
  for (int i = 0; i < 50; ++i) WriteTo(cluster, i % 2 == 0 ? "b" : "v", absl::StrCat(i));
  cluster.RunFor(5s);
  cluster.world(away).Restart();
  for (const GroupId group : {kShardGroup, kRight, kMiddle}) ExpectSameOf(cluster, group);
  EXPECT_THAT(cluster.Contents(away, kMiddle), testing::HasSubstr("h at "));
  EXPECT_EQ(*cluster.Read(away, "v", WriteTo(cluster, "u", "1")), "49");
}

// --- The end of the right shard ---

bool AwaitEndOfRight(ShardCluster& cluster, int node) {
  return cluster.RunUntil([&] {
    ShardNode* const program = cluster.program(node);
    return program != nullptr && program->host() != nullptr && program->host()->IsOver(kRight) &&
           program->host()->FindGroup(kRight) == nullptr;
  });
}

// Closes the right shard, and waits until every node but `away` has removed its replica.
void CloseRightWithout(ShardCluster& cluster, int away) {
  cluster.Do(Trim{cluster.universe().true_time()}, Timestamp::Min(), kRight);
  cluster.BeginRaw(cluster.AwaitLeader(kRight), EncodeCommand(Close()), kRight);
  for (const int node : kBothOn) {
    if (node != away) EXPECT_TRUE(AwaitEndOfRight(cluster, node)) << node;
  }
}

TEST(ShardMergeTest, TheEmptiedShardClosesOnceItsOutcomesAreForgotten) {
  ShardCluster cluster(1);
  MakeNeighbours(cluster);
  EXPECT_EQ(cluster.Do(Close(), Timestamp::Min(), kRight).kind, Kind::kDone);
  const Merging merging = OfferKeys(cluster);
  TellRight(cluster, merging, Outcome::Committed(MergeKeys(cluster, merging)));
  cluster.Do(Close(), Timestamp::Min(), kRight);
  ExpectOne(cluster);
  const int away = cluster.AwaitLeader(kRight) % 3 + 1;
  cluster.world(away).Crash();
  CloseRightWithout(cluster, away);
  // The replica that missed the Close learns of it after its restart.
  cluster.world(away).Restart();
  EXPECT_TRUE(AwaitEndOfRight(cluster, away));
  ExpectSameOf(cluster, kShardGroup);
}

runtime::Task<absl::Status> BeginSnapshotOfRight(storage::Store* store) {
  const KeyRange range{"m", "z"};
  const auto installer = co_await storage::SnapshotInstaller::Begin(store, kRight, range, 1);
  if (!installer.ok()) co_return installer.status();
  co_return co_await store->SyncApplied();
}

// No member can send this voter a snapshot, and the left replica's merge waits for it.
TEST(ShardMergeTest, AVoterWithoutStateLearnsThatItsShardHasClosed) {
  ShardCluster cluster(1);
  MakeNeighbours(cluster);
  const Merging merging = OfferKeys(cluster);
  ASSERT_TRUE(cluster.AwaitApplied(kBothOn, kRight));
  const int away = cluster.AwaitLeader() % 3 + 1;
  // The node crashes just after it has begun to install a snapshot of the right shard.
  storage::Store* const store = cluster.program(away)->host()->store();
  ASSERT_TRUE(cluster.Await(away, BeginSnapshotOfRight(store))->ok());
  cluster.world(away).Crash();
  TellRight(cluster, merging, Outcome::Committed(MergeKeys(cluster, merging)));
  CloseRightWithout(cluster, away);
  cluster.world(away).Restart();
  ASSERT_TRUE(AwaitEndOfRight(cluster, away));
  ExpectSameOf(cluster, kShardGroup);
}

}  // namespace
}  // namespace txn::merging
