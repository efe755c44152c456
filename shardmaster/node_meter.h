// NodeMeter: turns a node's counts into its NodeLoad.
//
// The history that keeps leaders at rest is here, on each node. So it survives changes of leader
// and of master, and Decide() needs none (SH-LEAD).
//
// Cost:        about 150 bytes for each shard that the node's clients used in the last minute.
// Concurrency: no synchronization, and no clock: the caller reports each tick.
#ifndef SHARDMASTER_NODE_METER_H_
#define SHARDMASTER_NODE_METER_H_

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "runtime/base/time.h"
#include "shardmaster/kernel/node_load.h"
#include "txn/kernel/shard_uses.h"

namespace shardmaster {

class NodeMeter {
 public:
  static constexpr int kTicksPerSecond = 2;
  static constexpr runtime::Duration kTick = std::chrono::milliseconds(1000 / kTicksPerSecond);

  // Adds one gateway's counts to the current tick.
  void Add(const txn::ShardUses& uses);
  // Ends the tick. `cpu`, `spare` and `loops` are the shares of NodeLoad during it. `waited` is how
  // long a task that was due at its end had to wait for the node's loops.
  void EndTick(double cpu, double spare, runtime::Duration waited = {},
               const std::vector<double>& loops = {});

  NodeLoad Load() const;
  // Whether the use of some shard is well above its average of the last minute.
  bool rising() const { return rising_; }

 private:
  static constexpr int kRecentTicks = 10 * kTicksPerSecond;
  static constexpr int kMinuteTicks = 60 * kTicksPerSecond;
  static constexpr int kPatienceMin = 5 * kTicksPerSecond;

  struct Shard {
    uint32_t current = 0;
    std::array<uint32_t, kRecentTicks> recent = {};  // A ring, indexed by tick.
    double minute = 0;
    int64_t active_ticks = 0;
    int silent_ticks = 0;
  };

  void AgeUses();
  void JudgeStrain();

  int64_t ticks_ = 0;
  std::map<storage::GroupId, Shard> shards_;
  std::map<txn::ShardUses::Pair, double> pairs_;
  std::map<storage::GroupId, double> local_reads_;  // Those of about the last ten seconds.
  bool rising_ = false;

  double cpu_ = 0;
  double spare_ = 0;
  std::vector<double> loops_;
  double waiting_ = 0;  // The share of the recent ticks that had a long wait.
  NodeLoad::Strain strain_ = NodeLoad::Strain::kRoom;
  // For how many ticks in a row the node has had too much load, or been below kCpuRelieved.
  int64_t high_ticks_ = 0;
  int64_t low_ticks_ = 0;
  // The low ticks after which a full node has room, and the tick at which that last happened.
  int64_t patience_ = kPatienceMin;
  int64_t relieved_at_ = -kMinuteTicks;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_NODE_METER_H_
