// NodeLoad: how busy a node is, and which shards its clients use, as reported by that node.
#ifndef SHARDMASTER_KERNEL_NODE_LOAD_H_
#define SHARDMASTER_KERNEL_NODE_LOAD_H_

#include <cstdint>
#include <map>
#include <vector>

#include "storage/ids.h"

namespace shardmaster {

// Shares of a node's CPU. A node is busy above the first, or above the second if its requests wait.
// It has room again below the last. It never gives away leaders to below the third, so that does
// not make room for their return.
inline constexpr double kCpuBusy = 0.85;
inline constexpr double kCpuCrowded = 0.7;
inline constexpr double kCpuKept = 0.6;
inline constexpr double kCpuRelieved = 0.5;

// Fewer transactions than this are no evidence of where a shard is used.
inline constexpr double kEvidenceMin = 20;

struct NodeLoad {
  enum class Strain : uint8_t {
    kRoom,  // The node attracts leaders.
    kFull,  // It was busy, and has not been relieved since. It attracts none.
    kBusy,  // It gives leaders away.
  };
  // The transactions of this node's clients in one shard.
  struct Use {
    storage::GroupId group;
    double recent = 0;   // Their number in the last ten seconds.
    double minute = 0;   // Their number in about the last minute.
    double seconds = 0;  // For how long there have been any, without the pauses.
  };
  // The read-write transactions that used two shards, in about the last minute.
  struct Pair {
    storage::GroupId first;
    storage::GroupId second;
    double minute = 0;
  };

  // The share of its cores that the node uses, or of one core that its busiest shard loop uses.
  double cpu = 0;
  // The share that it could use in addition. Other processes on its machine lower that.
  double spare = 0;
  Strain strain = Strain::kRoom;
  // False if the node did not report its clients' transactions.
  bool counted = false;
  std::vector<Use> uses = {};
  std::vector<Pair> pairs = {};
  // The reads a second of its clients in the shards with local reads. `uses` does not count them.
  std::map<storage::GroupId, double> local_reads = {};
  // The share of one core that each shard loop uses. Nodes up to release 0.3.0 report none.
  std::vector<double> loops = {};
};

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_NODE_LOAD_H_
