// Tests the read set (TX-READ-SET) and its sets of ranges.
#include "txn/kernel/read_set.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/random.h"
#include "tests/trials.h"
#include "tests/walk_seeds.h"
#include "txn/kernel/range_set.h"

namespace txn {
namespace {

using runtime::Timestamp;
using storage::GroupId;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::IsEmpty;

constexpr GroupId kFirstRead{1};
constexpr GroupId kSecondRead{2};

Lock SharedOn(Key key) { return {PointRange(std::move(key)), LockMode::kShared}; }

TEST(RangeSet, FindsSingleKeysAloneAndInRanges) {
  RangeSet set;
  for (char c = 'a'; c < 'z'; c += 2) set.Add(PointRange(Key(1, c)));
  for (char c = 'a'; c < 'z'; ++c) EXPECT_EQ(set.Contains(PointRange(Key(1, c))), c % 2 == 1) << c;
  set.Add({"b", "z"});
  for (char c = 'a'; c < 'z'; ++c) EXPECT_TRUE(set.Contains(PointRange(Key(1, c)))) << c;
}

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

TEST(ReadSet, AsksOnlyTheGroupsWhoseLocksEndTooSoon) {
  ReadSet reads;
  reads.AddLocked(kFirstRead, {SharedOn("a")}, Timestamp(10), /*guard=*/Timestamp(30));
  reads.AddLocked(kSecondRead, {SharedOn("k")}, Timestamp(20));
  reads.AddLocked(GroupId(3), {}, Timestamp(5));  // All its keys were skipped.
  EXPECT_EQ(reads.HoldsThrough(Ground::kLock), Timestamp(20));
  EXPECT_THAT(reads.Duties(Ground::kLock, Timestamp(20)), IsEmpty());
  const std::vector<Duty> duties = reads.Duties(Ground::kLock, Timestamp(21));
  ASSERT_THAT(duties, ElementsAre(Field(&Duty::group, kSecondRead)));
  reads.Done(duties[0], Timestamp(40));
  EXPECT_EQ(reads.HoldsThrough(Ground::kLock), Timestamp(30));
  EXPECT_EQ(reads.LockedAt(), Timestamp(20));
  reads.EndGuard(kFirstRead);
  EXPECT_EQ(reads.HoldsThrough(Ground::kLock), Timestamp(10));
}

TEST(ReadSet, RenewsOnlyTheSafeTimesThatEndTooSoon) {
  ReadSet reads;
  reads.AddUnlocked(Ground::kSafeTime, SharedOn("a"), Timestamp(10));
  reads.Done(reads.Duties(Ground::kSafeTime, Timestamp(20)).at(0), Timestamp(50));
  reads.AddUnlocked(Ground::kSafeTime, SharedOn("b"), Timestamp(20));
  const Duty duty = reads.Duties(Ground::kSafeTime, Timestamp(30)).at(0);
  EXPECT_THAT(duty.locks, ElementsAre(SharedOn("b")));
  EXPECT_EQ(duty.since, Timestamp(20));
  reads.Done(duty, Timestamp(60));
  EXPECT_EQ(reads.HoldsThrough(Ground::kSafeTime), Timestamp(50)) << "a was not searched";
  EXPECT_EQ(reads.Duties(Ground::kSafeTime, Timestamp(70)).at(0).since, Timestamp(20));
  EXPECT_FALSE(reads.IsSpeculative());
}

TEST(ReadSet, ChecksReadsWithoutAGroundFromTheOldest) {
  ReadSet reads;
  reads.AddUnlocked(Ground::kNone, SharedOn("a"), Timestamp(20));
  reads.AddUnlocked(Ground::kNone, SharedOn("k"), Timestamp(10));
  EXPECT_TRUE(reads.IsSpeculative());
  EXPECT_EQ(reads.newest(), Timestamp::Min());
  const Duty duty = reads.Duties(Ground::kNone, Timestamp(15)).at(0);
  EXPECT_THAT(duty.locks, ElementsAre(SharedOn("a"), SharedOn("k")));
  EXPECT_EQ(duty.since, Timestamp(10));
  reads.Done(duty);
  EXPECT_FALSE(reads.IsSpeculative());
  EXPECT_EQ(reads.newest(), Timestamp(20));
}

TEST(ReadSet, WaitsForEachProposedCommit) {
  ReadSet reads;
  TransactionId writer;
  for (const uint64_t sequence : {1U, 2U, 2U}) {
    writer.sequence = sequence;
    reads.AddProposed(writer, kFirstRead);
  }
  const std::vector<Duty> duties = reads.Duties(Ground::kProposedCommit, Timestamp(1));
  ASSERT_EQ(duties.size(), 2U);
  reads.Done(duties[0]);
  EXPECT_TRUE(reads.IsSpeculative());
  reads.Done(duties[1]);
  EXPECT_FALSE(reads.IsSpeculative());
}

TEST(ReadSet, ReclaimedLocksKeepNoOldGuard) {
  ReadSet reads;
  reads.AddLocked(kFirstRead, {SharedOn("a")}, Timestamp(10), /*guard=*/Timestamp(30));
  reads.AddUnlocked(Ground::kSafeTime, SharedOn("p"), Timestamp(10));
  ReadSet reclaimed;
  reclaimed.AddLocked(kSecondRead, reads.LocksIn(kFirstRead), Timestamp(15));
  reads.ReplaceLocks(std::move(reclaimed));
  EXPECT_THAT(reads.LocksIn(kFirstRead), IsEmpty());
  EXPECT_THAT(reads.LocksIn(kSecondRead), ElementsAre(SharedOn("a")));
  EXPECT_EQ(reads.HoldsThrough(Ground::kLock), Timestamp(15));
  EXPECT_EQ(reads.Count(Ground::kSafeTime), 1U);
}

TEST(ReadSet, RequestsOnlyLocksNotYetHeld) {
  ReadSet reads;
  const Lock shared{{"a", "f"}, LockMode::kShared};
  const Lock update{PointRange("b"), LockMode::kUpdate};
  EXPECT_THAT(reads.Missing(kFirstRead, {shared, update}), ElementsAre(shared, update));
  reads.AddLocked(kFirstRead, {shared, update}, Timestamp(1));
  EXPECT_THAT(reads.Missing(kFirstRead, {shared, update}), IsEmpty());
  const Lock exclusive{PointRange("b"), LockMode::kExclusive};
  EXPECT_THAT(reads.Missing(kFirstRead, {SharedOn("b"), exclusive, SharedOn("f")}),
              ElementsAre(exclusive, SharedOn("f")));
  EXPECT_THAT(reads.Missing(kSecondRead, {SharedOn("b")}), ElementsAre(SharedOn("b")));
}

TEST(ReadSet, LocksOnDifferentColumnsAddUp) {
  ReadSet reads;
  const auto on = [](ColumnMask columns) {
    return Lock{PointRange("a"), LockMode::kExclusive, columns};
  };
  reads.AddLocked(kFirstRead, {on(2), on(4)}, Timestamp(1));
  EXPECT_THAT(reads.Missing(kFirstRead, {on(2), on(6), on(10), on(kAllColumns)}),
              ElementsAre(on(10), on(kAllColumns)));
}

TEST(ReadSet, FindsTheEarlierOwnerOfMovedKeys) {
  ReadSet reads;
  reads.AddLocked(kFirstRead, {{{"a", "f"}, LockMode::kExclusive}}, Timestamp(1));
  reads.AddLocked(kSecondRead, {{{"f", "m"}, LockMode::kShared}}, Timestamp(1));
  const auto owner = [&reads](GroupId group, const KeyRange& range) {
    return reads.FindEarlierOwner(group, {SharedOn("x"), {range, {}}});
  };
  EXPECT_EQ(owner(kFirstRead, {"a", "f"}), std::nullopt);
  EXPECT_EQ(owner(kFirstRead, {"a", "g"}), kSecondRead) << "group 1 took over its neighbour";
  EXPECT_EQ(owner(kSecondRead, {"e", "f"}), kFirstRead);
  EXPECT_EQ(owner(GroupId(3), {"m", "x"}), std::nullopt);
}

}  // namespace
}  // namespace txn
