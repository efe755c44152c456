// TransactionTruth: the global state of a transaction scenario, which no single node has.
#ifndef SIMULATION_PROTOCOL_TRANSACTIONS_TRANSACTION_TRUTH_H_
#define SIMULATION_PROTOCOL_TRANSACTIONS_TRANSACTION_TRUTH_H_

#include <map>
#include <memory>
#include <vector>

#include "runtime/simulated/universe.h"
#include "simulation/protocol/frame/host_node.h"
#include "storage/key_set.h"
#include "txn/calls/shard_map.h"
#include "workload/keys/transaction_journal.h"
#include "workload/keys/transaction_workload.h"

namespace simulation {

struct TransactionTruth {
  TransactionTruth(simulated::Universe* universe, bool clocks_lie)
      : journal({.true_time = [universe] { return universe->true_time(); },
                 .wrong = [universe](absl::string_view sentence) { universe->Fail(sentence); },
                 .trace =
                     [universe](absl::string_view sentence) {
                       if (universe->tracing()) universe->Trace(sentence);
                     },
                 .clocks_lie = clocks_lie}) {}
  TransactionTruth(const TransactionTruth&) = delete;
  TransactionTruth& operator=(const TransactionTruth&) = delete;

  Foundings beginning;
  std::vector<txn::ShardLocation> shards;  // The initial shards. Index i holds group i + 1.
  std::vector<storage::KeySet> keys;       // Their keys, which replace `range` if shards change.
  workload::TransactionJournal journal;
  std::unique_ptr<workload::TransactionWorkload> workload;
  // Set once the initial data is written and clients may start.
  bool open = false;
  // When set, clients start no new transactions.
  bool quiet = false;
  // While it is set, a client finishes its current step of the workload and starts no other.
  bool making_room = false;
  // `calm` stops the random shard changes. `last_group` is the highest shard number allocated.
  bool calm = false;
  storage::GroupId last_group;
  // While set, shards keep their members.
  bool members_stay = false;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_TRANSACTIONS_TRANSACTION_TRUTH_H_
