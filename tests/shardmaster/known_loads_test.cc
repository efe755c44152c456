// Tests that the master remembers a shard's load after a leader change, split or merge, while the
// new leader has no measurements yet.
#include "shardmaster/kernel/known_loads.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "shardmaster/kernel/decide.h"
#include "tests/shardmaster/followed_picture.h"

namespace shardmaster {
namespace {

using runtime::NodeId;
using storage::GroupId;
using testing::IsEmpty;
using testing::SizeIs;

class KnownLoadsTest : public testing::Test {
 protected:
  KnownLoadsTest() {
    picture_.nodes = {On(1, "a"), On(2, "b"), On(3, "c")};
    picture_.shards[1].load = {.requests = 2000, .writes = 1000, .bytes = 200'000'000};
    known_.Complete(&picture_);
  }

  // The load that a newly elected leader reports.
  static ShardLoad Young() { return {.settled = false, .sized = false}; }

  Picture picture_ = FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, 3);
  KnownLoads known_;
};

TEST_F(KnownLoadsTest, ALeaderChangeKeepsTheKnownLoad) {
  picture_.shards[1].load = Young();
  for (int look = 0; look < 3; ++look) {
    Picture seen = picture_;
    known_.Complete(&seen);
    EXPECT_EQ(seen.shards[1].load.requests, 2000);
    EXPECT_EQ(seen.shards[1].load.writes, 1000);
    EXPECT_EQ(seen.shards[1].load.bytes, 200'000'000);
    EXPECT_FALSE(seen.shards[1].load.settled) << "it is no reason to move this shard";
  }
}

TEST_F(KnownLoadsTest, ABusyShardWithANewLeaderCausesNoRebalancing) {
  Picture picture = FoundedBy({NodeId(1)}, 3);
  picture.nodes = {On(1, "a"), On(2, "a")};
  picture.rules.replicas = 1;
  picture.shards[0].load.writes = 1300;
  for (const size_t other : {1, 2}) {
    picture.shards[other].configuration = paxos::Configuration::Initial({NodeId(2)});
    picture.shards[other].leader = NodeId(2);
    picture.shards[other].load.writes = 600;
  }
  KnownLoads known;
  known.Complete(&picture);
  ASSERT_THAT(Decide(picture), IsEmpty());
  picture.shards[0].load = Young();
  EXPECT_THAT(Decide(picture), SizeIs(1)) << "this would be the mistake";
  known.Complete(&picture);
  EXPECT_THAT(Decide(picture), IsEmpty());
}

TEST_F(KnownLoadsTest, APartOfAShardHasAPartOfItsLoad) {
  Picture::Shard upper = picture_.shards[1];
  upper.group = GroupId(9);
  const storage::KeySet above(upper.keys.span().start + "5", "");
  picture_.shards[1].keys = upper.keys.Without(above);
  upper.keys = upper.keys.Within(above);
  picture_.shards[1].load = upper.load = Young();
  picture_.shards.insert(picture_.shards.begin() + 2, upper);
  known_.Complete(&picture_);
  for (const size_t part : {1, 2}) {
    EXPECT_EQ(picture_.shards[part].load.writes, 500);
    EXPECT_EQ(picture_.shards[part].load.bytes, 100'000'000);
  }
}

TEST_F(KnownLoadsTest, AShardThatTookOverItsNeighbourHasTheLoadOfBoth) {
  picture_.shards[2].load.writes = 70;
  known_.Complete(&picture_);
  picture_.shards[1].keys = picture_.shards[1].keys.With(picture_.shards[2].keys);
  picture_.shards[1].load = Young();
  picture_.shards.pop_back();
  known_.Complete(&picture_);
  EXPECT_EQ(picture_.shards[1].load.writes, 1070);
}

TEST_F(KnownLoadsTest, ABrieflyLeaderlessShardKeepsItsLoad) {
  Picture without = picture_;
  without.shards.erase(without.shards.begin() + 1);
  known_.Complete(&without);
  picture_.shards[1].load = Young();
  known_.Complete(&picture_);
  EXPECT_EQ(picture_.shards[1].load.writes, 1000);
}

TEST_F(KnownLoadsTest, ASettledMeasurementReplacesTheRememberedLoad) {
  picture_.shards[1].load = {.requests = 10};
  known_.Complete(&picture_);
  EXPECT_EQ(picture_.shards[1].load, ShardLoad{.requests = 10});
}

}  // namespace
}  // namespace shardmaster
