#include "tests/shardmaster/loaded_cluster.h"

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "shardmaster/kernel/decide.h"
#include "tests/shardmaster/followed_picture.h"

namespace shardmaster {

using runtime::NodeId;

namespace {

constexpr uint64_t kTableRows = 1 << 18;
constexpr int kSettleSeconds = 10;

// The first row of the range, and the one after its last.
std::pair<uint64_t, uint64_t> RowsOf(const storage::KeyRange& range, uint64_t tables) {
  // A boundary may be a prefix of a key.
  const auto row = [](const storage::Key& key) {
    return std::stoull((key + "00000000").substr(0, 8));
  };
  return {row(range.start), range.end.empty() ? tables * kTableRows : row(range.end)};
}

// Single requests, spread evenly over the shard's rows.
std::vector<txn::LoadSample> SampleEvenly(const storage::KeySet& keys, uint64_t tables) {
  constexpr uint64_t kKeys = 32;
  std::vector<storage::Key> sampled;
  for (uint64_t i = 0; i < kKeys; ++i) {
    const auto [begin, end] = RowsOf(keys[i % keys.size()], tables);
    sampled.push_back(KeyOf(begin + (end - begin) * i / kKeys));
  }
  return SamplesOf(sampled);
}

}  // namespace

LoadedCluster::LoadedCluster(uint32_t nodes, uint64_t tables, uint64_t seed)
    : picture(FoundedBy({NodeId(1), NodeId(2), NodeId(3)}, tables)),
      tables_(tables),
      random_(seed),
      meters_(nodes) {
  for (uint32_t node = 1; node <= nodes; ++node) {
    picture.nodes.push_back(On(node, absl::StrCat("zone ", node)));
  }
  for (uint64_t i = 0; i < tables; ++i) {
    picture.cuts[i] = KeyOf(i * kTableRows);
    picture.shards[i].keys = {picture.cuts[i], i + 1 == tables ? "" : KeyOf((i + 1) * kTableRows)};
    picture.shards[i].leader = NodeId(static_cast<uint32_t>(i % 3 + 1));
  }
}

void LoadedCluster::Serve(const Flow& flow, std::vector<double>* cpu) {
  std::vector<std::pair<Picture::Shard*, double>> used;
  double speed = 1;
  for (Picture::Shard& shard : picture.shards) {
    uint64_t rows = 0;
    for (const storage::KeyRange& range :
         shard.keys.Within({KeyOf(flow.first * kTableRows), KeyOf(flow.end * kTableRows)})) {
      const auto [begin, end] = RowsOf(range, tables_);
      rows += end - begin;
    }
    if (rows == 0) continue;
    used.emplace_back(&shard, static_cast<double>(rows) / kTableRows);
    if (shard.leader != NodeId(flow.node)) speed = remote_speed;
  }
  txn::ShardUses uses;
  for (const auto& [shard, share] : used) {
    const double rate = flow.rate * speed * share;
    shard->load.requests += rate;
    (*cpu)[shard->leader.value() - 1] += rate / kCapacity;
    (*cpu)[flow.node - 1] += rate / kCapacity / 5;
    const double transactions = rate / std::max(share, 1.0);
    const double count = transactions / NodeMeter::kTicksPerSecond * (0.5 + random_.Fraction());
    const auto whole = static_cast<uint32_t>(count + random_.Fraction());
    if (whole == 0) continue;
    uses.transactions[shard->group] = whole;
    const storage::GroupId first = used.front().first->group;
    if (flow.end - flow.first > 1 && shard->group != first) {
      uses.together[{first, shard->group}] = whole;
    }
  }
  meters_[flow.node - 1].Add(uses);
}

void LoadedCluster::Tick() {
  for (Picture::Shard& shard : picture.shards) shard.load.requests = 0;
  std::vector<double> cpu(meters_.size());
  for (const Flow& flow : flows) Serve(flow, &cpu);
  for (size_t i = 0; i < meters_.size(); ++i) {
    const double noisy = std::min(cpu[i] * (0.97 + 0.06 * random_.Fraction()), 1.0);
    meters_[i].EndTick(noisy, 1 - noisy);
  }
}

std::vector<Order> LoadedCluster::Plan() {
  Picture seen = picture;
  for (Picture::Shard& shard : seen.shards) {
    if (seen.nodes[shard.leader.value() - 1].load.strain != NodeLoad::Strain::kRoom)
      shard.load.samples = SampleEvenly(shard.keys, tables_);
  }
  const auto now = runtime::MonotonicTime() + std::chrono::seconds(now_);
  trials_.Review(now, &seen);
  std::vector<Order> orders = Decide(seen);
  trials_.Begin(now, seen, orders);
  return orders;
}

std::vector<Order> LoadedCluster::Run(int seconds) {
  std::vector<Order> all;
  for (const int until = now_ + seconds; now_ < until; ++now_) {
    for (int tick = 0; tick < NodeMeter::kTicksPerSecond; ++tick) Tick();
    for (size_t i = 0; i < meters_.size(); ++i) picture.nodes[i].load = meters_[i].Load();
    for (Picture::Shard& shard : picture.shards) {
      const int changed_at = changed_at_.try_emplace(shard.group, now_).first->second;
      shard.load.settled = now_ - changed_at >= kSettleSeconds;
      const std::vector<uint64_t>& sizes = shard.load.range_bytes;
      const auto [low, high] =
          RowsOf(shard.keys[std::ranges::max_element(sizes) - sizes.begin()], tables_);
      shard.load.middle = KeyOf((low + high) / 2);
    }
    for (Order& order : Plan()) {
      // Only a new leader or a new range restarts a shard's measurements.
      const auto state = [this, &order] {
        const auto shard = std::ranges::find(picture.shards, order.group, &Picture::Shard::group);
        return std::pair(shard->leader, shard->generation);
      };
      const auto before = state();
      Follow(order, &picture);
      if (state() != before) changed_at_[order.group] = now_;
      all.push_back(std::move(order));
    }
  }
  return all;
}

std::vector<uint32_t> LoadedCluster::Leaders() const {
  std::vector<uint32_t> leaders;
  leaders.reserve(picture.shards.size());
  for (const Picture::Shard& shard : picture.shards) leaders.push_back(shard.leader.value());
  return leaders;
}

}  // namespace shardmaster
