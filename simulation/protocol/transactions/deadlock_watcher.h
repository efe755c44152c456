// DeadlockWatcher: joins the lock tables of all leaders into one wait-for graph after every event,
// and checks TX-DEADLOCK.
//
// - A victim was, at some instant, the youngest transaction of a cycle that no passing could undo.
// - Once the faults have ended, no cycle lasts.
// - No transaction is wounded. In wound-wait mode, there is never a cycle instead.
#ifndef SIMULATION_PROTOCOL_TRANSACTIONS_DEADLOCK_WATCHER_H_
#define SIMULATION_PROTOCOL_TRANSACTIONS_DEADLOCK_WATCHER_H_

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "runtime/simulated/universe.h"
#include "txn/leader/leader_locks.h"

namespace simulation {

class DeadlockWatcher {
 public:
  // `universe` must outlive the watcher and run no event after its destruction.
  DeadlockWatcher(simulated::Universe* universe, bool wound_wait);
  DeadlockWatcher(const DeadlockWatcher&) = delete;
  DeadlockWatcher& operator=(const DeadlockWatcher&) = delete;

  // From now on, every cycle must end within `limit`.
  void DemandProgress(runtime::Duration limit);

 private:
  struct Edge {
    txn::TransactionId waiter;
    txn::TransactionId blocker;
    txn::Age age;  // The waiter's.
    txn::RequestId request;
    bool firm;  // Passing does not end it.
    storage::GroupId group;
    paxos::Ballot ballot;  // The ballot of the leader that has the lock table.

    friend bool operator==(const Edge&, const Edge&) = default;
  };
  struct Node {
    uint64_t changes = 0;  // A fingerprint of its lock tables.
    std::vector<Edge> edges;
  };
  using Graph = std::multimap<txn::TransactionId, Edge>;  // By waiter.

  void Watch();
  void AddEdges(storage::GroupId group, const txn::LeaderLocks& locks, std::vector<Edge>* edges);
  void Examine();
  // Appends a path to `first.waiter` that continues `path`. With `as_youngest`, it takes only firm
  // edges of older transactions.
  static bool FindCycle(const Graph& graph, const Edge& first, bool as_youngest,
                        std::set<txn::TransactionId>* seen, std::vector<Edge>* path);

  simulated::Universe& universe_;
  const bool wound_wait_;
  std::map<runtime::NodeId, Node> nodes_;
  std::map<storage::GroupId, paxos::Ballot> newest_;
  std::set<txn::TransactionId> may_be_victims_;
  // One of the present cycles, and when it was first seen.
  std::vector<Edge> cycle_;
  runtime::MonotonicTime cycle_since_;
  runtime::Duration cycle_max_ = runtime::Duration::max();
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_TRANSACTIONS_DEADLOCK_WATCHER_H_
