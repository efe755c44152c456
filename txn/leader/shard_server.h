// ShardServer: owns a host's shards, creates their state machines, and serves requests from
// gateways and other shards.
//
//   ShardServer shards(&world, &truetime, &map, {});
//   CO_ASSIGN_OR_RETURN(auto host, co_await paxos::Host::Open(..., shards.Factory(Founding), {}));
//   shards.SetHost(host.get());
//   ...
//   shards.SetHost(nullptr);
//   co_await host->Close();
//   co_await shards.Close();
//
// Place:       one per Paxos host, on its loop. The host closes first. The world, the
//              clock and the map must outlive the server.
// Concurrency: one loop, except for ServerOf(), loop() and the methods for gateways.
#ifndef TXN_LEADER_SHARD_SERVER_H_
#define TXN_LEADER_SHARD_SERVER_H_

#include <array>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "paxos/state_machine.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "runtime/world/host_table.h"
#include "storage/ids.h"
#include "txn/leader/reshaping.h"
#include "txn/leader/shard_options.h"
#include "txn/shard/commands.h"

namespace isochron::txn {
class CommitReply;
class PrepareReply;
}  // namespace isochron::txn
namespace paxos {
class Host;
}
namespace runtime {
class Network;
class World;
}  // namespace runtime
namespace truetime {
class TrueTime;
}

namespace txn {

struct CommitCall;
struct LockedRead;
struct LockedRows;
struct PrepareCall;
struct ReplicaRead;
class ReplicaReads;
struct ReplicaRows;
class Shard;
class ShardMap;

class ShardServer {
 public:
  ShardServer(runtime::World* world, truetime::TrueTime* truetime, ShardMap* map,
              ShardServerOptions options, int host = 0);
  // Requires that Close() has finished, or that the node has crashed.
  ~ShardServer();
  ShardServer(const ShardServer&) = delete;
  ShardServer& operator=(const ShardServer&) = delete;

  // Returns the host's state machine factory. `founding` gives a group's initial descriptor, which
  // must be the same at all founding members, or {} if it is unknown.
  paxos::StateMachineFactory Factory(std::function<ShardDescriptor(storage::GroupId)> founding);
  // Sets the open host. Pass null before closing the host.
  void SetHost(paxos::Host* host);
  // Sets the keys for which leaders promise safe time ahead (local_reads.h).
  void SetLocalReads(std::vector<KeyRange> ranges);
  // Waits until no shard has a running task. After a hand-over, this means that the commits that it
  // interrupted have been answered.
  runtime::Task<void> AwaitIdle();
  // Stops all tasks. The host must already be closed.
  runtime::Task<void> Close();

  // Execute an order at the leader of `group`, and return when it is done. For errors, see
  // reshaping.h and paxos/errors.h.
  runtime::Task<absl::Status> Split(storage::GroupId group, SplitOrder order);
  runtime::Task<absl::Status> Merge(storage::GroupId group, MergeOrder order);
  runtime::Task<absl::Status> Divide(storage::GroupId group, txn::Divide order);

  // The server of host 0 knows the node's others, which must live as long as its gateways. All get
  // equal shares of the node's row cache.
  void AddSibling(int host, ShardServer* sibling);
  // Returns the server that has the group's replica, or this one if none has.
  ShardServer& ServerOf(storage::GroupId group);
  runtime::Executor* loop() const;

  // These methods of txn/service.proto serve this node's gateways. They need no message, and any
  // loop may call them. Errors are refusals.
  runtime::Task<absl::StatusOr<isochron::txn::CommitReply>> Commit(CommitCall call);
  runtime::Task<absl::StatusOr<isochron::txn::PrepareReply>> Prepare(PrepareCall call);
  runtime::Task<absl::StatusOr<LockedRows>> Access(LockedRead read);
  runtime::Task<absl::Status> Release(storage::GroupId group, TransactionId id,
                                      runtime::Timestamp committed);
  // Like Access() and ReplicaReads::Read(), as plain calls. They fail without an error if the
  // shard's loop is busy, or the request would wait or be refused (TX-AT-ONCE).
  bool TryAccess(const LockedRead& read, LockedRows* rows);
  std::optional<ReplicaRows> TryRead(const ReplicaRead& read);

  ReplicaReads& reads();
  // Returns the local shard for system views, or null. Valid until the caller suspends.
  Shard* FindShard(storage::GroupId group);
  // For the simulator's invariants.
  const std::map<storage::GroupId, std::shared_ptr<Shard>>& all() const;

 private:
  class Core;
  const std::unique_ptr<Core> core_;
  runtime::Network& network_;
  std::array<std::atomic<ShardServer*>, runtime::kHostsMax> siblings_ = {};
};

}  // namespace txn

#endif  // TXN_LEADER_SHARD_SERVER_H_
