#include "tests/shardmaster/followed_picture.h"

#include <gtest/gtest.h>

#include <algorithm>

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

void Split(const Order& order, Picture* picture) {
  const auto whole = Find(picture, order.group);
  ASSERT_GT(order.at, whole->range.start) << order;
  ASSERT_TRUE(whole->range.Contains(order.at)) << order;
  whole->load.bytes /= 2;
  whole->load.requests /= 2;
  whole->load.writes /= 2;
  whole->load.middle = whole->load.half = {};
  whole->load.eighths.clear();
  ++whole->generation;
  Picture::Shard upper = *whole;
  upper.range.start = order.at;
  whole->range.end = order.at;
  for (const Picture::Shard& shard : picture->shards) {
    upper.group = std::max(upper.group, GroupId(shard.group.value() + 1));
  }
  picture->shards.insert(whole + 1, upper);
}

void Merge(const Order& order, Picture* picture) {
  const auto left = Find(picture, order.group);
  const auto right = left + 1;
  ASSERT_EQ(right->group, order.other) << order;
  for (const Member& member : left->configuration.members()) {
    ASSERT_NE(right->configuration.FindNode(member.node), nullptr) << order;
    ASSERT_EQ(right->configuration.FindNode(member.node)->role, member.role) << order;
  }
  left->range.end = right->range.end;
  left->load.bytes += right->load.bytes;
  left->load.requests += right->load.requests;
  left->load.writes += right->load.writes;
  ++left->generation;
  picture->shards.erase(right);
}

}  // namespace

Picture::Node On(uint32_t node, std::string zone) {
  return {.node = NodeId(node), .zone = std::move(zone), .load = {.spare = 1, .counted = true}};
}

storage::Key KeyOf(uint64_t shard) { return shard == 0 ? "" : absl::StrFormat("%08d", shard); }

Picture FoundedBy(std::vector<NodeId> nodes, uint64_t shards) {
  Picture picture;
  for (uint64_t i = 0; i < shards; ++i) {
    picture.shards.push_back({.group = GroupId(i + 1),
                              .range = {KeyOf(i), i + 1 == shards ? "" : KeyOf(i + 1)},
                              .configuration = Configuration::Initial(nodes),
                              .leader = nodes.front()});
    picture.cuts.push_back(KeyOf(i));
  }
  return picture;
}

void Follow(const Order& order, Picture* picture) {
  if (order.kind == Order::Kind::kSplit) return Split(order, picture);
  if (order.kind == Order::Kind::kMerge) return Merge(order, picture);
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
