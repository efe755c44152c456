// ShardCluster: one shard on simulated nodes, each with a Paxos host and a clock of given epsilon.
// Every node checks that no commit is visible before its timestamp (TX-COMMIT-WAIT).
#ifndef TESTS_TXN_SHARD_CLUSTER_H_
#define TESTS_TXN_SHARD_CLUSTER_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "paxos/host.h"
#include "runtime/simulated/universe.h"
#include "runtime/tasks/task_scope.h"
#include "truetime/truetime.h"
#include "txn/shard/shard_machine.h"

namespace txn {

inline constexpr storage::GroupId kShardGroup{1};

// Records the events of one node's shard.
class ShardWitness final : public ShardListener {
 public:
  explicit ShardWitness(simulated::Universe* universe) : universe_(*universe) {}

  void Prepared(const PreparedTransaction& one) override { prepared.push_back(one.id); }
  void HasEnded(const Ended& one) override;
  void LeadershipGained(paxos::Ballot) override { leads = true; }
  void LeadershipLost(paxos::Ballot) override { leads = false; }
  void RangeChanged(const ShardDescriptor& changed) override { descriptor = changed; }

  std::vector<TransactionId> prepared;
  // The true time at which each outcome became visible.
  std::map<TransactionId, Timestamp> ended;
  bool leads = false;
  ShardDescriptor descriptor;

 private:
  simulated::Universe& universe_;
};

struct ShardClusterOptions {
  simulated::UniverseOptions universe = {};
  runtime::Duration epsilon = std::chrono::milliseconds(1);
  paxos::HostOptions host = {};
  ShardOptions shard = {};
  ShardDescriptor founding = {.keys = {"a", "z"}, .generation = 1};
};

// Versions are kept for a second.
inline ShardClusterOptions ShortRetention() {
  ShardClusterOptions options;
  options.host.collect_period = std::chrono::milliseconds(100);
  options.shard.version_retention = std::chrono::seconds(1);
  return options;
}

class ShardNode final : public simulated::NodeProgram {
 public:
  ShardNode(simulated::Universe* universe, simulated::NodeWorld* world,
            const ShardClusterOptions* options, bool founder);
  ~ShardNode() override;

  // Returns null until the host is open.
  paxos::Host* host() { return host_.get(); }
  std::shared_ptr<paxos::Group> group(storage::GroupId id);
  truetime::TrueTime& truetime() { return truetime_; }
  ShardWitness& witness() { return witness_; }
  runtime::TaskScope& scope() { return scope_; }

 private:
  runtime::Task<void> Main();

  simulated::NodeWorld& world_;
  const ShardClusterOptions& options_;
  const bool founder_;
  truetime::TrueTime truetime_;
  ShardWitness witness_;
  std::unique_ptr<paxos::Host> host_;
  runtime::TaskScope scope_;
};

class ShardCluster {
 public:
  // Starts nodes 1 to 4. The first three have replicas of the shard.
  explicit ShardCluster(uint64_t seed, ShardClusterOptions options = {});

  simulated::Universe& universe() { return universe_; }
  simulated::NodeWorld& world(int node) {
    return universe_.node(runtime::NodeId(static_cast<uint32_t>(node)));
  }
  ShardNode* program(int node) { return static_cast<ShardNode*>(world(node).program()); }
  // Returns null if the node has no such replica.
  std::shared_ptr<paxos::Group> group(int node, storage::GroupId id = kShardGroup);
  ShardMachine& machine(int node, storage::GroupId id = kShardGroup);
  bool RunUntil(const std::function<bool()>& condition);
  void RunFor(runtime::Duration length) { universe_.RunFor(length); }

  int AwaitLeader(storage::GroupId id = kShardGroup);
  // Proposes a command at the leader, and retries until its result is known.
  CommandResult Do(const ShardCommand& command, Timestamp at_least = Timestamp::Min(),
                   storage::GroupId id = kShardGroup);
  // Proposes at a node, and does not wait.
  void Begin(int node, const ShardCommand& command) { BeginRaw(node, EncodeCommand(command)); }
  void BeginRaw(int node, std::string command, storage::GroupId id = kShardGroup);
  // Reads a row at `node`, after waiting for `at` to become safe.
  absl::StatusOr<std::string> Read(int node, const Key& key, Timestamp at,
                                   storage::GroupId id = kShardGroup);
  // Returns a dump of the replica's rows and group state.
  std::string Contents(int node, storage::GroupId id = kShardGroup);
  // Runs until these nodes have applied all chosen entries to their stores.
  bool AwaitApplied(const std::vector<int>& nodes, storage::GroupId id = kShardGroup);
  // Runs a task on a node and returns its result, or nullopt if the node went down.
  template <typename T>
  std::optional<T> Await(int node, runtime::Task<T> task);

 private:
  const ShardClusterOptions options_;
  simulated::Universe universe_;
};

template <typename T>
runtime::Task<void> StoreInto(runtime::Task<T> task, std::shared_ptr<std::optional<T>> result) {
  result->emplace(co_await std::move(task));
}

template <typename T>
std::optional<T> ShardCluster::Await(int node, runtime::Task<T> task) {
  auto result = std::make_shared<std::optional<T>>();
  program(node)->scope().Spawn(StoreInto(std::move(task), result));
  const uint64_t incarnation = world(node).incarnation();
  RunUntil([&] {
    return result->has_value() || !world(node).running() ||
           world(node).incarnation() != incarnation;
  });
  return *result;
}

}  // namespace txn

#endif  // TESTS_TXN_SHARD_CLUSTER_H_
