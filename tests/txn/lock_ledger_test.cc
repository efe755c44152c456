// Tests the gateway's lock ledger, its ranking of replicas, and the static shard map.
#include "txn/gateway/lock_ledger.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "txn/calls/shard_map.h"
#include "txn/gateway/snapshots/nearest.h"

namespace txn {
namespace {

using runtime::Duration;
using runtime::MonotonicTime;
using runtime::NodeId;
using namespace std::chrono_literals;
using storage::GroupId;
using ::testing::ElementsAre;

constexpr GroupId kLedgerGroup{1};

TEST(LockLedger, JoinsLocksThatOutgrowTheLimit) {
  const StaticShardMap map({{.group = kLedgerGroup, .range = {}}});
  LockLedger ledger;
  ReadSet reads;
  const Lock held{PointRange("a"), LockMode::kShared};
  const Lock wanted{PointRange("c"), LockMode::kShared};
  reads.AddLocked(kLedgerGroup, {held}, runtime::Timestamp(1));
  const size_t both = LockBytes(held.range) + LockBytes(wanted.range);
  EXPECT_THAT(ledger.Escalate(reads, map, kLedgerGroup, {wanted}, both), ElementsAre(wanted));
  EXPECT_FALSE(ledger.At(kLedgerGroup).escalated);
  const Lock joined{{held.range.start, wanted.range.end}, LockMode::kShared};
  EXPECT_THAT(ledger.Escalate(reads, map, kLedgerGroup, {wanted}, both - 1), ElementsAre(joined));
  EXPECT_TRUE(ledger.At(kLedgerGroup).escalated);
}

TEST(LockLedger, JoinsNoLocksAcrossTheKeysOfAnotherShard) {
  const StaticShardMap map({{.group = kLedgerGroup, .range = {"", "h"}},
                            {.group = GroupId(2), .range = {"h", "p"}},
                            {.group = kLedgerGroup, .range = {"p", ""}}});
  std::vector<Lock> wanted;
  for (const char* const key : {"t", "a", "c", "p"})
    wanted.push_back({PointRange(key), LockMode::kShared});
  EXPECT_THAT(LockLedger().Escalate(ReadSet(), map, kLedgerGroup, wanted, 1),
              ElementsAre(Lock{{"a", storage::KeyAfter("c")}, LockMode::kShared},
                          Lock{{"p", storage::KeyAfter("t")}, LockMode::kShared}));
}

TEST(LockLedger, EscalatesLocksByColumnOnlyOnce) {
  const StaticShardMap map({{.group = kLedgerGroup, .range = {"", ""}}});
  LockLedger ledger;
  ReadSet reads;
  const auto on = [](const char* key) { return Lock{PointRange(key), LockMode::kExclusive, 2}; };
  reads.AddLocked(kLedgerGroup, {on("a"), on("c"), on("e")}, runtime::Timestamp(1));
  const size_t limit = 3 * LockBytes(on("a").range);
  const Lock joined{{"a", on("g").range.end}, LockMode::kExclusive};
  ASSERT_THAT(ledger.Escalate(reads, map, kLedgerGroup, {on("g")}, limit), ElementsAre(joined));
  reads.AddLocked(kLedgerGroup, {joined}, runtime::Timestamp(1));
  EXPECT_THAT(reads.LocksIn(kLedgerGroup), ElementsAre(joined));
  EXPECT_THAT(ledger.Escalate(reads, map, kLedgerGroup, {on("x")}, limit), ElementsAre(on("x")));
}

// --- Choosing the nearest replica ---

constexpr MonotonicTime kNow{1'000'000'000'000};

std::vector<uint32_t> Order(const Nearest& nearest, Duration ago,
                            std::optional<NodeId> leader = NodeId(3), MonotonicTime now = kNow) {
  std::vector<uint32_t> nodes;
  for (const Nearest::Candidate& candidate :
       nearest.Order({.group = kLedgerGroup,
                      .nodes = {NodeId(1), NodeId(2), NodeId(3)},
                      .self = NodeId(1),
                      .leader = leader,
                      .ago = ago},
                     now)) {
    nodes.push_back(candidate.node.value());
  }
  return nodes;
}

constexpr runtime::Timestamp kLatest(1'000'000'000'000);

TEST(Nearest, SendsOldReadsToTheLocalNodeAndFreshOnesToTheLeader) {
  Nearest nearest;
  EXPECT_THAT(Order(nearest, 10s), ElementsAre(1, 2, 3));
  EXPECT_THAT(Order(nearest, 0s), ElementsAre(3, 1, 2));
}

TEST(Nearest, PrefersANearbyReplica) {
  Nearest nearest;
  nearest.Answered(NodeId(2), 80ms, kNow);
  nearest.Answered(NodeId(3), 20ms, kNow);
  EXPECT_THAT(Order(nearest, 10s), ElementsAre(1, 3, 2));
}

TEST(Nearest, TriesTheReplicasOfItsOwnRegionFirst) {
  Nearest nearest;
  nearest.SetDistant({NodeId(2), NodeId(3)});
  const Nearest::Question question{.group = kLedgerGroup,
                                   .nodes = {NodeId(2), NodeId(3), NodeId(4)},
                                   .self = NodeId(1),
                                   .leader = NodeId(2),
                                   .ago = 10s,
                                   .farthest = 80ms};
  EXPECT_EQ(nearest.Order(question, kNow).front().node, NodeId(4));
}

TEST(Nearest, PrefersASlightlyLaggingFollowerToADistantLeader) {
  Nearest nearest;
  nearest.Answered(NodeId(3), 100ms, kNow);
  nearest.Behind(kLedgerGroup, NodeId(1), kLatest - 30ms, kLatest, kNow);
  EXPECT_THAT(Order(nearest, 0s), ElementsAre(1, 3, 2));
  // Ten seconds later, the lag measurement has expired.
  EXPECT_THAT(Order(nearest, 0s, NodeId(3), kNow + 10s), ElementsAre(3, 1, 2));
}

TEST(Nearest, LearnsNoLagFromAClockWithoutABoundOrAnUnknownSafeTime) {
  Nearest nearest;
  nearest.Behind(kLedgerGroup, NodeId(1), kLatest, runtime::Timestamp::Max(), kNow);
  nearest.Behind(kLedgerGroup, NodeId(1), runtime::Timestamp::Min(), kLatest, kNow);
  EXPECT_THAT(Order(nearest, 10s), ElementsAre(1, 2, 3));
}

TEST(Nearest, AnUnresponsiveReplicaComesLastForAWhile) {
  Nearest nearest;
  nearest.Silent(NodeId(1), kNow);
  EXPECT_THAT(Order(nearest, 10s), ElementsAre(2, 3, 1));
  EXPECT_THAT(Order(nearest, 10s, NodeId(3), kNow + 2s), ElementsAre(1, 2, 3));
  nearest.Silent(NodeId(1), kNow);
  nearest.Answered(NodeId(1), 0ms, kNow);
  EXPECT_THAT(Order(nearest, 10s), ElementsAre(1, 2, 3));
}

// --- The shard map ---

TEST(StaticShardMap, FindsTheShardJustBelowAnEndKey) {
  const StaticShardMap map({{.group = GroupId(1), .range = {"b", "h"}},
                            {.group = GroupId(2), .range = {"h", "p"}},
                            {.group = GroupId(3), .range = {"q", ""}}});
  const auto below = [&map](const Key& end) {
    const std::optional<ShardLocation> found = map.FindBelow(end);
    return found ? found->group.value() : 0;
  };
  EXPECT_EQ(below("b"), 0);
  EXPECT_EQ(below(storage::KeyAfter("b")), 1);
  EXPECT_EQ(below("h"), 1);
  EXPECT_EQ(below("i"), 2);
  EXPECT_EQ(below("p"), 2);
  EXPECT_EQ(below("q"), 0);
  EXPECT_EQ(below("x"), 3);
  EXPECT_EQ(below(""), 3);
}

}  // namespace
}  // namespace txn
