#include "tests/shardmaster/saturated_cluster.h"

#include <algorithm>
#include <chrono>

#include "shardmaster/kernel/decide.h"
#include "tests/shardmaster/followed_picture.h"

namespace shardmaster {
namespace {

constexpr int kRoundSeconds = 2;
constexpr int kDrawsPerRound = 400;
// The transactions a second that take all of a loop's time.
constexpr double kLoopCapacity = 3000;
// The work of a follower, and of the client's node, against that of the leader.
constexpr double kFollowerCost = 0.5;
constexpr double kClientCost = 1;

}  // namespace

void SaturatedCluster::Serve(const txn::LoadSample& transaction, Tally* tally) {
  std::map<ptrdiff_t, txn::LoadSample> parts;  // By the index of the shard.
  for (const txn::LoadSample::Touch& touch : transaction.touches) {
    const auto has = [&touch](const Picture::Shard& one) { return one.keys.Contains(touch.key); };
    parts[std::ranges::find_if(picture.shards, has) - picture.shards.begin()].touches.push_back(
        touch);
  }
  const double work = parts.size() > 1 ? two_phase_cost / static_cast<double>(parts.size()) : 1;
  const Picture::Shard& first = picture.shards[parts.begin()->first];
  tally->work[{transaction.client, first.loop}] += kClientCost;
  for (auto& [index, part] : parts) {
    Picture::Shard* const shard = &picture.shards[index];
    for (const paxos::Member& member : shard->configuration.members())
      tally->work[{member.node, shard->loop}] +=
          work * (member.node == shard->leader ? 1 : kFollowerCost);
    if (shard->leader != transaction.client) tally->work[{transaction.client, 0}] += call_cost;
    tally->uses[transaction.client].Count(shard->group, first.group);
    shard->load.requests += static_cast<double>(part.touches.size());
    ++shard->load.writes;
    part.client = transaction.client;
    shard->load.samples.push_back(std::move(part));
  }
}

void SaturatedCluster::Measure() {
  for (Picture::Shard& shard : picture.shards)
    shard.load = {.range_bytes = std::vector<uint64_t>(shard.keys.size())};
  Tally tally;
  runtime::Random random(1);  // So few new draws would be far noisier than a leader's averages.
  for (int i = 0; i < kDrawsPerRound; ++i) Serve(work_(&random), &tally);
  double most = 0;
  std::vector<double> busiest(meters_.size());
  for (const auto& [loop, work] : tally.work) {
    double& of_node = busiest[loop.first.value() - 1];
    of_node = std::max(of_node, work);
    most = std::max(most, work);
  }
  rate_ = kDrawsPerRound / most;
  const auto scale = [this](uint32_t& count) {
    count = static_cast<uint32_t>(count * rate_ * kLoopCapacity / kDrawsPerRound /
                                  NodeMeter::kTicksPerSecond);
  };
  for (auto& [node, uses] : tally.uses) {
    for (auto& [group, count] : uses.transactions) scale(count);
    for (auto& [pair, count] : uses.together) scale(count);
  }
  for (size_t i = 0; i < meters_.size(); ++i) {
    std::vector<double> loops(picture.nodes[i].loops);
    for (int loop = 0; loop < std::ssize(loops); ++loop)
      loops[loop] = tally.work[{picture.nodes[i].node, loop}] / most;
    for (int tick = 0; tick < kRoundSeconds * NodeMeter::kTicksPerSecond; ++tick) {
      meters_[i].Add(tally.uses[picture.nodes[i].node]);
      meters_[i].EndTick(busiest[i] / most, 1 - busiest[i] / most, {}, loops);
    }
    picture.nodes[i].load = meters_[i].Load();
  }
  for (Picture::Shard& shard : picture.shards) {
    shard.load.requests *= kLoopCapacity / most;
    shard.load.writes *= kLoopCapacity / most;
    shard.load.settled = now_ - changed_at_.try_emplace(shard.group, now_).first->second >= 10;
  }
}

std::vector<Order> SaturatedCluster::Run(int seconds) {
  std::vector<Order> all;
  for (const int until = now_ + seconds; now_ < until; now_ += kRoundSeconds) {
    Measure();
    const auto now = runtime::MonotonicTime() + std::chrono::seconds(now_);
    Picture seen = picture;
    trials_.Review(now, &seen);
    const std::vector<Order> orders = Decide(seen);
    trials_.Begin(now, seen, orders);
    for (const Order& order : orders) {
      Follow(order, &picture);
      // A change of the members does not restart a shard's measurements.
      if (order.kind > Order::Kind::kRemove) changed_at_[order.group] = now_;
      all.push_back(order);
    }
  }
  return all;
}

}  // namespace shardmaster
