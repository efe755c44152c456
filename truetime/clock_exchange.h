// ClockExchange: calls the other nodes periodically, so that clocks are compared even when there
// are no other calls (TT-CONTRADICTION).
//
// Why calls:   a reply is stamped after the call began, so it bounds the sender's clock on both
//              sides. A one-way message, such as a heartbeat, gives only a lower bound. A majority
//              needs two-sided bounds to identify or clear a faulty clock. Without its own calls, a
//              node found to be outside the majority could never trust its clock again.
// Cost:        one small call per `each_within` to each peer that the detector hears, evenly
//              spread. Those are the neighbours, or all peers while the node is in doubt.
// Place:       one per node, created by the owner of the node's TrueTime, which must be the
//              network's ClockStamper. It runs on the loop that created it.
#ifndef TRUETIME_CLOCK_EXCHANGE_H_
#define TRUETIME_CLOCK_EXCHANGE_H_

#include <cstddef>
#include <vector>

#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/network.h"
#include "runtime/world/world.h"
#include "truetime/kernel/contradiction_detector.h"

namespace truetime {

struct ClockExchangeOptions {
  // The period in which every peer is called once. Keep it well below
  // PeerClocksOptions::forget_after.
  runtime::Duration each_within{5'000'000'000};
  runtime::Duration call_timeout{1'000'000'000};
};

class ClockExchange {
 public:
  // Starts serving the peers' calls. The pointers must outlive this object. Without a
  // `detector`, all peers are called.
  ClockExchange(runtime::World* world, ClockExchangeOptions options,
                const ContradictionDetector* detector = nullptr);

  // Replaces the set of nodes to call. It may include this node.
  void SetPeers(std::vector<runtime::NodeId> peers);
  // Starts calling the peers. Call Close() before the destructor, unless the node crashes.
  void Start();
  runtime::Task<void> Close();

 private:
  std::vector<runtime::NodeId> Heard() const;
  runtime::Task<void> AskInTurn();
  runtime::Task<void> Ask(runtime::NodeId peer);

  runtime::World& world_;
  const ClockExchangeOptions options_;
  const ContradictionDetector* const detector_;
  std::vector<runtime::NodeId> peers_;
  size_t next_ = 0;
  runtime::Network::Registration answering_;
  runtime::TaskScope scope_;
};

}  // namespace truetime

#endif  // TRUETIME_CLOCK_EXCHANGE_H_
