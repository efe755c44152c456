// Tests how the shard master spreads shards over the loops of their nodes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

#include "runtime/base/random.h"
#include "shardmaster/kernel/decide.h"
#include "tests/shardmaster/followed_picture.h"

namespace shardmaster {
namespace {

// One node for each of `loops`, and every shard on all of them.
Picture WithLoops(const std::vector<int>& loops, uint64_t shards, const ShardLoad& load) {
  std::vector<runtime::NodeId> ids;
  for (uint32_t node = 1; node <= loops.size(); ++node) ids.emplace_back(node);
  Picture picture = FoundedBy(ids, shards);
  picture.nodes.clear();
  for (const runtime::NodeId id : ids) {
    picture.nodes.push_back(On(id.value(), std::to_string(id.value())));
    picture.nodes.back().loops = loops[id.value() - 1];
  }
  for (Picture::Shard& shard : picture.shards) shard.load = load;
  return picture;
}

std::vector<int> ShardsByLoop(Picture picture) {
  FollowAll(&picture);
  std::vector<int> counts(picture.nodes.front().loops);
  for (const Picture::Shard& shard : picture.shards) ++counts.at(shard.loop);
  EXPECT_EQ(picture.shards.front().loop, 0);
  return counts;
}

TEST(LoopsTest, SmallAndQuietShardsStayTogether) {
  EXPECT_THAT(ShardsByLoop(WithLoops({2}, 8, {.requests = 100, .bytes = 1 << 20})),
              testing::ElementsAre(8, 0));
}

TEST(LoopsTest, BusyShardsSpread) {
  EXPECT_THAT(ShardsByLoop(WithLoops({32}, 32, {.requests = 2000})), testing::Each(1));
}

TEST(LoopsTest, LargeShardsSpreadWithoutAnyLoad) {
  EXPECT_THAT(ShardsByLoop(WithLoops({4, 4, 4}, 8, {.bytes = 200 << 20})), testing::Each(2));
}

TEST(LoopsTest, NothingMovesWhileAMemberIsSilent) {
  Picture picture = WithLoops({2, 2, 2}, 4, {.bytes = 200 << 20});
  picture.nodes.back().standing = Picture::Standing::kSilent;
  EXPECT_THAT(ShardsByLoop(picture), testing::ElementsAre(4, 0));
}

auto IsOneOrder(Order::Kind kind) {
  return testing::ElementsAre(testing::Field(&Order::kind, kind));
}

TEST(LoopsTest, AShardIsSplitIfItsLoopIsBusyHoweverFewItsRequests) {
  for (const double requests : {600, 90'000}) {
    Picture picture = WithLoops({2}, 2, {});
    picture.shards[1].load = {.requests = requests, .samples = SamplesOf({"4", "5"})};
    picture.shards[1].loop = 1;
    NodeLoad& load = picture.nodes[0].load;
    load.loops = {0, 0.95};
    EXPECT_THAT(Decide(picture), testing::IsEmpty()) << "it has not been busy for long";
    load.strain = NodeLoad::Strain::kBusy;
    EXPECT_THAT(Decide(picture), IsOneOrder(Order::Kind::kSplit));
    load.loops = {0, 0.3};
    EXPECT_THAT(Decide(picture), testing::IsEmpty()) << "the sessions keep the node busy";
    load.loops = {0.95, 0.95};
    EXPECT_THAT(Decide(picture), testing::IsEmpty()) << "no loop has room";
  }
}

TEST(LoopsTest, ABusyLoopGivesLightShardsAway) {
  Picture picture = WithLoops({2}, 3, {.requests = 200});
  EXPECT_THAT(Decide(picture), testing::IsEmpty());
  picture.nodes[0].load = {.strain = NodeLoad::Strain::kBusy, .loops = {0.95, 0}};
  EXPECT_THAT(Decide(picture), IsOneOrder(Order::Kind::kChangeLoop));
}

TEST(LoopsTest, AnyLoadComesToRest) {
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    runtime::Random random(seed);
    const auto draw = [&random](int most) { return static_cast<int>(random.Uniform(1, most)); };
    Picture picture = WithLoops({draw(6), draw(6), draw(6)}, draw(20), {});
    for (Picture::Shard& shard : picture.shards) {
      shard.load.writes = draw(2000);
      shard.load.requests = shard.load.writes + draw(2000);
      shard.load.bytes = draw(200 << 20);
      shard.scattered = random.Chance(0.1);
    }
    ASSERT_EQ(FollowToRest(&picture), "") << "seed " << seed;
    EXPECT_THAT(picture.shards, testing::Each(testing::Field(&Picture::Shard::scattered, false)));
  }
}

}  // namespace
}  // namespace shardmaster
