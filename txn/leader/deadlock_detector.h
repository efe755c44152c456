// DeadlockDetector: finds cycles of lock waits, also across groups, and breaks them (TX-DEADLOCK).
//
// Search:      a request that has waited for a millisecond starts a probe, which follows the waits
//              backwards: who waits for this transaction, and who for those? Each request names the
//              groups in which its transaction has locks or requests, so the probe goes from leader
//              to leader. It has found a cycle when it reaches its own transaction again.
// Inner ones:  a request also names the transactions that wait for its own at their gateway. The
//              probe goes on from each of those (TX-INNER).
// Cost:        a transaction that holds nothing starts no probe, and a probe ends where nobody
//              waits. One step sends one message to each group, however long the queue is.
// Passing:     if only the order of a queue closes the cycle, that request goes ahead.
// Victim:      otherwise the cycle visits its groups again. If all its waits have lasted, they
//              existed at one instant, and the youngest transaction's request is refused.
// Faults:      probes are repeated while a request waits, so a lost one only delays the search.
// Place:       one per participant. It keeps nothing that must survive a change of leader.
// Concurrency: one loop.
// Paper:       Chandy, Misra, Haas: Distributed Deadlock Detection (TOCS 1983), edge chasing.
#ifndef TXN_LEADER_DEADLOCK_DETECTOR_H_
#define TXN_LEADER_DEADLOCK_DETECTOR_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "txn/leader/leader_locks.h"
#include "txn/leader/shard_context.h"
#include "txn/service.pb.h"

namespace txn {

// Whether the reason of a refusal names this transaction as the victim of a deadlock.
bool NamesVictim(absl::string_view why, const TransactionId& id);

class DeadlockDetector {
 public:
  // Returns the children of splits that were given locks of a transaction. Its gateway may not know
  // them yet.
  using HeirsOf = std::function<std::vector<storage::GroupId>(const TransactionId&)>;

  // All pointers must outlive the detector. Its messages are sent by tasks in `scope`.
  DeadlockDetector(const ShardContext* context, storage::GroupId group, LeaderLocks* locks,
                   runtime::TaskScope* scope, HeirsOf heirs_of);

  // False while the cluster may have nodes that know no probes.
  bool enabled() const;

  // --- These methods require that the replica leads ---

  // Searches for a cycle through the transaction of a waiting request.
  void Start(const TransactionId& id, RequestId request);
  // Continues the search or the confirmation of another group.
  void Receive(const isochron::txn::ProbeRequest& message);

 private:
  struct Link;
  // Each link waits for the waiter of the one before it, and the first for the probe's origin.
  using Chain = std::vector<Link>;
  struct Search;

  // Follows the search's chains through this group's table, and passes them on.
  void Run(Search search);
  // Extends a chain by each request that waits for its last transaction.
  void Extend(const Chain& chain, Search* search);
  // Extends a chain by each outer transaction of `request`, which its last transaction has made.
  void ExtendByOuters(const Chain& chain, RequestId request, Search* search);
  // Whether this is the probe's first visit to the transaction here.
  bool Visit(uint64_t probe, const TransactionId& id);
  // Checks the cycle's waits in this group. Then it breaks the cycle, or passes it on.
  void Confirm(Chain cycle);
  // Returns whether the link still waits for `blocker`, and then describes it.
  bool ConfirmLink(Link* link, const TransactionId& blocker) const;
  void Send(storage::GroupId group, isochron::txn::ProbeRequest message);
  runtime::Task<void> Deliver(storage::GroupId group, isochron::txn::ProbeRequest message);

  // Returns the position of the wait that is ended to break a cycle.
  static size_t WeakestOf(const Chain& cycle);
  static std::string ExplainCycle(const Chain& cycle, size_t victim);
  static void Encode(const Chain& chain, isochron::txn::WaitChain* out);
  static Chain Decode(const isochron::txn::WaitChain& in);

  const ShardContext& context_;
  const storage::GroupId group_;
  LeaderLocks& locks_;
  runtime::TaskScope& scope_;
  const HeirsOf heirs_of_;
  // The recent visits of probes. They only save work, so they may be forgotten at any time.
  std::set<std::pair<uint64_t, TransactionId>> visits_;
  size_t in_flight_ = 0;
};

}  // namespace txn

#endif  // TXN_LEADER_DEADLOCK_DETECTOR_H_
