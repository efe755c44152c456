// Example-based tests of PreparedTable and its safe times.
#include "txn/kernel/prepared_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>

namespace txn {
namespace {

using testing::ElementsAre;

PreparedTable::Entry Prepared(uint64_t sequence, int64_t timestamp, std::vector<Key> keys) {
  PreparedTransaction one{.id = {Timestamp(1), NodeId(1), sequence},
                          .age = {},
                          .timestamp = Timestamp(timestamp),
                          .coordinator = GroupId(9)};
  for (Key& key : keys) one.writes.push_back({std::move(key), "v"});
  return std::make_shared<const PreparedTransaction>(std::move(one));
}

// Corbett et al. 2012, 4.1.3: t_TM_safe is just below the smallest prepare timestamp.
TEST(PreparedTable, ATransactionBlocksReadsOnlyOfKeysThatItWrites) {
  PreparedTable table;
  table.Add(Prepared(1, 100, {"b", "f"}));
  table.Add(Prepared(2, 50, {"d"}));
  const struct {
    KeyRange range;
    Timestamp safe;
  } cases[] = {
      {PointRange("b"), Timestamp(99)},    {PointRange("d"), Timestamp(49)},
      {PointRange("a"), Timestamp::Max()}, {{"b", "d"}, Timestamp(99)},  // The end is exclusive.
      {{"b", "e"}, Timestamp(49)},         {{"e", ""}, Timestamp(99)},   // No upper bound.
      {{"g", ""}, Timestamp::Max()},       {{}, Timestamp(49)},
  };
  for (const auto& one : cases) {
    EXPECT_EQ(table.SafeTime(one.range), one.safe) << one.range.start << " " << one.range.end;
  }
  EXPECT_EQ(table.SafeTime(), Timestamp(49));
  table.Remove({Timestamp(1), NodeId(1), 2});
  EXPECT_EQ(table.SafeTime({}), Timestamp(99));
  EXPECT_EQ(table.SafeTime(PointRange("d")), Timestamp::Max());
}

TEST(PreparedTable, ATransactionWithoutWritesBlocksNoRead) {
  PreparedTable table;
  table.Add(Prepared(1, 100, {}));
  EXPECT_EQ(table.SafeTime({}), Timestamp::Max());
  // The group-wide safe time, which limits garbage collection, still stays below the prepare.
  EXPECT_EQ(table.SafeTime(), Timestamp(99));
}

// SH-MERGE: the shard that takes the keys may write them at any timestamp above the offer.
TEST(PreparedTable, KeysThatAreOfferedAreReadBelowTheOfferOnly) {
  PreparedTable table;
  PreparedTransaction offer = *Prepared(1, 100, {});
  offer.offers_keys = true;
  table.Add(std::make_shared<const PreparedTransaction>(offer));
  EXPECT_TRUE(table.offers_keys());
  EXPECT_EQ(table.SafeTime(PointRange("b")), Timestamp(99));
  table.Remove(offer.id);
  EXPECT_FALSE(table.offers_keys());
  EXPECT_EQ(table.SafeTime(PointRange("b")), Timestamp::Max());
}

TEST(PreparedTable, ATransactionLocksItsWritesAndKeepsItsOtherLocks) {
  PreparedTransaction one = *Prepared(1, 100, {"b"});
  one.locks = {{"m", "p"}};
  EXPECT_THAT(ExclusiveRanges(one), ElementsAre(KeyRange{"m", "p"}, PointRange("b")));
}

TEST(PreparedTableDeathTest, TwoTransactionsMayNotWriteTheSameKey) {
  PreparedTable table;
  table.Add(Prepared(1, 100, {"b"}));
  EXPECT_DEATH(table.Add(Prepared(2, 110, {"a", "b"})), "PreparedTable inv 1");
}

}  // namespace
}  // namespace txn
