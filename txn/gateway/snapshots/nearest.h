// Nearest: ranks replicas by expected read latency: the measured round trip plus the wait for safe
// time, estimated from the lag in the replica's recent replies.
//
// Place:       one per gateway.
// Estimates:   affect latency only, never correctness. Lag estimates expire.
// Concurrency: one loop. No method suspends.
#ifndef TXN_GATEWAY_SNAPSHOTS_NEAREST_H_
#define TXN_GATEWAY_SNAPSHOTS_NEAREST_H_

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "runtime/base/strong_id.h"
#include "runtime/base/time.h"
#include "storage/ids.h"

namespace txn {

class Nearest {
 public:
  struct Candidate {
    runtime::NodeId node;
    // The expected wait for safe time. `all` is the total expected latency.
    runtime::Duration wait{};
    runtime::Duration all{};
  };
  struct Question {
    storage::GroupId group;
    std::vector<runtime::NodeId> nodes;  // The nodes of the group's replicas.
    runtime::NodeId self;
    // The leader needs no wait: it can make any current timestamp safe.
    std::optional<runtime::NodeId> leader;
    // How far in the past the read timestamp is.
    runtime::Duration ago{};
    runtime::Duration farthest{};                       // The round trip to the farthest node.
    runtime::Timestamp at = runtime::Timestamp::Max();  // The read timestamp.
  };

  // Tells which nodes are in other regions. They count as far until they are measured.
  void SetDistant(std::set<runtime::NodeId> nodes) { distant_ = std::move(nodes); }
  bool IsDistant(runtime::NodeId node) const { return distant_.contains(node); }
  // Records a measured round trip.
  void Answered(runtime::NodeId node, runtime::Duration round_trip, runtime::MonotonicTime now);
  // Records that the node did not answer.
  void Silent(runtime::NodeId node, runtime::MonotonicTime now);
  // Records how far the replica's safe time lagged behind the clock's `latest`. An unknown safe
  // time or a clock without a bound says nothing about the lag, and is ignored.
  void Behind(storage::GroupId group, runtime::NodeId node, runtime::Timestamp safe,
              runtime::Timestamp latest, runtime::MonotonicTime now);
  // Records that the replica has reached a safe time, so that reads up to it expect no wait.
  void Reached(storage::GroupId group, runtime::NodeId node, runtime::Timestamp safe) {
    reached_[{group, node}] = safe;
  }

  // Returns the replicas, fastest first.
  std::vector<Candidate> Order(const Question& question, runtime::MonotonicTime now) const;

 private:
  struct Guess {
    runtime::Duration value{};
    runtime::MonotonicTime at;
  };
  using Replica = std::pair<storage::GroupId, runtime::NodeId>;

  static void Mix(runtime::Duration value, runtime::MonotonicTime now, std::optional<Guess>* guess);

  std::set<runtime::NodeId> distant_;
  std::map<runtime::NodeId, std::optional<Guess>> round_trips_;
  std::map<runtime::NodeId, runtime::MonotonicTime> silent_;
  std::map<Replica, std::optional<Guess>> lags_;
  std::map<Replica, runtime::Timestamp> reached_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_SNAPSHOTS_NEAREST_H_
