// Catch-up: a lagging replica fetches chosen entries from other members. If they have truncated
// those entries, it installs a snapshot (PX-SNAPSHOT).
//
// The lagging replica pulls everything with unary calls, so other members buffer nothing for it.
#ifndef PAXOS_CATCH_UP_H_
#define PAXOS_CATCH_UP_H_

#include "absl/status/status.h"
#include "paxos/kernel/ballot.h"
#include "runtime/tasks/task.h"
#include "storage/ids.h"

namespace storage {
class LogStore;
class Store;
}  // namespace storage

namespace paxos {

class Group;

// Fetches all chosen entries that one member has, trying `first` first. If no member can supply
// any, returns after a pause. `group` must outlive the task.
runtime::Task<void> CatchUp(Group* group, ReplicaId first);

// Completes the install of a durable snapshot taken at `slot`: truncates the log through that slot
// and makes the group readable. Recovery repeats the call if a crash interrupts it.
runtime::Task<absl::Status> OpenInstalled(storage::LogStore* log, storage::Store* store,
                                          storage::GroupId group, storage::Slot slot);

}  // namespace paxos

#endif  // PAXOS_CATCH_UP_H_
