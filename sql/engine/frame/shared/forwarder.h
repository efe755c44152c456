// Forwarder: what one loop knows about where statements run best (TX-FORWARD), and where it hears
// of those that it has sent away.
//
// Owner:       LoopShared. It does nothing before Open(), which only a node with a region calls.
// Estimates:   affect latency only, never correctness.
// Concurrency: one loop. No method suspends.
#ifndef SQL_ENGINE_FRAME_SHARED_FORWARDER_H_
#define SQL_ENGINE_FRAME_SHARED_FORWARDER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "runtime/world/world.h"
#include "txn/gateway/gateway.h"

namespace sql {

class Forwarder {
 public:
  using RegionsOfNodes = std::map<runtime::NodeId, std::string>;
  struct Leader {
    storage::GroupId group;
    runtime::NodeId node;
  };

  Forwarder(runtime::World* world, txn::Gateway* gateway) : world_(*world), gateway_(*gateway) {}

  // `loop` is the number of this loop in its node.
  void Open(uint32_t loop);

  // --- Regions ---

  // `regions` leaves out those that this node cannot reach.
  void SetRegions(RegionsOfNodes regions);
  // Whether another region is in reach, and the cluster's level allows forwarding.
  bool active() const;
  // Returns an empty name for an unknown node.
  absl::string_view RegionOf(runtime::NodeId node) const;
  runtime::NodeId self() const { return world_.node(); }
  // The other nodes of this region.
  const std::vector<runtime::NodeId>& neighbours() const { return neighbours_; }
  // Until the leader is known, a node of its region stands for it, if that region is certain.
  std::optional<Leader> LeaderOf(const storage::Key& key) const;

  // --- Experience ---

  // A miss is a statement that came back without having run, or that needed rows of this region.
  // After two misses in a row, the statements with that fingerprint stay here for a while.
  void NoteResult(int64_t fingerprint, bool missed);
  bool KeepsHome(int64_t fingerprint) const;
  // A node that has not answered gets no statements for a while.
  void NoteSilence(runtime::NodeId node);
  bool Avoids(runtime::NodeId node) const;

  // --- Progress calls (forward.proto) ---

  uint32_t loop() const { return loop_; }
  // Returns a ticket. `listener` gets the news that come with it, until Forget().
  uint64_t Expect(std::function<void(absl::string_view)> listener);
  void Forget(uint64_t ticket) { listeners_.erase(ticket); }
  // Returns false if nobody waits for that statement.
  bool Hear(uint64_t ticket, absl::string_view news);

 private:
  struct Misses {
    int in_a_row = 0;
    runtime::MonotonicTime last;
  };

  runtime::World& world_;
  txn::Gateway& gateway_;
  uint32_t loop_ = 0;
  RegionsOfNodes regions_;
  std::vector<runtime::NodeId> neighbours_;
  std::map<int64_t, Misses> misses_;
  std::map<runtime::NodeId, runtime::MonotonicTime> silent_at_;
  uint64_t last_ticket_ = 0;
  std::map<uint64_t, std::function<void(absl::string_view)>> listeners_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SHARED_FORWARDER_H_
