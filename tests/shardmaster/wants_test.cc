// Tests how wishes for key ranges and the operators' requests enter a picture.
#include "shardmaster/wants.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <utility>

#include "storage/key_space.h"

namespace shardmaster {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::Not;

// Has a shard for each of the ids 1 to 3.
Picture WithShardPerId() {
  Picture picture;
  for (uint64_t id = 1; id <= 3; ++id) {
    picture.shards.emplace_back().keys = storage::IdRange(id);
  }
  return picture;
}

TEST(RangeWishesTest, UnusedKeysLoseTheirShardAndTheirCuts) {
  const storage::Key live = storage::IdPrefix(1) + "m";
  const storage::Key dropped = storage::IdPrefix(2) + "m";
  isochron::server::ShardWishes stored;
  stored.add_cuts(live);
  stored.add_cuts(dropped);
  Picture picture = WithShardPerId();
  AddWants(stored, {.used = {storage::IdRange(3), storage::IdRange(1)}}, {}, &picture);
  EXPECT_FALSE(picture.shards[0].unused);
  EXPECT_TRUE(picture.shards[1].unused);
  EXPECT_FALSE(picture.shards[2].unused);
  EXPECT_THAT(picture.cuts, Contains(live));
  EXPECT_THAT(picture.cuts, Not(Contains(dropped)));
  EXPECT_THAT(picture.obsolete_cuts, ElementsAre(dropped));
}

TEST(RangeWishesTest, ACutKeepsOnlyTheShardsOfItsIdFromJoining) {
  Picture picture = WithShardPerId();
  AddWants({}, {.cuts = {storage::IdPrefix(3) + "m", storage::IdPrefix(1) + "m"}}, {}, &picture);
  EXPECT_TRUE(picture.shards[0].by_hand);
  EXPECT_FALSE(picture.shards[1].by_hand);
  EXPECT_TRUE(picture.shards[2].by_hand);
}

TEST(RangeWishesTest, NoSplitSeparatesAFamily) {
  // A family shares the first letter after its id.
  RangeWishes wishes{.used = {storage::IdRange(1), storage::IdRange(2)},
                     .layout = {[](const storage::Key& key) { return key.substr(0, 5); }}};
  Picture picture = WithShardPerId();
  picture.shards[0].load.middle = storage::IdPrefix(1) + "mother";
  picture.shards[1].keys = storage::KeyRange{storage::IdPrefix(2) + "m", storage::IdPrefix(3)};
  picture.shards[1].load.middle = storage::IdPrefix(2) + "mother";
  AddWants({}, std::move(wishes), {}, &picture);
  EXPECT_EQ(picture.shards[0].load.middle, storage::IdPrefix(1) + "m");
  EXPECT_EQ(picture.shards[1].load.middle, "");
  EXPECT_NE(picture.shards[1].load.why_whole, "");
}

}  // namespace
}  // namespace shardmaster
