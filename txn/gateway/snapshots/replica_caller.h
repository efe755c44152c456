// ReplicaCaller: reads at whichever replica of a group can probably answer first (TX-READ-ONLY,
// TX-STALE).
//
// Place:       one per gateway. A local replica is called without the network, and a local leader
//              is asked before all others.
// Hedging:     replicas are tried in the order given by Nearest. The next is asked when one fails
//              or is silent for `hedge_after`, and the first success wins. The leader waits for the
//              timestamp to become safe; a follower's wait is limited by its estimated lag.
// Long scans:  PageSpreader chooses the first replica to ask for each of their pages.
// Slowness:    the first request to each replica may last until the deadline (TX-PATIENT).
// Errors:      kTooOld, kWrongRange and kInvalid are final. Other errors are retried until the
//              deadline, which returns kNotNow with the last error.
// Concurrency: one loop.
#ifndef TXN_GATEWAY_SNAPSHOTS_REPLICA_CALLER_H_
#define TXN_GATEWAY_SNAPSHOTS_REPLICA_CALLER_H_

#include <optional>
#include <set>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/task.h"
#include "truetime/truetime.h"
#include "txn/calls/group_caller.h"
#include "txn/calls/shard_map.h"
#include "txn/gateway/gateway.h"
#include "txn/gateway/snapshots/nearest.h"
#include "txn/gateway/snapshots/page_spreader.h"
#include "txn/leader/replica_reads.h"

namespace txn {

class ShardServer;

class ReplicaCaller {
 public:
  // The pointer arguments must outlive this object. `local` may be null.
  ReplicaCaller(runtime::World* world, truetime::TrueTime* truetime, const ShardMap* map,
                GroupCaller* leaders, ShardServer* local, const GatewayOptions& options)
      : world_(*world),
        truetime_(*truetime),
        map_(*map),
        leaders_(*leaders),
        local_(local),
        options_(options) {}
  ReplicaCaller(const ReplicaCaller&) = delete;
  ReplicaCaller& operator=(const ReplicaCaller&) = delete;

  runtime::Task<absl::StatusOr<ReplicaRows>> Read(ReplicaRead read, MonotonicTime deadline);
  // Reads the versions of many shards with one call to each host that has some, and a second one
  // after a refusal that names another leader. Returns nullopt for a read without an answer.
  runtime::Task<std::vector<std::optional<ReplicaRows>>> AskByNode(std::vector<ReplicaRead> reads);
  // Asks one replica once how far, up to `at`, it can serve `range` without a wait. Returns nullopt
  // if it does not say.
  runtime::Task<std::optional<runtime::Timestamp>> SafeTimeAt(runtime::NodeId node,
                                                              storage::GroupId group,
                                                              KeyRange range,
                                                              runtime::Timestamp at);
  // Reads the row cache of this node's replica by a plain call, or returns nullopt (TX-AT-ONCE).
  std::optional<ReplicaRows> TryReadHere(const ReplicaRead& read);
  // Asks one replica once.
  runtime::Task<absl::StatusOr<ReplicaRows>> Ask(runtime::NodeId node, ReplicaRead read,
                                                 runtime::Duration timeout);
  void SetDistant(std::set<runtime::NodeId> nodes) { nearest_.SetDistant(std::move(nodes)); }
  bool IsDistant(runtime::NodeId node) const { return nearest_.IsDistant(node); }

 private:
  using Candidates = std::vector<Nearest::Candidate>;
  struct Race;

  bool Leads(storage::GroupId group) const;
  std::optional<runtime::NodeId> LeaderOf(storage::GroupId group) const;
  Candidates CandidatesFor(const ReplicaRead& read, const ShardLocation& location,
                           bool all_wait) const;
  runtime::Task<absl::StatusOr<ReplicaRows>> ReadNewest(ReplicaRead read, MonotonicTime deadline);
  runtime::Task<absl::StatusOr<ReplicaRows>> ReadAtAny(ReplicaRead read, MonotonicTime deadline);
  // Asks the replicas in rounds, and gives each request at most `attempt_max`.
  runtime::Task<absl::StatusOr<ReplicaRows>> ReadInRounds(ReplicaRead read, MonotonicTime deadline,
                                                          runtime::Duration attempt_max);
  // The first round for a page of a long scan.
  runtime::Task<absl::StatusOr<ReplicaRows>> Spread(ReplicaRead read, Candidates candidates,
                                                    MonotonicTime deadline,
                                                    runtime::Duration attempt_max);
  std::vector<PageSpreader::Replica> NearAmong(const Candidates& candidates,
                                               const ReplicaRead& read) const;
  // One round: each candidate is asked once, until one has answered. `winner` gets its node.
  runtime::Task<absl::StatusOr<ReplicaRows>> Hedged(ReplicaRead read, Candidates candidates,
                                                    MonotonicTime deadline,
                                                    runtime::Duration attempt_max,
                                                    runtime::NodeId* winner = nullptr);
  runtime::Task<void> Run(Race* race, Nearest::Candidate candidate, MonotonicTime deadline);
  // Makes one call of AskByNode(), and sets `found` for the reads that succeed.
  runtime::Task<absl::Status> AskHost(runtime::NodeId node, std::vector<ReplicaRead> reads,
                                      std::vector<std::optional<ReplicaRows>*> found);
  void Learn(const ReplicaRead& read, runtime::NodeId node, MonotonicTime asked,
             const absl::StatusOr<ReplicaRows>& rows);

  runtime::World& world_;
  truetime::TrueTime& truetime_;
  const ShardMap& map_;
  GroupCaller& leaders_;
  ShardServer* const local_;
  const GatewayOptions options_;
  Nearest nearest_;
  PageSpreader spreader_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_SNAPSHOTS_REPLICA_CALLER_H_
