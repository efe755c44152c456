// LedgerNode: a test program that exercises the whole runtime layer. It receives entries from its
// peers by RPC, stores them in LevelDB, and acknowledges each only after a sync.
//
// Place:       runs on every node of the runtime scenario. It imitates the higher layers: calls
//              with deadlines, one-way messages, blocking work, and tasks that a crash can destroy
//              at any point.
#ifndef SIMULATION_PROTOCOL_TRANSACTIONS_LEDGER_NODE_H_
#define SIMULATION_PROTOCOL_TRANSACTIONS_LEDGER_NODE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "runtime/simulated/universe.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/network.h"

namespace leveldb {
class DB;
}

namespace simulation {

// The scenario's global record, used for checking. It outlives the nodes.
struct LedgerTruth {
  // The entries that each node has acknowledged as durable.
  std::map<runtime::NodeId, std::set<std::string>> acknowledged;
  uint64_t next_entry = 1;
  // The number of messages sent per (sender, receiver), across restarts.
  std::map<std::pair<runtime::NodeId, runtime::NodeId>, uint64_t> messages_sent;
  // The number of Idle() handlers still waiting, per (node, incarnation).
  std::map<std::pair<runtime::NodeId, uint64_t>, int> idlers;
  // When each node was last seen paused.
  std::map<runtime::NodeId, runtime::MonotonicTime> last_paused;
  // When set, nodes start no new work.
  bool quiet = false;
};

class LedgerNode final : public simulated::NodeProgram {
 public:
  LedgerNode(simulated::Universe* universe, simulated::NodeWorld* world, LedgerTruth* truth,
             std::vector<runtime::NodeId> peers);
  ~LedgerNode() override;

  // Whether the store is open and accepts entries.
  bool serving() const { return store_ != nullptr && !failed_; }
  // The number of successful outgoing calls since the last restart.
  uint64_t calls_answered() const { return calls_answered_; }
  uint64_t messages_received() const { return messages_received_; }

 private:
  runtime::Task<void> Main();
  // Opens the store and checks that it contains every acknowledged entry.
  runtime::Task<absl::Status> Open();
  runtime::Task<absl::StatusOr<std::string>> Append(runtime::NodeId caller, std::string entry);
  // Waits until its caller gives up.
  runtime::Task<absl::StatusOr<std::string>> Idle(runtime::NodeId caller, std::string request);
  void TakeMessage(runtime::NodeId sender, const std::string& payload);

  // Loops that generate traffic to the peers.
  runtime::Task<void> AppendElsewhere();
  runtime::Task<void> CallIdlers();
  runtime::Task<void> SendMessages();

  // Restarts the node after a disk error, which leaves the store's contents uncertain.
  void GiveUp(const absl::Status& why);
  // Sleeps for a random time. Returns false if the node should stop.
  runtime::Task<bool> Rest(runtime::Duration mean);
  runtime::NodeId SomePeer();

  simulated::Universe& universe_;
  simulated::NodeWorld& world_;
  LedgerTruth& truth_;
  const std::vector<runtime::NodeId> peers_;
  std::unique_ptr<leveldb::DB> store_;
  bool failed_ = false;
  uint64_t calls_answered_ = 0;
  uint64_t messages_received_ = 0;
  std::vector<runtime::Network::Registration> registrations_;
  runtime::TaskScope scope_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_TRANSACTIONS_LEDGER_NODE_H_
