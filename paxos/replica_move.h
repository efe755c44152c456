// Moves a replica from one host of a node to another (PX-ONE-HOST).
//
// The rows are copied from a snapshot while the replica runs. Then it stops, its log and its
// promises are copied, the old log forgets it, and it starts on the new host. It keeps its id, so
// its group sees only a short restart. A leader hands over first.
//
// Crash:       safe at any point, and so is closing both hosts. The replica does not run while two
//              logs have it, so Host::Recover() may keep either copy.
// Concurrency: any loop. Each step runs on the loop of its host.
#ifndef PAXOS_REPLICA_MOVE_H_
#define PAXOS_REPLICA_MOVE_H_

#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "paxos/group_home.h"
#include "paxos/kernel/hard_state.h"
#include "paxos/permits.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/task.h"
#include "storage/log/log_store.h"

namespace paxos {

class SnapshotShelf;

// What a move needs of the two hosts.
class MoveSite : public GroupHome {
 public:
  runtime::Executor* loop() const { return loop_; }

  virtual std::shared_ptr<Group> FindGroup(storage::GroupId id) const = 0;
  virtual SnapshotShelf& shelf() = 0;
  // While this permit is held, no merge is applied and no snapshot begins to install.
  virtual Permits& claims() = 0;
  // Counts the merges that have begun to apply.
  virtual uint64_t takeovers() const = 0;
  // Whether a group that was split off `parent` has yet to start.
  virtual bool AwaitsChildOf(storage::GroupId parent) const = 0;

  // Keeps the host from creating or erasing a replica of the group, until Vacate() or Resume().
  // Returns false if it is doing so already.
  virtual bool Reserve(storage::GroupId id) = 0;
  // Removes the rows of a reserved group, in the background.
  virtual void Vacate(storage::GroupId id) = 0;
  // Stops a reserved replica, and returns its promises. Fails only if it is cancelled.
  virtual runtime::Task<absl::StatusOr<HardState>> Suspend(std::shared_ptr<Group> group) = 0;
  // Starts a reserved replica from the log and the store.
  virtual runtime::Task<absl::Status> Resume(storage::RecoveredGroup log) = 0;

 protected:
  ~MoveSite() = default;

 private:
  runtime::Executor* const loop_ = &runtime::Executor::Current();
};

// Returns the slot that the replica had applied, and now applies again. After an error the replica
// runs where it was. Cancel this only to close the hosts.
runtime::Task<absl::StatusOr<Slot>> MoveReplica(storage::GroupId group, MoveSite* from,
                                                MoveSite* to);

}  // namespace paxos

#endif  // PAXOS_REPLICA_MOVE_H_
