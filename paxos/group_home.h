// GroupHome: the host's interface to its groups. It provides the node's clock, log and store, and
// the batching shared by all groups. Used on one loop.
#ifndef PAXOS_GROUP_HOME_H_
#define PAXOS_GROUP_HOME_H_

#include <memory>
#include <optional>
#include <vector>

#include "paxos/copy_pace.h"
#include "paxos/host_options.h"
#include "paxos/kernel/message.h"
#include "paxos/kernel/moment.h"
#include "paxos/kernel/outbox.h"
#include "paxos/permits.h"
#include "paxos/records.h"
#include "paxos/state_machine.h"
#include "runtime/base/strong_id.h"
#include "runtime/tasks/task.h"
#include "storage/ids.h"
#include "storage/key_set.h"
#include "storage/room.h"

namespace runtime {
class World;
}
namespace storage {
class LogStore;
class Store;
}  // namespace storage

namespace paxos {

class Group;
struct Instruments;

// The host's scheduling state for a group.
struct GroupPlace {
  bool due = false;                             // A call of Drive() is scheduled.
  std::optional<runtime::MonotonicTime> alarm;  // When the group's timer next calls Drive().
  bool asked_to_stand = false;                  // The group is queued for an election.
  bool standing = false;                        // The group counts towards candidacies_max.
  uint64_t leads_lost = 0;                      // The replica's count after the last Drive().
  // The latest run of messages that another host forwarded.
  runtime::MonotonicTime forwarded_since = runtime::MonotonicTime::Min();
  runtime::MonotonicTime forwarded_at = runtime::MonotonicTime::Min();
};

// A group's request to write to the log.
struct GroupSave {
  storage::GroupId group;
  std::shared_ptr<const Founding> founding;  // Null unless this is a founding replica.
  paxos::Save save;
};

// A replica that GroupHome::Hold() paused for a merge, with a permit that blocks snapshot installs.
struct Held {
  std::shared_ptr<Group> group;
  Permits::Permit nobody_installs;
};

class GroupHome {
 public:
  virtual runtime::World& world() = 0;
  virtual const HostOptions& options() const = 0;
  virtual Instruments& instruments() = 0;
  virtual Moment Now() const = 0;
  // Moment::round_trip, without reading the clock.
  virtual Duration round_trip() const = 0;

  virtual storage::LogStore& log() = 0;
  // Null while the store is being replaced. The pointer is valid until the caller suspends.
  virtual storage::Store* store() = 0;

  // Group::Drive() is called later in this turn of the loop.
  virtual void WorkFor(Group* group) = 0;
  // Adds the message to this turn's batch for `node`. Delivery is not guaranteed.
  virtual void Send(runtime::NodeId node, storage::GroupId group, const Message& message) = 0;
  // Queues a save, and calls Group::Saved() when it is durable. A group's saves finish in order.
  virtual void Save(GroupSave save) = 0;
  // Whether the host saves so many entries that its followers gain by lagging (PX-LAG).
  virtual bool IsBusy(runtime::MonotonicTime now) const = 0;

  // Limits concurrent snapshot installs.
  virtual Permits& installs() = 0;
  virtual CopyPace& copy_pace() = 0;
  // Claims `keys` for `group`. No other install starts while the permit is held. Returns
  // UNAVAILABLE if another local group owns some of the keys; it releases them once it catches up.
  virtual runtime::Task<absl::StatusOr<Permits::Permit>> Claim(storage::GroupId group,
                                                               storage::KeySet keys) = 0;

  // --- Splits (SH-SPLIT); see host_births.cc ---

  // Durably creates this node's replica of `child`, if the node is a founder and never had one. The
  // replica starts once the parent has applied the split. `self` is the local parent replica.
  virtual runtime::Task<absl::Status> Expect(storage::GroupId parent, ReplicaId self,
                                             Child child) = 0;
  // Reports that `group` has written all slots through `slot` to the store.
  virtual void HasApplied(storage::GroupId group, Slot slot) = 0;
  // Removes the stored state of a child group that has no replica on this node.
  virtual void Discard(storage::GroupId child) = 0;
  // Whether the state at slot 0 may still come from the parent.
  virtual bool StateMayCome(const Founding& founding) const = 0;
  // Whether each child is known to have a majority of its replicas.
  virtual bool HaveBegun(const std::vector<Child>& children) const = 0;

  // --- Merges (SH-MERGE); see host_merges.cc ---

  // Pauses the local replica whose rows are being taken over, and blocks snapshot installs. Returns
  // UNAVAILABLE if it has not applied `takeover.slot`, or NOT_FOUND if its rows are not here.
  virtual absl::StatusOr<Held> Hold(const Takeover& takeover) = 0;

  // Ends and erases a removed replica, in the background.
  virtual void Erase(storage::GroupId group) = 0;

  // What is known of the disk of that node, which may be this one.
  virtual storage::Room RoomOn(runtime::NodeId node) const = 0;

  // --- Rest (PX-REST); see host_renewals.cc ---

  // Reports that a caller needs timestamps or safe times. The host then does not rest for a while.
  virtual void NoteUse(MonotonicTime now) = 0;
  // Whether the host has been idle for so long that it rests.
  virtual bool Rests() const = 0;

 protected:
  ~GroupHome() = default;
};

}  // namespace paxos

#endif  // PAXOS_GROUP_HOME_H_
