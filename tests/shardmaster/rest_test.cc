// Tests that random clusters converge after random events: no shard loses its majority on the way,
// and a steady load brings the master to rest.
// ISOCHRON_WALK_SEEDS=FROM-TO runs more seeds.
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "shardmaster/kernel/decide.h"
#include "tests/shardmaster/followed_picture.h"
#include "tests/shardmaster/loaded_cluster.h"
#include "tests/walk_seeds.h"

namespace shardmaster {
namespace {

using runtime::NodeId;
using runtime::Random;

constexpr uint64_t kSeeds = 300;
constexpr uint64_t kMebibyte = 1 << 20;

ShardLoad DrawLoad(Random* random) {
  ShardLoad load{.bytes = static_cast<uint64_t>(random->Uniform(0, 250)) * kMebibyte};
  if (random->Chance(0.5)) load.requests = static_cast<double>(random->Uniform(0, 1900));
  load.writes = load.requests * random->Fraction();
  return load;
}

Picture Draw(Random* random) {
  const auto nodes = static_cast<uint32_t>(random->Uniform(1, 9));
  std::vector<NodeId> founders = {NodeId(1)};
  if (nodes >= 3 && random->Chance(0.5)) founders = {NodeId(1), NodeId(2), NodeId(3)};
  Picture picture = FoundedBy(founders, static_cast<uint64_t>(random->Uniform(1, 40)));
  for (uint32_t node = 1; node <= nodes; ++node) {
    picture.nodes.push_back(On(node, absl::StrCat("zone ", random->Uniform(1, 4))));
  }
  if (random->Chance(0.3)) picture.rules.replicas = 5;
  if (random->Chance(0.3)) picture.cuts.clear();
  for (Picture::Shard& shard : picture.shards) shard.load = DrawLoad(random);
  return picture;
}

void DoSomething(Random* random, Picture* picture) {
  Picture::Node& node = picture->nodes[static_cast<size_t>(
      random->Uniform(0, static_cast<int64_t>(picture->nodes.size()) - 1))];
  switch (random->Uniform(0, 4)) {
    case 0:
      node.drained = !node.drained;
      break;
    case 1:
      node.standing = Picture::Standing::kSilent;
      break;
    case 2:
      for (Picture::Node& other : picture->nodes) other.standing = Picture::Standing::kAlive;
      node.standing = Picture::Standing::kGone;
      break;
    case 3:
      picture->nodes.push_back(On(static_cast<uint32_t>(picture->nodes.size()) + 1, "zone 1"));
      break;
    default:
      for (Picture::Shard& shard : picture->shards) shard.load = DrawLoad(random);
  }
}

std::string FindLostMajority(const Picture& picture) {
  for (const Picture::Shard& shard : picture.shards) {
    size_t alive = 0;
    for (const paxos::Member& member : shard.configuration.members()) {
      const Picture::Node& node = picture.nodes[member.node.value() - 1];
      alive += member.voter && node.standing == Picture::Standing::kAlive ? 1 : 0;
    }
    if (alive >= shard.configuration.majority()) continue;
    return absl::StrCat("SH-MOVE: of ", shard.configuration.voters(), " replicas of shard ",
                        shard.group.value(), " only ", alive, " are alive");
  }
  return "";
}

bool HasMajorities(const Picture& picture) {
  return std::ranges::all_of(picture.shards, [&](const Picture::Shard& shard) {
    const auto& members = shard.configuration.members();
    return std::ranges::count_if(members, [&](const paxos::Member& member) {
             return picture.nodes[member.node.value() - 1].standing == Picture::Standing::kAlive;
           }) >= static_cast<int64_t>(shard.configuration.majority());
  });
}

TEST(RestWalkTest, TheOrdersEndAndKeepAllMajorities) {
  tests::WalkSeeds(kSeeds, [](uint64_t seed) -> std::string {
    Random random(seed);
    Picture picture = Draw(&random);
    // Stop once a shard lacks a majority: it would have no leader to report it to the master.
    for (int event = 0; event < 5 && HasMajorities(picture); ++event) {
      const std::string wrong = FollowToRest(&picture, FindLostMajority);
      if (!wrong.empty()) return wrong;
      DoSomething(&random, &picture);
    }
    return "";
  });
}

std::vector<LoadedCluster::Flow> DrawFlows(Random* random, int64_t nodes, int64_t tables) {
  std::vector<LoadedCluster::Flow> flows;
  for (int64_t kinds = random->Uniform(1, 3); kinds > 0; --kinds) {
    const int64_t first = random->Uniform(0, tables - 1);
    const int64_t end = random->Uniform(first + 1, tables);
    const double rate = LoadedCluster::kCapacity * random->Fraction() * random->Fraction();
    const bool everywhere = random->Chance(0.5);
    const int64_t only = random->Uniform(1, nodes);
    for (int64_t node = 1; node <= nodes; ++node) {
      if (!everywhere && node != only) continue;
      flows.push_back({static_cast<uint32_t>(node), static_cast<uint64_t>(first),
                       static_cast<uint64_t>(end), rate / static_cast<double>(end - first)});
    }
  }
  return flows;
}

TEST(RestWalkTest, ASteadyLoadBringsTheMasterToRest) {
  tests::WalkSeeds(10, [](uint64_t seed) -> std::string {
    Random random(seed);
    const int64_t nodes = random.Uniform(3, 5);
    const int64_t tables = random.Uniform(1, 6);
    LoadedCluster cluster(static_cast<uint32_t>(nodes), static_cast<uint64_t>(tables), seed);
    for (int load = 0; load < 2; ++load) {
      cluster.flows = DrawFlows(&random, nodes, tables);
      cluster.Run(360);
      const std::vector<Order> late = cluster.Run(180);
      if (late.empty()) continue;
      return absl::StrCat("SH-LEAD: the master does not come to rest: ", late.size(),
                          " late orders; the last: ", ToText(late.back()), ", because ",
                          late.back().reason);
    }
    return "";
  });
}

TEST(RestWalkTest, ShardsAreNotJoinedAndPartedInTurns) {
  tests::WalkSeeds(10, [](uint64_t seed) -> std::string {
    Random random(seed);
    const int64_t nodes = random.Uniform(3, 6);
    const int64_t tables = random.Uniform(3, 8);
    LoadedCluster cluster(static_cast<uint32_t>(nodes), static_cast<uint64_t>(tables), seed);
    cluster.picture.range_sets = true;
    const auto loops = static_cast<int>(random.Uniform(1, 3));
    for (Picture::Node& node : cluster.picture.nodes) node.loops = loops;
    for (Picture::Shard& shard : cluster.picture.shards) {
      shard.load.bytes = static_cast<uint64_t>(random.Uniform(0, 600)) * kMebibyte;
    }
    for (int load = 0; load < 2; ++load) {
      cluster.flows = DrawFlows(&random, nodes, tables);
      cluster.Run(360);
      const std::vector<Order> late = cluster.Run(120);
      if (late.empty()) continue;
      return absl::StrCat("SH-JOIN: the master does not come to rest: ", late.size(),
                          " late orders; the last: ", ToText(late.back()), ", because ",
                          late.back().reason);
    }
    return "";
  });
}

TEST(LeadersWalkTest, IdleLeadersAreBalancedWithinAFifth) {
  tests::WalkSeeds(kSeeds, [](uint64_t seed) -> std::string {
    Random random(seed);
    Picture picture = FoundedBy({NodeId(1)}, 120);
    for (uint32_t node = 1; node <= 4; ++node) picture.nodes.push_back(On(node, "a"));
    for (Picture::Shard& shard : picture.shards) shard.load.bytes = DrawLoad(&random).bytes;
    FollowAll(&picture);
    double mean = 0;
    const std::map<NodeId, double> leads = LeadCounts(picture);
    for (const auto& [node, weight] : leads) mean += weight / 4;
    if (Spread(leads) <= 0.2 * mean) return "";
    return absl::StrCat("the spread is ", Spread(leads), " at a mean of ", mean);
  });
}

}  // namespace
}  // namespace shardmaster
