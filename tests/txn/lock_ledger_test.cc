// Tests the gateway's lock ledger, its ranking of replicas, and the static shard map.
#include "txn/gateway/lock_ledger.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "runtime/random.h"
#include "tests/trials.h"
#include "tests/walk_seeds.h"
#include "txn/calls/shard_map.h"
#include "txn/gateway/nearest.h"

namespace txn {
namespace {

using runtime::Duration;
using runtime::MonotonicTime;
using runtime::NodeId;
using namespace std::chrono_literals;
using storage::GroupId;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr GroupId kLedgerGroup{1};

TEST(RangeSet, MergesOverlappingOrAdjacentRanges) {
  RangeSet set;
  set.Add({"a", "c"});
  set.Add({"e", "g"});
  EXPECT_FALSE(set.Contains({"a", "g"}));
  set.Add({"c", "e"});
  EXPECT_EQ(set.size(), 1);
  EXPECT_TRUE(set.Contains({"a", "g"}));
  set.Add({"f", ""});
  EXPECT_TRUE(set.Contains({"b", ""}));
  EXPECT_FALSE(set.Contains({"", "b"}));
  set.Add({"", ""});
  EXPECT_EQ(set.size(), 1);
  EXPECT_TRUE(set.Contains({"", ""}));
}

std::string WalkRanges(uint64_t seed) {
  runtime::Random random(seed);
  RangeSet set;
  // The model has one flag per key a, b, ... The last flag covers all higher keys too.
  std::vector<bool> in(11, false);
  const auto key = [](int64_t i) { return i == 11 ? Key() : Key(1, static_cast<char>('a' + i)); };
  for (int step = 0; step < 20; ++step) {
    const int64_t from = random.Uniform(0, 10);
    const int64_t to = random.Uniform(from + 1, 11);
    const KeyRange range{key(from), key(to)};
    const auto first = in.begin() + from;
    const auto last = in.begin() + to;
    if (random.Chance(0.3)) {
      set.Add(range);
      std::fill(first, last, true);
    } else if (set.Contains(range) != std::all_of(first, last, [](bool one) { return one; })) {
      return "a range is in it, or not";
    } else if (set.Overlaps(range) != std::any_of(first, last, [](bool one) { return one; })) {
      return "some of a range is in it, or nothing";
    }
  }
  return "";
}

TEST(RangeSetWalk, ContainsTheAddedRanges) { tests::WalkSeeds(tests::Trials(2000), WalkRanges); }

TEST(LockLedger, RequestsOnlyLocksNotYetHeld) {
  LockLedger ledger;
  const Lock shared{{"a", "f"}, LockMode::kShared};
  const Lock update{PointRange("b"), LockMode::kUpdate};
  EXPECT_THAT(ledger.Missing(kLedgerGroup, {shared, update}), ElementsAre(shared, update));
  ledger.At(kLedgerGroup);
  EXPECT_FALSE(ledger.Holds(kLedgerGroup));
  ledger.Granted(kLedgerGroup, {shared, update}, {}, MonotonicTime(1));
  EXPECT_TRUE(ledger.Holds(kLedgerGroup));
  EXPECT_THAT(ledger.Missing(kLedgerGroup, {shared, update}), IsEmpty());
  const Lock weaker{PointRange("b"), LockMode::kShared};
  const Lock exclusive{PointRange("b"), LockMode::kExclusive};
  const Lock elsewhere{PointRange("f"), LockMode::kShared};
  EXPECT_THAT(ledger.Missing(kLedgerGroup, {weaker, exclusive, elsewhere}),
              ElementsAre(exclusive, elsewhere));
  EXPECT_THAT(ledger.Missing(GroupId(2), {weaker}), ElementsAre(weaker));
}

TEST(LockLedger, FindsTheEarlierOwnerOfMovedKeys) {
  LockLedger ledger;
  ledger.Granted(kLedgerGroup, {{{"a", "f"}, LockMode::kExclusive}}, {}, MonotonicTime(1));
  ledger.Granted(GroupId(2), {{{"f", "m"}, LockMode::kShared}}, {}, MonotonicTime(1));
  const auto owner = [&ledger](GroupId group, const KeyRange& range) {
    return ledger.FindEarlierOwner(group, {{PointRange("x"), LockMode::kShared}, {range, {}}});
  };
  EXPECT_EQ(owner(kLedgerGroup, {"a", "f"}), std::nullopt);
  EXPECT_EQ(owner(kLedgerGroup, {"a", "g"}), GroupId(2)) << "group 1 took over its neighbour";
  EXPECT_EQ(owner(GroupId(2), {"e", "f"}), kLedgerGroup);
  EXPECT_EQ(owner(GroupId(3), {"m", "x"}), std::nullopt);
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
  nearest.Behind(kLedgerGroup, NodeId(1), 30ms, kNow);
  EXPECT_THAT(Order(nearest, 0s), ElementsAre(1, 3, 2));
  // Ten seconds later, the lag measurement has expired.
  EXPECT_THAT(Order(nearest, 0s, NodeId(3), kNow + 10s), ElementsAre(3, 1, 2));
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
