#include "tests/shardmaster/followed_picture.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "shardmaster/kernel/decide.h"

namespace shardmaster {

using paxos::Configuration;
using paxos::Member;
using runtime::NodeId;
using storage::GroupId;

namespace {

constexpr int kRoundsMax = 3000;

std::vector<Picture::Shard>::iterator Find(Picture* picture, GroupId group) {
  return std::ranges::find(picture->shards, group, &Picture::Shard::group);
}

// Gives the shard these keys. A range has the bytes of the `old` ones that it contains, and half of
// those of which it has a part.
void SetKeys(storage::KeySet keys, const std::vector<Picture::Shard>& old, Picture::Shard* shard) {
  ShardLoad& load = shard->load;
  load.range_bytes.clear();
  for (const storage::KeyRange& range : keys) {
    uint64_t& bytes = load.range_bytes.emplace_back();
    for (const Picture::Shard& one : old) {
      for (size_t i = 0; i < one.keys.size(); ++i) {
        if (!storage::KeySet(range).Overlaps(one.keys[i])) continue;
        const uint64_t all = one.keys.size() == 1 ? one.load.bytes : one.load.range_bytes[i];
        bytes += range.Contains(one.keys[i]) ? all : all / 2;
      }
    }
  }
  load.bytes = std::accumulate(load.range_bytes.begin(), load.range_bytes.end(), uint64_t{0});
  if (keys.size() == 1) load.range_bytes.clear();
  shard->keys = std::move(keys);
  ++shard->generation;
}

void SortShards(Picture* picture) {
  std::ranges::sort(picture->shards, {},
                    [](const Picture::Shard& one) { return one.keys.span().start; });
}

void Split(const Order& order, Picture* picture) {
  const auto whole = Find(picture, order.group);
  ASSERT_GT(order.at, whole->keys.span().start) << order;
  ASSERT_TRUE(whole->keys.span().Contains(order.at)) << order;
  ASSERT_TRUE(picture->splits_into_sets || order.within == storage::KeySet("", "")) << order;
  whole->load.requests /= 2;
  whole->load.writes /= 2;
  whole->load.middle = {};
  whole->load.samples.clear();
  const storage::KeySet given = order.within.Within({order.at, ""});
  const std::vector<Picture::Shard> old = {*whole};
  Picture::Shard upper = *whole;
  SetKeys(old.front().keys.Within(given), old, &upper);
  SetKeys(old.front().keys.Without(given), old, &*whole);
  for (const Picture::Shard& shard : picture->shards) {
    upper.group = std::max(upper.group, GroupId(shard.group.value() + 1));
  }
  picture->shards.push_back(upper);
  SortShards(picture);
}

void Divide(const Order& order, Picture* picture) {
  const auto shard = Find(picture, order.group);
  const bool undo = order.kind == Order::Kind::kUnite;
  const auto keys = undo ? shard->keys.UnitedAt(order.at) : shard->keys.DividedAt(order.at);
  if (!keys) FAIL() << order;
  shard->load.middle = {};
  SetKeys(*keys, {*shard}, &*shard);
}

void Merge(const Order& order, Picture* picture) {
  const auto left = Find(picture, order.group);
  const auto right = Find(picture, order.other);
  ASSERT_TRUE(picture->range_sets || right == left + 1) << order;
  for (const Member& member : left->configuration.members()) {
    ASSERT_NE(right->configuration.FindNode(member.node), nullptr) << order;
    ASSERT_EQ(right->configuration.FindNode(member.node)->role, member.role) << order;
  }
  SetKeys(left->keys.With(right->keys), {*left, *right}, &*left);
  left->load.requests += right->load.requests;
  left->load.writes += right->load.writes;
  picture->shards.erase(right);
  SortShards(picture);
}

}  // namespace

Picture::Node On(uint32_t node, std::string zone) {
  return {.node = NodeId(node), .zone = std::move(zone), .load = {.spare = 1, .counted = true}};
}

storage::Key KeyOf(uint64_t shard) { return shard == 0 ? "" : absl::StrFormat("%08d", shard); }

std::vector<txn::LoadSample> SamplesOf(const std::vector<storage::Key>& keys) {
  constexpr size_t kSamples = 256;
  std::vector<txn::LoadSample> samples(kSamples);
  for (size_t i = 0; i < kSamples; ++i) samples[i].touches = {{keys[i % keys.size()]}};
  return samples;
}

Picture FoundedBy(std::vector<NodeId> nodes, uint64_t shards) {
  Picture picture;
  for (uint64_t i = 0; i < shards; ++i) {
    picture.shards.push_back({.group = GroupId(i + 1),
                              .keys = {KeyOf(i), i + 1 == shards ? "" : KeyOf(i + 1)},
                              .configuration = Configuration::Initial(nodes),
                              .leader = nodes.front()});
    picture.cuts.push_back(KeyOf(i));
  }
  return picture;
}

void Follow(const Order& order, Picture* picture) {
  if (!order.tables.empty()) return;  // It changes no shard.
  if (order.kind == Order::Kind::kSplit) return Split(order, picture);
  if (order.kind == Order::Kind::kMerge) return Merge(order, picture);
  if (order.kind == Order::Kind::kDivide || order.kind == Order::Kind::kUnite)
    return Divide(order, picture);
  const auto shard = Find(picture, order.group);
  Configuration& members = shard->configuration;
  if (order.kind == Order::Kind::kChangeLoop) {
    shard->loop = order.loop;
    shard->scattered = false;
  } else if (order.kind == Order::Kind::kLead) {
    ASSERT_TRUE(members.MayLead(order.replica)) << order;
    shard->leader = members.Find(order.replica)->node;
    return;
  }
  if (order.kind == Order::Kind::kAddLearner)
    ASSERT_TRUE(members.AddLearner(order.node, order.role).ok());
  if (order.kind == Order::Kind::kPromote)
    ASSERT_TRUE(members.Promote(order.replica, order.replaced).ok());
  if (order.kind == Order::Kind::kRemove) ASSERT_TRUE(members.Remove(order.replica).ok());
  if (members.FindNode(shard->leader) == nullptr)
    shard->leader = std::ranges::find_if(members.members(), &Member::may_lead)->node;
  shard->configured_at = storage::Next(shard->configured_at);
}

std::string FollowToRest(Picture* picture,
                         const std::function<std::string(const Picture&)>& judge) {
  for (int round = 0; round < kRoundsMax; ++round) {
    const std::vector<Order> orders = Decide(*picture);
    if (orders.empty()) return "";
    for (const Order& order : orders) {
      EXPECT_FALSE(order.reason.empty()) << order;
      Follow(order, picture);
    }
    if (judge == nullptr) continue;
    if (std::string wrong = judge(*picture); !wrong.empty()) return wrong;
  }
  const Order last = Decide(*picture).front();
  return absl::StrCat("SH-MASTER: there is no end to the orders; the last: ", ToText(last),
                      ", because ", last.reason);
}

void FollowAll(Picture* picture) { EXPECT_EQ(FollowToRest(picture), ""); }

std::map<NodeId, double> ReplicaWeights(const Picture& picture) {
  std::map<NodeId, double> weights;
  for (const Picture::Node& node : picture.nodes) weights[node.node] = 0;
  for (const Picture::Shard& shard : picture.shards) {
    for (const Member& member : shard.configuration.members()) {
      weights[member.node] += ReplicaWeight(shard.load);
    }
  }
  return weights;
}

std::map<NodeId, double> LeadCounts(const Picture& picture) {
  std::map<NodeId, double> weights;
  for (const Picture::Node& node : picture.nodes) weights[node.node] = 0;
  for (const Picture::Shard& shard : picture.shards) {
    ++weights[shard.leader];
  }
  return weights;
}

double Spread(const std::map<NodeId, double>& weights) {
  const auto [least, most] =
      std::ranges::minmax_element(weights, {}, [](const auto& entry) { return entry.second; });
  return most->second - least->second;
}

}  // namespace shardmaster
