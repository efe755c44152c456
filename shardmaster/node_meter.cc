#include "shardmaster/node_meter.h"

#include <algorithm>
#include <numeric>
#include <utility>

namespace shardmaster {

namespace {

// The weight of the newest tick in the averages of the CPU.
constexpr double kCpuWeight = 0.3;
// Requests wait if this share of the recent ticks have waited this long.
constexpr double kWaitingShare = 0.2;
constexpr double kWaitingWeight = 0.05;
constexpr runtime::Duration kLongWait = std::chrono::milliseconds(2);
// A node is busy after this many ticks with too much load.
constexpr int kBusyTicks = 10 * NodeMeter::kTicksPerSecond;
// Clients that wait for remote leaders run slower, so a node can seem relieved although its demand
// is the same. Each time that it soon is busy again, it waits this many times as long.
constexpr int kPatienceFactor = 4;
constexpr int kPatienceMax = 20 * 60 * NodeMeter::kTicksPerSecond;
// Under a steady load, a sixth of a minute's transactions are recent.
constexpr double kRisingShare = 0.25;

}  // namespace

void NodeMeter::Add(const txn::ShardUses& uses) {
  for (const auto& [group, count] : uses.transactions) shards_[group].current += count;
  for (const auto& [group, count] : uses.local_reads) local_reads_[group] += count;
  for (const auto& [pair, count] : uses.together) {
    if (pairs_.size() < txn::ShardUses::kPairsMax || pairs_.contains(pair)) pairs_[pair] += count;
  }
}

void NodeMeter::EndTick(double cpu, double spare, runtime::Duration waited,
                        const std::vector<double>& loops) {
  ++ticks_;
  AgeUses();
  cpu_ += kCpuWeight * (cpu - cpu_);
  spare_ += kCpuWeight * (spare - spare_);
  loops_.resize(loops.size());
  for (size_t i = 0; i < loops.size(); ++i) loops_[i] += kCpuWeight * (loops[i] - loops_[i]);
  waiting_ += kWaitingWeight * ((waited >= kLongWait ? 1 : 0) - waiting_);
  JudgeStrain();
}

void NodeMeter::AgeUses() {
  constexpr double kKept = 1 - 1.0 / kMinuteTicks;
  rising_ = false;
  for (auto& [group, shard] : shards_) {
    const uint32_t count = std::exchange(shard.current, 0);
    shard.recent[static_cast<size_t>(ticks_ % kRecentTicks)] = count;
    shard.minute = kKept * shard.minute + count;
    shard.active_ticks += count > 0 ? 1 : 0;
    shard.silent_ticks = count > 0 ? 0 : shard.silent_ticks + 1;
    const double recent = std::accumulate(shard.recent.begin(), shard.recent.end(), 0.0);
    if (recent >= std::max(kEvidenceMin, kRisingShare * shard.minute)) rising_ = true;
  }
  std::erase_if(shards_, [](const auto& one) { return one.second.silent_ticks >= kMinuteTicks; });
  for (auto& [group, reads] : local_reads_) reads *= 1 - 1.0 / kRecentTicks;
  std::erase_if(local_reads_, [](const auto& one) { return one.second < 0.5; });
  for (auto& [pair, minute] : pairs_) minute *= kKept;
  std::erase_if(pairs_, [this](const auto& one) {
    return one.second < 0.5 || !shards_.contains(one.first.first) ||
           !shards_.contains(one.first.second);
  });
}

void NodeMeter::JudgeStrain() {
  using Strain = NodeLoad::Strain;
  high_ticks_ = cpu_ >= (waiting_ >= kWaitingShare ? kCpuCrowded : kCpuBusy) ? high_ticks_ + 1 : 0;
  low_ticks_ = cpu_ < kCpuRelieved ? low_ticks_ + 1 : 0;
  if (high_ticks_ >= kBusyTicks) {
    if (strain_ == Strain::kRoom) {
      const bool relapsed = ticks_ - relieved_at_ < kMinuteTicks;
      patience_ =
          relapsed ? std::min<int64_t>(kPatienceFactor * patience_, kPatienceMax) : kPatienceMin;
    }
    strain_ = Strain::kBusy;
  } else if (strain_ != Strain::kRoom) {
    strain_ = low_ticks_ >= patience_ ? Strain::kRoom : Strain::kFull;
    if (strain_ == Strain::kRoom) relieved_at_ = ticks_;
  }
}

NodeLoad NodeMeter::Load() const {
  NodeLoad load{.cpu = cpu_, .spare = spare_, .strain = strain_, .counted = true, .loops = loops_};
  for (const auto& [group, shard] : shards_) {
    load.uses.push_back({.group = group,
                         .recent = std::accumulate(shard.recent.begin(), shard.recent.end(), 0.0),
                         .minute = shard.minute,
                         .seconds = static_cast<double>(shard.active_ticks) / kTicksPerSecond});
  }
  for (const auto& [pair, minute] : pairs_) load.pairs.push_back({pair.first, pair.second, minute});
  for (const auto& [group, reads] : local_reads_)
    load.local_reads[group] = reads * kTicksPerSecond / kRecentTicks;
  return load;
}

}  // namespace shardmaster
