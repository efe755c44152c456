// StandstillWatcher: fails a run of SQL clients that stands still although no fault is left.
//
// A client gives up its connection after a while, and that ends any deadlock. So a scenario that
// only awaits its clients would miss one. This watcher needs no wait-for graph, and therefore also
// finds the cycles that the product's own search cannot see.
//
// - LIVENESS: not all clients wait for long, while requests wait for one and the same transaction.
// - TX-LAST-LOCK: a transaction with a last lock does not wait long for the lock of a table's row.
//
// Owner:       the caller, for one period without faults.
#ifndef SIMULATION_NODES_SERVERS_STANDSTILL_WATCHER_H_
#define SIMULATION_NODES_SERVERS_STANDSTILL_WATCHER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "runtime/base/time.h"
#include "runtime/simulated/universe.h"
#include "txn/kernel/lock_table.h"
#include "txn/kernel/transaction_id.h"

namespace simulation {

class StandstillWatcher {
 public:
  explicit StandstillWatcher(simulated::Universe* universe) : universe_(*universe) {}

  // Call it after every event. It looks a few times in a second.
  void Look();

 private:
  // The time from which something has held at every look.
  using Since = std::map<txn::TransactionId, runtime::MonotonicTime>;

  // Returns how many questions each client has asked. Returns nullopt if none waits for an answer,
  // if one is idle in a block, or if a node is unhealthy.
  std::optional<std::vector<uint64_t>> QuestionsOfWaitingClients() const;
  void NoteWait(const txn::LockTable& table, const txn::WaitView& wait, Since* blockers,
                Since* with_last_lock) const;

  simulated::Universe& universe_;
  runtime::MonotonicTime next_look_ = runtime::MonotonicTime::Min();
  std::optional<std::vector<uint64_t>> questions_;
  Since blockers_;  // The open transactions for which requests wait, while `questions_` stays.
  Since with_last_lock_;  // The transactions that wait for a row with a last lock.
};

}  // namespace simulation

#endif  // SIMULATION_NODES_SERVERS_STANDSTILL_WATCHER_H_
