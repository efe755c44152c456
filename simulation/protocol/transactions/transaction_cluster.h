// TransactionCluster: the nodes, shards and clients of a transaction scenario. A run has four
// phases: check safety under faults, check liveness after healing, wait until all locks are free
// and the replicas converge, and check the clients' history.
#ifndef SIMULATION_PROTOCOL_TRANSACTIONS_TRANSACTION_CLUSTER_H_
#define SIMULATION_PROTOCOL_TRANSACTIONS_TRANSACTION_CLUSTER_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "runtime/simulated/memory_scratch.h"
#include "runtime/simulated/universe.h"
#include "simulation/protocol/frame/cluster_frame.h"
#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/frame/replica_contents.h"
#include "simulation/protocol/transactions/lock_watcher.h"
#include "simulation/protocol/transactions/shard_watcher.h"
#include "simulation/protocol/transactions/transaction_node.h"
#include "simulation/protocol/transactions/transaction_truth.h"

namespace simulation {

struct TransactionClusterOptions {
  absl::string_view workload;
  bool clocks_lie = false;
  // Whether shards are continuously split, merged and moved.
  bool reshapes = false;
  // Whether nothing fails, so that no change of a shard may cost a lock.
  bool faultless = false;
  // Whether the shards begin as TwoDataCentres(), and their new members get random roles.
  bool roles = false;
  // Whether each shard begins with several ranges among those of the others. It needs `reshapes`.
  bool interleaved = false;
  // Whether all shards begin on the same nodes, so that any two can be merged.
  bool together = false;
  // Whether no call may end as unavailable or unknown. It needs `faultless`.
  bool always_available = false;
  enum class Sizes : uint8_t {
    kDrawn,         // Limits, timeouts and distances are random.
    kSmallBuffers,  // The same, but a transaction of a hundred rows is always staged.
    kDefault,       // All are as in production.
  };
  Sizes sizes = Sizes::kDrawn;
  // The last read of all data may take three leases, plus the delay of this many messages.
  int full_read_messages = 0;
  // These override the drawn settings.
  std::optional<runtime::Duration> distance = {};
  std::function<void(TransactionNodeOptions*)> adjust = {};
};

class TransactionCluster {
 public:
  // Picks all other settings at random. `universe` must outlive the cluster and run no event after
  // its destruction.
  TransactionCluster(simulated::Universe* universe, TransactionClusterOptions options);
  TransactionCluster(const TransactionCluster&) = delete;
  TransactionCluster& operator=(const TransactionCluster&) = delete;

  // Writes the workload's initial data and starts the clients.
  void Open();
  // With `roles`: crashes one full voter, and later swaps it with the other one. Requires that it
  // catches up from the witness alone, and serves (PX-WITNESS-LOG).
  void LoseEachDataCentre();
  // Injects `harms` for `length`, then heals them.
  void Chaos(std::vector<Harm> harms, runtime::Duration length);
  // Waits until every node's clock, log and store are healthy.
  void Settle();
  // Requires that every node commits and reads back a transaction over all shards within a few
  // leases. The clients go on meanwhile, unless a drawn small limit refuses that transaction.
  void DemandLife();
  // Stops the clients. Requires that unknown outcomes are resolved, that no locks, prepared
  // transactions or undelivered outcomes remain, that every node can read all data, and that the
  // replicas converge.
  void DemandRest();
  // TX-DROP: requires that the idle replicas erase their deleted ranges, and no row returns then.
  void DemandErasure();
  // Checks the clients' history for consistency.
  void Judge();

 private:
  using AllContents = std::map<std::pair<storage::GroupId, runtime::NodeId>, ReplicaContents>;

  void DrawOptions();
  // Picks the sizes at which writes are staged and locks are escalated.
  void DrawBuffers();
  // Picks a short or long network delay. Long delays let more faults hit a protocol exchange
  // midway.
  void DrawDistances();
  void AddGroups(int count);
  // Deals short ranges of the workload `varied` out to the shards.
  void Interleave();
  void AddNodes();
  // Returns the current shards, from the merged directories of all nodes. Witnesses come last.
  std::vector<txn::ShardLocation> Shards() const;
  // Checks SH-COVER on the idle cluster: each key is in exactly one shard.
  void DemandCover();
  bool AllIdle() const;
  std::string PendingWork() const;
  // Runs `task` on every node. Returns whether all finished within `limit`, plus the long pauses
  // that clients made under their locks during that limit.
  bool OnEveryNode(const std::function<runtime::Task<void>(TransactionNode*)>& task,
                   runtime::Duration limit);
  runtime::Task<void> ProveAlive(TransactionNode* node);
  runtime::Task<void> Conclude(TransactionNode* node);
  runtime::Task<void> ReadAll(TransactionNode* node) const;
  bool HasDeletedRanges() const;
  void DemandEquality();
  // Compares two replicas of `group`, of which the first is full.
  void Compare(const AllContents& contents, storage::GroupId group, runtime::NodeId first,
               runtime::NodeId other);
  // Whether all replicas of `shard` have applied the same slot, and have a checkpoint there.
  bool CaughtUp(const txn::ShardLocation& shard) const;
  // Whether all replicas are readable and each shard's replicas are at the same applied slot.
  bool AllReadable(AllContents* contents);
  runtime::Task<void> ReadReplicas(TransactionNode* node, runtime::NodeId id,
                                   AllContents* contents);
  // With faulty clocks, requires that the nodes detected a contradiction if real-time order was
  // lost.
  void JudgeWorkload();
  void JudgeLiars();
  runtime::Task<void> LookForContradictions();
  std::vector<TransactionNode*> Programs() const;
  runtime::Duration lease() const { return node_options_.of_host.host.replica.lease; }

  simulated::Universe& universe_;
  const TransactionClusterOptions options_;
  simulated::MemoryScratch scratch_;
  TransactionTruth truth_;
  TransactionNodeOptions node_options_;
  std::vector<runtime::NodeId> nodes_;
  std::optional<ShardWatcher> watcher_;
  LockWatcher locks_;
  ClusterFrame frame_{&universe_};
  bool contradiction_seen_ = false;
  absl::Status read_error_;  // The first error of the last AllReadable().
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_TRANSACTIONS_TRANSACTION_CLUSTER_H_
