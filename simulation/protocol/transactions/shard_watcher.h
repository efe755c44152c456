// ShardWatcher: checks the invariants of splits, merges and moves after every event.
//
// SH-COVER: no two leaders may write the same key at the same time. All replicas agree on a shard's
// range in each generation, and a split's new shard gets exactly the keys that the old one gives
// up. PX-DURABLE: a removed replica never returns under the same id. PX-WITNESS: no witness leads.
#ifndef SIMULATION_PROTOCOL_TRANSACTIONS_SHARD_WATCHER_H_
#define SIMULATION_PROTOCOL_TRANSACTIONS_SHARD_WATCHER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "paxos/group.h"
#include "runtime/simulated/universe.h"
#include "simulation/protocol/transactions/transaction_node.h"

namespace simulation {

class ShardWatcher {
 public:
  // `universe` must outlive the watcher and run no event after its destruction.
  explicit ShardWatcher(simulated::Universe* universe);
  ShardWatcher(const ShardWatcher&) = delete;
  ShardWatcher& operator=(const ShardWatcher&) = delete;

 private:
  using Groups = std::vector<std::shared_ptr<paxos::Group>>;
  using Replica = std::pair<storage::GroupId, paxos::ReplicaId>;
  // What the invariants depend on in one replica.
  struct Sight {
    storage::GroupId group;
    uint64_t generation;
    bool writes;  // Its participant accepts writes, provided that the lease holds.
    bool splits;  // It has closed some keys for a split.

    friend bool operator==(const Sight&, const Sight&) = default;
  };
  struct Here {
    std::pair<uint64_t, uint64_t> host;  // The node's incarnation and its count of opened hosts.
    std::set<Replica> replicas;
  };
  struct Writer {
    storage::KeyRange range;
    storage::GroupId group;
    const paxos::Group* replica;
  };

  static Sight Look(TransactionNode* node, paxos::Group* group);
  void Watch();
  void CheckCover();
  void CheckRanges(TransactionNode* node, std::vector<Writer>* writers);
  void WatchReplicas(TransactionNode* node, const Groups& groups);

  simulated::Universe& universe_;
  // The keys of each (group, generation).
  std::map<std::pair<storage::GroupId, uint64_t>, storage::KeySet> ranges_;
  std::map<runtime::NodeId, Here> here_;
  std::set<Replica> gone_;
  std::map<runtime::NodeId, std::vector<Sight>> sights_;
  bool overlap_ = false;  // Two writers overlap, and only an expired lease keeps them apart.
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_TRANSACTIONS_SHARD_WATCHER_H_
