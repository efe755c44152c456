// Tests SH-PACE: each node has its own limits, so a larger cluster repairs itself in fewer rounds.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "shardmaster/kernel/decide.h"
#include "tests/shardmaster/followed_picture.h"
#include "tests/walk_seeds.h"

namespace shardmaster {
namespace {

using runtime::NodeId;

// Three zones, and a random node of each for every shard.
Picture Scatter(runtime::Random* random, uint32_t per_zone, uint64_t shards_per_node) {
  Picture picture = FoundedBy({NodeId(1)}, 3 * per_zone * shards_per_node);
  for (uint32_t node = 1; node <= 3 * per_zone; ++node) {
    picture.nodes.push_back(On(node, absl::StrCat(node % 3)));
  }
  for (Picture::Shard& shard : picture.shards) {
    std::vector<NodeId> nodes;
    for (uint32_t zone = 1; zone <= 3; ++zone) {
      nodes.emplace_back(zone + 3 * static_cast<uint32_t>(random->Uniform(0, per_zone - 1)));
    }
    shard.configuration = paxos::Configuration::Initial(nodes);
    shard.leader = nodes[1 + shard.group.value() % 2];
  }
  return picture;
}

std::string FindTooManyCopies(const Picture& picture) {
  std::map<std::string, size_t> copies;
  for (const Picture::Shard& shard : picture.shards) {
    for (const paxos::Member& member : shard.configuration.members()) {
      if (member.voter) continue;
      ++copies[absl::StrCat("node ", member.node.value(), " receives ")];
      ++copies[absl::StrCat("node ", shard.leader.value(), " sends ")];
    }
  }
  for (const auto& [who, count] : copies) {
    if (count > picture.copies_max) return absl::StrCat("SH-PACE: ", who, count, " copies");
  }
  return "";
}

TEST(PaceWalkTest, NoNodeCopiesTooMuchAtOnce) {
  tests::WalkSeeds(10, [](uint64_t seed) {
    runtime::Random random(seed);
    Picture picture = Scatter(&random, static_cast<uint32_t>(random.Uniform(2, 6)), 10);
    picture.nodes.front().standing = Picture::Standing::kGone;
    picture.nodes.push_back(On(static_cast<uint32_t>(picture.nodes.size()) + 1, "2"));
    return FollowToRest(&picture, FindTooManyCopies);
  });
}

size_t CopiesAtOnce(uint32_t per_zone) {
  runtime::Random random(1);
  Picture picture = Scatter(&random, per_zone, 100);
  picture.nodes.front().standing = Picture::Standing::kGone;
  return std::ranges::count(Decide(picture), "node 1 is gone", &Order::reason);
}

TEST(PaceTest, EveryNodeOfTheZoneHelpsWithARepair) {
  EXPECT_EQ(CopiesAtOnce(3), 2 * Picture().copies_max);
  EXPECT_EQ(CopiesAtOnce(21), 20 * Picture().copies_max);
}

TEST(PaceTest, LeadersReturnFromManyNodesAtOnce) {
  runtime::Random random(1);
  Picture picture = Scatter(&random, 5, 40);
  picture.rules.leader_zone = "1";
  EXPECT_EQ(std::ranges::count(Decide(picture), Order::Kind::kLead, &Order::kind),
            10 * picture.leads_max);
}

}  // namespace
}  // namespace shardmaster
