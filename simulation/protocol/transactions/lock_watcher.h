// LockWatcher: checks the rules of locks, guards and hand-overs after every event. A lost lock
// fails the run even if no other transaction uses the gap.
//
// - TX-LOCKS: no two transactions hold conflicting locks at leaders that may serve, in any shards.
// - TX-EPOCH: if a leader would accept the ballot and generation that a gateway has for its locks,
//   then it owns their keys and has them in its table.
// - TX-2PC: the writes of a prepared transaction are locked at every leader of their shard.
// - TX-READ-GUARD: a transaction keeps its locks while its guard lasts. See also guard_truth.h.
// - TX-BEQUEST, in runs without faults: the owner of a key has each lock that a gateway got on it.
//   Only a conflict, a commit or a release may end that, never a hand-over, split or merge. The
//   exception is a contested election, so only one replica of a new shard may stand at once.
// - It also shows the leaders to a workload's AnswerLog, which uses no record of the gateways.
//
// Cost:        an event changes only its own node. A fingerprint of each leader and ledger there
//              shows which have changed, and only those are examined.
#ifndef SIMULATION_PROTOCOL_TRANSACTIONS_LOCK_WATCHER_H_
#define SIMULATION_PROTOCOL_TRANSACTIONS_LOCK_WATCHER_H_

#include <cstdint>
#include <memory>

#include "runtime/simulated/universe.h"

namespace workload {
class AnswerLog;
}

namespace simulation {

class LockWatcher {
 public:
  enum class Faults : uint8_t {
    kNone,
    kTolerated,
    kLyingClocks,  // Leases may overlap, so each leader is checked only by itself.
  };

  // `universe` must outlive the watcher and run no event after its destruction.
  LockWatcher(simulated::Universe* universe, Faults faults);
  ~LockWatcher();
  LockWatcher(const LockWatcher&) = delete;
  LockWatcher& operator=(const LockWatcher&) = delete;

  // Shows each leader whose state has changed. With `on_request`, the log may also look at all of
  // them within an event. `answers` must outlive the watcher's last event. Clocks must be right.
  void ShowLeadersTo(workload::AnswerLog* answers, bool on_request);

 private:
  class Core;
  const std::unique_ptr<Core> core_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_TRANSACTIONS_LOCK_WATCHER_H_
