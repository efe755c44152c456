// Host: all groups of one event loop of a node, and what they share: the log, the store, the
// network, the clock.
//
//   CO_ASSIGN_OR_RETURN(std::unique_ptr<Host> host,
//                       co_await Host::Open(&world, &truetime, MakeMachine, {}));
//   CO_ASSIGN_OR_RETURN(std::shared_ptr<Group> group,
//                       co_await host->CreateGroup(GroupId(1), Configuration::Initial(nodes)));
//   ...
//   co_await host->Close();
//
// Place:       one or more per node; made, used and closed on one loop, where all of its groups
//              live. A replica is on one host (routing.h), and can move (replica_move.h).
// Batching:    in each turn of the loop, all groups share one message per destination and one log
//              write. One timer serves all groups.
// Joining:     a replica is created by CreateGroup() or a split, once per group; by recovery from
//              the log; or as a learner. On a message for an unknown group, the node asks the
//              sender whether to join. The sender agrees only if it leads and that replica is a
//              member without a vote. A voter that lost its disk is therefore never recreated under
//              its old id (PX-DURABLE).
// Removal:     a replica that learns of its removal is ended and erased.
// Damage:      a damaged store is set aside and replaced (store_rescue.h), while the replicas keep
//              voting (PX-CHECKSUM). A damaged log cannot be repaired, because votes are lost:
//              Open() or status() returns DATA_LOSS, and all replicas fall silent. Wipe() the node,
//              remove its replicas from their groups, and add new ones.
// Concurrency: one loop.
#ifndef PAXOS_HOST_H_
#define PAXOS_HOST_H_

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "paxos/group.h"
#include "paxos/host_options.h"
#include "paxos/state_machine.h"
#include "runtime/tasks/task.h"
#include "storage/ids.h"

namespace runtime {
class World;
}
namespace truetime {
class TrueTime;
}
namespace storage {
class LogStore;
class Store;
}  // namespace storage

namespace paxos {

class MoveSite;

class Host {
 public:
  // Opens both stores and starts all recovered groups. `world` and `truetime` must outlive it.
  // Errors: DATA_LOSS (the log is damaged: see above), FAILED_PRECONDITION (written by an unknown
  // version), UNAVAILABLE and RESOURCE_EXHAUSTED (the disk; try again later).
  static runtime::Task<absl::StatusOr<std::unique_ptr<Host>>> Open(runtime::World* world,
                                                                   truetime::TrueTime* truetime,
                                                                   StateMachineFactory factory,
                                                                   HostOptions options);
  // Open() in two steps. PX-ONE-HOST: a node recovers all its hosts before it starts any.
  static runtime::Task<absl::StatusOr<std::unique_ptr<Host>>> Recover(runtime::World* world,
                                                                      truetime::TrueTime* truetime,
                                                                      StateMachineFactory factory,
                                                                      HostOptions options);
  void Start();
  // Deletes the log and the store of a closed host. Its replicas lose their promises, so they must
  // never vote again: remove them from their groups.
  static runtime::Task<absl::Status> Wipe(runtime::World* world, HostOptions options);

  ~Host();  // Requires that Close() has finished or the node has crashed.
  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;

  // Stops all groups and background work. All acknowledged writes are durable.
  runtime::Task<void> Close();

  // Durably creates and starts this node's replica of a new group. Call it once at each member,
  // with the same `configuration`. Never call it to replace a lost replica.
  runtime::Task<absl::StatusOr<std::shared_ptr<Group>>> CreateGroup(storage::GroupId group,
                                                                    Configuration configuration);

  // Returns null if the group has no replica here. Holders must release it before the loop ends.
  std::shared_ptr<Group> FindGroup(storage::GroupId group) const;
  // Returns this node's groups, sorted by id.
  std::vector<std::shared_ptr<Group>> groups() const;
  // Whether the whole group has ended, and its replica here with it (StateMachine::IsOver()).
  bool IsOver(storage::GroupId group) const;
  // Whether some member has long been on a host with another number, so that its messages take a
  // detour. Only the leader hears from all members.
  bool IsScattered(Group* group) const;
  MoveSite& site();

  // Returns the current failure of the disk, log or store, if any. Reads may still work. DATA_LOSS
  // means that the log is permanently damaged.
  absl::Status status() const;

  storage::LogStore& log();
  // Null while the store is being replaced. The pointer is valid until the caller suspends.
  storage::Store* store();
  const HostOptions& options() const;

 private:
  class Core;
  explicit Host(std::unique_ptr<Core> core);

  const std::unique_ptr<Core> core_;
};

}  // namespace paxos

#endif  // PAXOS_HOST_H_
