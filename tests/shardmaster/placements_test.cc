// Tests that shards reach their named placements, stay within them, and come to rest (SH-PLACE).
// ISOCHRON_WALK_SEEDS=FROM-TO runs more seeds.
#include "shardmaster/kernel/placements.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/random.h"
#include "shardmaster/kernel/by_hand.h"
#include "shardmaster/kernel/decide.h"
#include "shardmaster/kernel/placement_request.h"
#include "tests/shardmaster/followed_picture.h"
#include "tests/walk_seeds.h"

namespace shardmaster {
namespace {

using paxos::MemberRole;
using runtime::NodeId;
using storage::GroupId;
using testing::HasSubstr;

// Adds nodes to a region, each in a zone of its own up to `zones`.
void AddRegion(const std::string& region, int nodes, Picture* picture, int zones = 3) {
  for (int i = 0; i < nodes; ++i) {
    const auto id = static_cast<uint32_t>(picture->nodes.size()) + 1;
    picture->nodes.push_back(On(id, absl::StrCat("z", i % zones)));
    picture->nodes.back().region = region;
  }
}

Picture InRegions(const std::vector<std::string>& regions, int nodes, uint64_t shards = 3) {
  Picture picture = FoundedBy({NodeId(1)}, shards);
  for (const std::string& region : regions) AddRegion(region, nodes, &picture);
  return picture;
}

// Gives the placement to all shards but the first.
void PlaceAll(const NamedPlacement& placement, Picture* picture) {
  picture->places = {{{KeyOf(1), "z"}, {.replicas = placement.Votes(), .placement = placement}}};
  picture->shards.back().keys = picture->shards.back().keys.Within({"", "z"});
}

NamedPlacement Derived(PlacementRequest request) {
  request.name = "p";
  return DerivePlacement(request).value();
}

Picture::Node& NodeAt(Picture* picture, NodeId id) { return picture->nodes[id.value() - 1]; }
const std::string& RegionAt(const Picture& picture, NodeId id) {
  return picture.nodes[id.value() - 1].region;
}

// Returns text like "asia:witness eu us", with a word for each member.
std::string MembersText(const Picture& picture, size_t shard) {
  static constexpr const char* kSuffixes[] = {"", ":witness", ":read-only"};
  std::vector<std::string> words;
  for (const paxos::Member& member : picture.shards[shard].configuration.members())
    words.push_back(RegionAt(picture, member.node) + kSuffixes[static_cast<size_t>(member.role)]);
  std::ranges::sort(words);
  return absl::StrJoin(words, " ");
}

void SetRegion(const std::string& region, Picture::Standing standing, Picture* picture) {
  for (Picture::Node& node : picture->nodes) {
    if (node.region == region) node.standing = standing;
  }
}

TEST(NamedPlacementTest, TheDefaultSpreadsByRegionAndThenByZone) {
  Picture picture = InRegions({"us", "eu", "asia"}, 3);
  picture.shards[1].configuration =
      paxos::Configuration::Initial({NodeId(1), NodeId(2), NodeId(3)});
  FollowAll(&picture);
  for (size_t shard = 0; shard < 3; ++shard) EXPECT_EQ(MembersText(picture, shard), "asia eu us");
  const std::vector<NodeId> fresh = PlaceNew(picture, 1).front();
  EXPECT_NE(RegionAt(picture, fresh[0]), RegionAt(picture, fresh[1]));
  EXPECT_NE(RegionAt(picture, fresh[0]), RegionAt(picture, fresh[2]));
}

TEST(NamedPlacementTest, TheFirstShardIsInEveryRegionFromLevel2) {
  Picture picture = InRegions({"a", "b", "c", "d", "e"}, 1);
  picture.roles = false;
  FollowAll(&picture);
  EXPECT_EQ(picture.shards[0].configuration.members().size(), 3);
  picture.roles = true;
  FollowAll(&picture);
  EXPECT_EQ(picture.shards[0].configuration.members().size(), 5);
  EXPECT_EQ(picture.shards[1].configuration.members().size(), 3);
  // A read-only replica makes way for the voter that replaces a dead one.
  const paxos::Configuration& first = picture.shards[0].configuration;
  const NodeId dead = std::ranges::find_if(first.members(), [&picture](const paxos::Member& one) {
                        return one.voter && one.node != picture.shards[0].leader;
                      })->node;
  NodeAt(&picture, dead).standing = Picture::Standing::kGone;
  FollowAll(&picture);
  EXPECT_EQ(first.voters(), 3);
  EXPECT_EQ(first.members().size(), 4);
  EXPECT_EQ(first.FindNode(dead), nullptr);
}

TEST(NamedPlacementTest, RolesChangeEvenWithOneNodeInEachRegion) {
  Picture picture = InRegions({"us", "eu", "asia"}, 1);
  for (const auto& [request, members] : std::vector<std::pair<PlacementRequest, std::string>>{
           {{.regions = "us, eu", .witnesses = "asia"}, "asia:witness eu us"},
           {{.regions = "asia, us", .witnesses = "eu"}, "asia eu:witness us"},
           {{.regions = "eu, us, asia", .survive = "nothing"}, "asia:read-only eu us:read-only"},
           {{.regions = "us, eu, asia", .survive = "region"}, "asia eu us"}}) {
    PlaceAll(Derived(request), &picture);
    FollowAll(&picture);
    EXPECT_EQ(MembersText(picture, 1), members);
    EXPECT_EQ(ListProgress(picture)["p"].unmet, "");
  }
}

TEST(NamedPlacementTest, ARegionGainsAVoterWhileOthersHaveTooManyAndAWitnessIsMissing) {
  Picture picture = InRegions({"us", "eu", "sa"}, 3, /*shards=*/2);
  AddRegion("asia", 3, &picture, /*zones=*/1);
  PlaceAll(Derived({.voters = "us=3, eu=2, asia=2"}), &picture);
  FollowAll(&picture);
  PlaceAll(Derived({.voters = "us=2, eu=1, asia=3", .witnesses = "sa"}), &picture);
  EXPECT_EQ(FollowToRest(&picture), "");
  EXPECT_EQ(MembersText(picture, 1), "asia asia asia eu sa:witness us us");
}

TEST(NamedPlacementTest, LeadersFollowTheOrderOfRegionsAndRepairStaysInside) {
  Picture picture = InRegions({"us", "eu", "asia", "sa"}, 2);
  PlaceAll(Derived({.regions = "asia, eu, us", .survive = "region"}), &picture);
  FollowAll(&picture);
  Picture::Shard& shard = picture.shards[1];
  EXPECT_EQ(RegionAt(picture, shard.leader), "asia");
  SetRegion("asia", Picture::Standing::kGone, &picture);
  for (const paxos::Member& member : shard.configuration.members()) {
    if (RegionAt(picture, member.node) == "us") shard.leader = member.node;
  }
  FollowAll(&picture);
  EXPECT_EQ(RegionAt(picture, shard.leader), "eu");
  EXPECT_EQ(MembersText(picture, 1), "asia eu us");
  EXPECT_EQ(ListProgress(picture)["p"].unmet, "shard 2: it has 0 of 1 voters in region asia");
  SetRegion("asia", Picture::Standing::kAlive, &picture);
  FollowAll(&picture);
  EXPECT_EQ(RegionAt(picture, shard.leader), "asia");
}

TEST(NamedPlacementTest, AnOutrunVoterIsReplacedAtOnce) {
  Picture picture = InRegions({"us", "eu", "asia"}, 2);
  PlaceAll(Derived({.regions = "us, eu", .witnesses = "asia"}), &picture);
  FollowAll(&picture);
  Picture::Shard& shard = picture.shards[1];
  const NodeId silent(shard.configuration.FindNode(NodeId(3)) != nullptr ? 3 : 4);
  NodeAt(&picture, silent).standing = Picture::Standing::kSilent;
  FollowAll(&picture);
  EXPECT_NE(shard.configuration.FindNode(silent), nullptr);
  shard.outrun = {silent};
  FollowAll(&picture);
  EXPECT_EQ(shard.configuration.FindNode(silent), nullptr);
  EXPECT_EQ(MembersText(picture, 1), "asia:witness eu us");
}

TEST(NamedPlacementTest, AShardIsSplitBeforeItsPlacedRowsCouldLeave) {
  Picture picture = InRegions({"us", "eu", "asia"}, 3, /*shards=*/2);
  PlaceAll(Derived({.regions = "eu"}), &picture);
  FollowAll(&picture);
  picture.places[0].range.end = "m";
  EXPECT_THAT(ListProgress(picture)["p"].unmet, HasSubstr("not yet split"));
  EXPECT_EQ(FollowToRest(&picture,
                         [](const Picture& now) {
                           return MembersText(now, 1) == "eu eu eu" ? "" : MembersText(now, 1);
                         }),
            "");
  EXPECT_EQ(MembersText(picture, 2), "asia eu us");
  picture.shards.erase(picture.shards.begin() + 1);
  EXPECT_EQ(ListProgress(picture)["p"].unmet, "one of its shards has no leader");
}

TEST(NamedPlacementTest, RequestsByHandRespectThePlacement) {
  Picture picture = InRegions({"us", "eu", "asia"}, 1);
  AddRegion("sa", 1, &picture);
  PlaceAll(Derived({.regions = "us, eu", .witnesses = "asia"}), &picture);
  FollowAll(&picture);
  EXPECT_THAT(TransferLeader(picture, GroupId(2), NodeId(3)).status().ToString(),
              HasSubstr("only a witness"));
  EXPECT_THAT(CheckMove(picture, {GroupId(2), NodeId(3), NodeId(4)}).ToString(),
              HasSubstr("take a node of region \"asia\""));
  EXPECT_THAT(CheckDrain(picture, NodeId(3)).ToString(), HasSubstr("placement \"p\" needs node 3"));
  AddRegion("asia", 1, &picture);
  EXPECT_TRUE(CheckDrain(picture, NodeId(3)).ok());
  EXPECT_TRUE(CheckMove(picture, {GroupId(2), NodeId(3), NodeId(5)}).ok());
  picture.moves = {{GroupId(2), NodeId(3), NodeId(5)}};
  FollowAll(&picture);
  EXPECT_EQ(MembersText(picture, 1), "asia:witness eu us");
  EXPECT_NE(picture.shards[1].configuration.FindNode(NodeId(5)), nullptr);
}

TEST(NamedPlacementTest, ARegionIsBalancedAlthoughOthersCarryMore) {
  Picture picture = InRegions({"us"}, 3, /*shards=*/85);
  AddRegion("eu", 3, &picture, /*zones=*/1);
  for (Picture::Shard& shard : picture.shards) shard.load.settled = true;
  PlaceAll(Derived({.regions = "us"}), &picture);
  picture.places[0].range.end = KeyOf(61);
  picture.places.push_back({{KeyOf(61), "z"}, {.placement = Derived({.regions = "eu"})}});
  FollowAll(&picture);
  AddRegion("eu", 1, &picture);
  FollowAll(&picture);
  EXPECT_NEAR(ReplicaWeights(picture)[NodeId(7)], 18, 2);
}

// Follows the orders until there is none. New read-only replicas do not get their rows meanwhile.
// Returns the shards with such a replica.
std::vector<size_t> FollowUntilCopiesWait(Picture* picture) {
  std::vector<size_t> waiting;
  for (std::vector<Order> orders; !(orders = Decide(*picture)).empty();) {
    for (const Order& order : orders) {
      Follow(order, picture);
      if (order.kind != Order::Kind::kAddLearner || order.role != MemberRole::kReadOnly) continue;
      waiting.push_back(order.group.value() - 1);
      picture->shards[waiting.back()].filling.push_back(order.node);
    }
  }
  return waiting;
}

TEST(ReadOnlyPlacementTest, CopiesArePacedAndAwaited) {
  Picture picture = InRegions({"us"}, 3, /*shards=*/30);
  AddRegion("eu", 1, &picture);
  PlaceAll(Derived({.regions = "us"}), &picture);
  FollowAll(&picture);
  PlaceAll(Derived({.regions = "us, eu"}), &picture);
  size_t copied = 0;
  for (std::vector<size_t> waiting; !(waiting = FollowUntilCopiesWait(&picture)).empty();) {
    EXPECT_LE(waiting.size(), picture.copies_max);
    EXPECT_THAT(ListProgress(picture)["p"].unmet, HasSubstr("0 of 1 read-only replicas"));
    for (const size_t shard : waiting) picture.shards[shard].filling.clear();
    copied += waiting.size();
  }
  EXPECT_EQ(copied, 29);
  EXPECT_EQ(ListProgress(picture)["p"].unmet, "");
}

TEST(ReadOnlyPlacementTest, ReplicasSpreadToNewNodesAndServeUntilTheyAreReplaced) {
  Picture picture = InRegions({"us"}, 3, /*shards=*/31);
  AddRegion("eu", 1, &picture);
  for (Picture::Shard& shard : picture.shards) shard.load.settled = true;
  PlaceAll(Derived({.regions = "us, eu"}), &picture);
  FollowAll(&picture);
  const auto follow = [&picture] {
    for (std::vector<size_t> waiting; !(waiting = FollowUntilCopiesWait(&picture)).empty();) {
      for (const size_t shard : waiting) {
        EXPECT_EQ(MembersText(picture, shard), "eu:read-only eu:read-only us us us");
        picture.shards[shard].filling.clear();
      }
    }
  };
  AddRegion("eu", 1, &picture);
  follow();
  EXPECT_NEAR(ReplicaWeights(picture)[NodeId(5)], 15, 2);
  NodeAt(&picture, NodeId(4)).drained = true;
  follow();
  EXPECT_EQ(ReplicaWeights(picture)[NodeId(4)], 0);
}

// Returns the placement's voters, witnesses, read-only replicas and leaders, or its refusal.
std::string Judged(PlacementRequest request) {
  Picture picture = InRegions({"us", "eu", "asia", "sa"}, 3);
  AddRegion("au", 3, &picture, /*zones=*/2);
  AddRegion("af", 1, &picture);
  request.name = "p";
  const absl::StatusOr<NamedPlacement> made = DerivePlacement(request);
  const absl::Status status = made.ok() ? CheckPlacement(picture, *made) : made.status();
  if (!status.ok()) return std::string(status.message());
  return absl::StrCat(CountsText(made->voters), "|", CountsText(made->witnesses), "|",
                      CountsText(made->read_only), "|", absl::StrJoin(made->leaders, " "), "|",
                      SurviveName(made->survive));
}

TEST(NamedPlacementTest, ShortRequestsAreCompleted) {
  EXPECT_EQ(Judged({.regions = "eu"}), "eu=3|||eu|node");
  EXPECT_EQ(Judged({.regions = "eu, us", .survive = "zone"}), "eu=3||us=1|eu|zone");
  EXPECT_EQ(Judged({.regions = "us,eu", .witnesses = "af"}), "us=1, eu=1|af=1||us eu|region");
  EXPECT_EQ(Judged({.regions = "us, eu, asia, sa", .survive = "region", .leaders = "*"}),
            "us=2, eu=1, asia=1, sa=1||||region");
  EXPECT_EQ(Judged({.regions = "us, eu, asia, sa, au, af", .survive = "region", .leaders = "eu"}),
            "us=1, eu=1, asia=1, sa=1, au=1||af=1|eu|region");
  EXPECT_EQ(Judged({.voters = "us=2, eu = 2", .witnesses = "af", .read_only = "sa=2"}),
            "us=2, eu=2|af=1|sa=2|us eu|region");
}

TEST(NamedPlacementTest, RefusalsSayWhatWouldWork) {
  for (const auto& [request, advice] : std::vector<std::pair<PlacementRequest, std::string>>{
           {{}, "give either regions"},
           {{.regions = "us", .voters = "us=3"}, "give either regions"},
           {{.regions = "us=3"}, "such as 'us, eu'"},
           {{.regions = "us,,eu"}, "such as"},
           {{.voters = "us=0"}, "such as 'us=2, eu=1'"},
           {{.voters = "us, us"}, "twice"},
           {{.voters = "us=4294967295, eu=2"}, "at most 14"},
           {{.regions = "us", .witnesses = "eu=4294967294"}, "at most 14"},
           {{.voters = "us=2"}, "add or remove"},
           {{.voters = "us"}, "survive => 'nothing'"},
           {{.voters = "us", .witnesses = "eu, sa"}, "more voters than witnesses"},
           {{.regions = "us", .survive = "moon"}, "'node', 'zone'"},
           {{.regions = "us, eu", .survive = "region"}, "three regions"},
           {{.regions = "us, eu", .leaders = "eu"}, "the voters are us=3"},
           {{.regions = "mars"}, "the nodes are in af, asia"},
           {{.regions = "af"}, "has 1 node for 3 replicas"},
           {{.regions = "au", .survive = "zone"}, "survive => 'node'"}}) {
    EXPECT_THAT(Judged(request), HasSubstr(advice));
  }
}

// --- Random clusters ---

// Draws placements until the cluster can give one.
NamedPlacement DrawPlacement(runtime::Random* random, const Picture& picture) {
  const auto draw = [random](double chance, int64_t most) {
    std::vector<std::string> items;
    for (const char* region : {"a", "b", "c", "d", "e"}) {
      if (random->Chance(chance))
        items.push_back(absl::StrCat(region, "=", random->Uniform(1, most)));
    }
    if (random->Chance(0.5)) std::ranges::reverse(items);
    return absl::StrJoin(items, ",");
  };
  for (;;) {
    const absl::StatusOr<NamedPlacement> made =
        DerivePlacement({.name = "p",
                         .survive = random->Chance(0.3) ? "zone" : "",
                         .voters = draw(0.5, 3),
                         .witnesses = draw(0.2, 1),
                         .read_only = draw(0.3, 2),
                         .leaders = random->Chance(0.2) ? "*" : ""});
    if (made.ok() && CheckPlacement(picture, *made).ok()) return *made;
  }
}

// Returns what is wrong with an order for a placed shard, or "".
std::string JudgeOrder(const Picture& picture, const Order& order) {
  if (order.group == GroupId(1) || order.kind != Order::Kind::kAddLearner) return "";
  const NamedPlacement& placement = *picture.places[0].rules.placement;
  const NamedPlacement::Counts& allowed = order.role == MemberRole::kFull ? placement.voters
                                          : order.role == MemberRole::kWitness
                                              ? placement.witnesses
                                              : placement.read_only;
  const std::string& region = RegionAt(picture, order.node);
  if (std::ranges::count(allowed, region, &NamedPlacement::InRegion::region) > 0) return "";
  return absl::StrCat("SH-PLACE: a replica leaves its placement: ", ToText(order));
}

// Elects a live leader where the old one is down. Returns false if a shard cannot have one.
bool ElectLeaders(Picture* picture) {
  const auto alive = [picture](NodeId id) {
    return NodeAt(picture, id).standing == Picture::Standing::kAlive;
  };
  return std::ranges::all_of(picture->shards, [&](Picture::Shard& shard) {
    size_t votes = 0;
    for (const paxos::Member& member : shard.configuration.members()) {
      if (!member.voter || !alive(member.node)) continue;
      ++votes;
      if (!alive(shard.leader) && member.may_lead()) shard.leader = member.node;
    }
    return votes >= shard.configuration.majority() && alive(shard.leader);
  });
}

std::string SettlePlaced(Picture* picture) {
  for (int round = 0; round < 1000; ++round) {
    const std::vector<Order> orders = Decide(*picture);
    if (orders.empty()) return "";
    for (const Order& order : orders) {
      if (std::string wrong = JudgeOrder(*picture, order); !wrong.empty()) return wrong;
      Follow(order, picture);
    }
    if (!ElectLeaders(picture)) return "SH-MOVE: an order has cost a shard its majority";
  }
  return "SH-PLACE: the master does not come to rest: " + Decide(*picture).front().reason;
}

// Checks a cluster at rest whose nodes are all alive, without the kernel's own report.
std::string JudgeAtRest(const Picture& picture) {
  const NamedPlacement& placement = *picture.places[0].rules.placement;
  for (size_t shard = 1; shard < picture.shards.size(); ++shard) {
    std::map<MemberRole, std::map<std::string, uint32_t>> counts;
    for (const paxos::Member& member : picture.shards[shard].configuration.members())
      ++counts[member.role][RegionAt(picture, member.node)];
    const auto has = [&counts](MemberRole role, const NamedPlacement::Counts& wanted) {
      return counts[role].size() == wanted.size() &&
             std::ranges::all_of(
                 wanted, [&](const auto& in) { return counts[role][in.region] == in.count; });
    };
    const std::string& leads = RegionAt(picture, picture.shards[shard].leader);
    if (has(MemberRole::kFull, placement.voters) &&
        has(MemberRole::kWitness, placement.witnesses) &&
        has(MemberRole::kReadOnly, placement.read_only) &&
        (placement.leaders.empty() || leads == placement.leaders.front())) {
      continue;
    }
    return absl::StrCat("SH-PLACE: a shard rests on ", MembersText(picture, shard), ", led in ",
                        leads);
  }
  const std::string unmet = ListProgress(picture)["p"].unmet;
  return unmet.empty() ? "" : "SH-PLACE: " + unmet;
}

void Disturb(runtime::Random* random, Picture* picture) {
  const Picture::Standing down =
      random->Chance(0.7) ? Picture::Standing::kGone : Picture::Standing::kSilent;
  Picture::Node& node = picture->nodes[random->Uniform(0, std::ssize(picture->nodes) - 1)];
  if (random->Chance(0.4)) PlaceAll(DrawPlacement(random, *picture), picture);
  if (random->Chance(0.2)) {
    node.drained = CheckDrain(*picture, node.node).ok();
  } else if (random->Chance(0.5)) {
    SetRegion(node.region, down, picture);
  } else {
    node.standing = down;
  }
}

// Returns a complaint if a placed shard depends on one region.
std::string FindVitalRegion(const Picture& picture) {
  for (size_t shard = 1; shard < picture.shards.size(); ++shard) {
    const paxos::Configuration& members = picture.shards[shard].configuration;
    for (const paxos::Member& lost : members.members()) {
      const auto remains = [&](const paxos::Member& voter) {
        return RegionAt(picture, voter.node) != RegionAt(picture, lost.node);
      };
      if (members.HasMajorityOf(remains)) continue;
      return absl::StrCat("SH-PLACE: ", MembersText(picture, shard), " does not survive a region");
    }
  }
  return "";
}

TEST(NamedPlacementWalkTest, ShardsSurviveARegionWhileTheyMoveAndMerge) {
  tests::WalkSeeds(2000, [](uint64_t seed) -> std::string {
    runtime::Random random(seed);
    const std::vector<std::string> regions = {"a", "b", "c"};
    const std::vector<PlacementRequest> requests = {
        {.voters = "a, b, c"},
        {.voters = "a, b", .witnesses = "c", .read_only = "c"},
        {.voters = "a=2, b=2", .witnesses = "c"}};
    Picture picture = InRegions(regions, 2, random.Uniform(3, 10));
    for (Picture::Shard& shard : picture.shards) shard.load.settled = shard.load.sized = true;
    PlaceAll(Derived(requests[seed % requests.size()]), &picture);
    if (std::string wrong = FollowToRest(&picture); !wrong.empty()) return wrong;
    for (int event = 0; event < 4; ++event) {
      AddRegion(regions[random.Uniform(0, 2)], 1, &picture);
      Picture::Node& node = picture.nodes[random.Uniform(0, std::ssize(picture.nodes) - 1)];
      node.drained |= CheckDrain(picture, node.node).ok();
      if (event == 3) picture.cuts = {KeyOf(1)};
      if (std::string wrong = FollowToRest(&picture, FindVitalRegion); !wrong.empty()) return wrong;
    }
    return picture.shards.size() == 2 ? "" : "SH-MERGE: small shards stay apart";
  });
}

TEST(NamedPlacementWalkTest, ShardsStayWithinTheirPlacementAndReachIt) {
  tests::WalkSeeds(2000, [](uint64_t seed) -> std::string {
    runtime::Random random(seed);
    Picture picture = FoundedBy({NodeId(1)}, random.Uniform(2, 6));
    if (random.Chance(0.3)) picture.cuts = {KeyOf(1)};
    for (const char* region : {"a", "b", "c", "d", "e"}) {
      AddRegion(region, static_cast<int>(random.Uniform(1, 5)), &picture,
                static_cast<int>(random.Uniform(1, 3)));
    }
    PlaceAll(DrawPlacement(&random, picture), &picture);
    for (int event = 0; event < 4; ++event) {
      for (Picture::Node& node : picture.nodes) node.standing = Picture::Standing::kAlive;
      ElectLeaders(&picture);
      if (std::string wrong = SettlePlaced(&picture); !wrong.empty()) return wrong;
      if (std::string wrong = JudgeAtRest(picture); !wrong.empty()) return wrong;
      for (Picture::Node& node : picture.nodes) node.drained = false;
      Disturb(&random, &picture);
      if (!ElectLeaders(&picture)) continue;
      if (std::string wrong = SettlePlaced(&picture); !wrong.empty()) return wrong;
    }
    return "";
  });
}

}  // namespace
}  // namespace shardmaster
