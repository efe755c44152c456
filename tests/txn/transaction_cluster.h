// TransactionCluster: the whole transaction layer on simulated nodes: clocks, hosts, shards and
// gateways. Nodes 1 to 3 replicate three shards, split at "h" and "p". Node 4 is only a gateway.
#ifndef TESTS_TXN_TRANSACTION_CLUSTER_H_
#define TESTS_TXN_TRANSACTION_CLUSTER_H_

#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "paxos/host.h"
#include "runtime/admission/throttle.h"
#include "runtime/base/status_macros.h"
#include "runtime/simulated/universe.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/blocking.h"
#include "runtime/world/forwarding_world.h"
#include "truetime/truetime.h"
#include "txn/calls/shard_map.h"
#include "txn/gateway/gateway.h"
#include "txn/leader/shard_server.h"

namespace txn {

struct TransactionClusterOptions {
  simulated::UniverseOptions universe = {};
  runtime::Duration epsilon = std::chrono::milliseconds(1);
  // An error in node 4's clock that its interval does not cover. Setting it also disables the clock
  // checks between nodes.
  runtime::Duration gateway_ahead = {};
  paxos::HostOptions host = {};
  ShardServerOptions shards = {};
  GatewayOptions gateway = {};
  bool checks_cache = true;  // Replaces the option of `shards`.
};

inline TransactionClusterOptions WoundWait() {
  TransactionClusterOptions options;
  options.shards.participant.wound_wait = true;
  return options;
}

// A throttle for which each helper's job takes `cost`, and work of a lower class earns `rest`.
class ScriptedThrottle final : public runtime::Throttle {
 public:
  runtime::Duration Spend(runtime::Priority priority, runtime::Duration work,
                          runtime::MonotonicTime) override {
    spent[priority] += work;
    return rest;
  }
  runtime::Duration ThreadTime() override { return time_ += cost; }
  using Throttle::TakeShortWork;

  runtime::Duration cost = {};
  runtime::Duration rest = {};
  runtime::ByPriority<runtime::Duration> spent;

 private:
  runtime::Duration time_ = {};
};

// A world that counts the long work for clients, such as scans, and can slow it down.
class ClientWork final : public runtime::ForwardingWorld, public runtime::Blocking {
 public:
  using ForwardingWorld::ForwardingWorld;
  runtime::Blocking& blocking() override { return *this; }
  ScriptedThrottle& throttle() override { return throttle_; }

  runtime::Duration delay = {};
  int jobs = 0;

 private:
  runtime::Task<void> Run(absl::AnyInvocable<void()> work) override {
    return ForwardingWorld::blocking().Run(std::move(work));
  }
  runtime::Task<void> RunForClient(absl::AnyInvocable<void()> work) override;

  ScriptedThrottle throttle_;
};

class TransactionNode final : public simulated::NodeProgram {
 public:
  TransactionNode(simulated::Universe* universe, simulated::NodeWorld* world,
                  const TransactionClusterOptions* options, const StaticShardMap* map);
  ~TransactionNode() override;

  // Returns null until the host is open.
  paxos::Host* host() { return host_.get(); }
  Gateway* gateway() { return &gateway_; }
  ShardServer& shards() { return shards_; }
  truetime::TrueTime& truetime() { return truetime_; }
  ClientWork& client_work() { return client_work_; }
  runtime::TaskScope& scope() { return scope_; }

 private:
  runtime::Task<void> Main();
  ShardDescriptor Founding(storage::GroupId group) const;

  simulated::NodeWorld& world_;
  const TransactionClusterOptions& options_;
  StaticShardMap map_;
  truetime::TrueTime truetime_;
  ClientWork client_work_;
  ShardServer shards_;
  std::unique_ptr<paxos::Host> host_;
  Gateway gateway_;
  runtime::TaskScope scope_;
};

class TransactionCluster {
 public:
  static constexpr int kNodes = 4;
  static constexpr int kGroups = 3;

  // Starts the cluster and runs until every group has a leader.
  explicit TransactionCluster(uint64_t seed, TransactionClusterOptions options = {});

  simulated::Universe& universe() { return universe_; }
  simulated::NodeWorld& world(int node) {
    return universe_.node(runtime::NodeId(static_cast<uint32_t>(node)));
  }
  // Returns null if the node is down.
  TransactionNode* program(int node) {
    return static_cast<TransactionNode*>(world(node).program());
  }
  bool IsOpen(int node) { return program(node) != nullptr && program(node)->host() != nullptr; }
  Gateway* gateway(int node) { return program(node)->gateway(); }
  bool RunUntil(const std::function<bool()>& condition) {
    return universe_.RunUntil(condition, std::chrono::seconds(120));
  }
  void RunFor(runtime::Duration length) { universe_.RunFor(length); }

  // Runs until the group has a leader, and returns its node.
  int AwaitLeader(int group);
  // Returns a node, other than `other`, with a follower of the group.
  int FollowerOf(int group, int other = 0);
  // Runs a task on a node and returns its result, or nullopt if the node went down.
  template <typename T>
  std::optional<T> Await(int node, runtime::Task<T> task);
  // Starts a task on a node without waiting for it.
  void Begin(int node, runtime::Task<void> task) { program(node)->scope().Spawn(std::move(task)); }

 private:
  bool Leads(int node, int group);

  const TransactionClusterOptions options_;
  const StaticShardMap map_;
  simulated::Universe universe_;
};

// A task that ties an object's lifetime to a node: a crash destroys both the task and the object.
template <typename T>
runtime::Task<void> BeOwner([[maybe_unused]] std::unique_ptr<T> object) {
  runtime::Event never;
  (co_await never.Wait()).IgnoreError();
}

// Locks those keys that are free, and returns which they were.
inline runtime::Task<absl::StatusOr<std::vector<bool>>> TryLock(Transaction* transaction,
                                                                std::vector<Key> keys,
                                                                LockMode mode) {
  ReadQuery query{.keys = std::move(keys), .lock = mode, .at_conflict = AtConflict::kSkip};
  CO_ASSIGN_OR_RETURN(ReadResult result, co_await transaction->Read(std::move(query)));
  co_return std::move(result.locked);
}

template <typename T>
runtime::Task<void> KeepResult(runtime::Task<T> task, std::shared_ptr<std::optional<T>> result) {
  result->emplace(co_await std::move(task));
}

template <typename T>
std::optional<T> TransactionCluster::Await(int node, runtime::Task<T> task) {
  auto result = std::make_shared<std::optional<T>>();
  Begin(node, KeepResult(std::move(task), result));
  const uint64_t incarnation = world(node).incarnation();
  RunUntil([&] {
    return result->has_value() || !world(node).running() ||
           world(node).incarnation() != incarnation;
  });
  return *result;
}

}  // namespace txn

#endif  // TESTS_TXN_TRANSACTION_CLUSTER_H_
