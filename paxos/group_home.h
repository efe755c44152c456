// GroupHome: what a group has from its host: the node's clock, log and store, and a place in what
// is done for all groups together. One loop.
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
#include "runtime/strong_id.h"
#include "runtime/task.h"
#include "storage/ids.h"
#include "storage/key_range.h"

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

// The host's notes about a group.
struct GroupPlace {
  bool due = false;                             // Drive() will be called.
  std::optional<runtime::MonotonicTime> alarm;  // When Drive() is due for the time's sake.
  bool asked_to_stand = false;  // It is in the line of those who want to stand for election.
  bool standing = false;        // It is one of those who do.
};

// What a group wants on the disk.
struct GroupSave {
  storage::GroupId group;
  std::shared_ptr<const Founding> founding;  // See GroupMeta.
  paxos::Save save;
};

// See GroupHome::Hold().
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

  virtual storage::LogStore& log() = 0;
  // Null while it is being replaced. Good until the next wait.
  virtual storage::Store* store() = 0;

  // Group::Drive() is called later in this turn of the loop.
  virtual void WorkFor(Group* group) = 0;
  // Goes with all else for `node` at the end of the turn. It may be lost.
  virtual void Send(runtime::NodeId node, storage::GroupId group, const Message& message) = 0;
  // Group::Saved() is called when it is durable. Saves of a group become so in their order.
  virtual void Save(GroupSave save) = 0;

  // Held by who installs a snapshot.
  virtual Permits& installs() = 0;
  virtual CopyPace& copy_pace() = 0;
  // Nobody else begins to install anything while the permit is held. UNAVAILABLE: some of these keys are still
  // another group's here, which gives them up when it has caught up.
  virtual runtime::Task<absl::StatusOr<Permits::Permit>> Claim(storage::GroupId group,
                                                               storage::KeyRange range) = 0;

  // --- Groups that begin with a part of another one's keys (SH-SPLIT); see host_births.cc ---

  // Makes this node's replica of `child`, if it is to have one and never had: durable in the end. It takes no
  // part before its parent has applied the slot at which it begins. `self`: the parent's replica here.
  virtual runtime::Task<absl::Status> Expect(storage::GroupId parent, ReplicaId self,
                                             Child child) = 0;
  // `group` has applied all up to `slot`, and that is in the store.
  virtual void HasApplied(storage::GroupId group, Slot slot) = 0;
  // The store has the state of a group that begins, of which no replica is here: it is to go.
  virtual void Discard(storage::GroupId child) = 0;
  // Whether the state at slot 0 may still come from the parent.
  virtual bool StateMayCome(const Founding& founding) const = 0;
  // Whether a majority has its replica of each of them, as far as is known here.
  virtual bool HaveBegun(const std::vector<Child>& children) const = 0;

  // --- Groups that take over another one's keys (SH-MERGE); see host_merges.cc ---

  // The replica here of a group whose rows another one takes: it applies nothing until Release(), and nobody installs
  // anything. UNAVAILABLE: it has not come to `slot` yet; NOT_FOUND: its rows are not here.
  virtual absl::StatusOr<Held> Hold(const Takeover& takeover) = 0;

  // The replica is no member any more: the host ends the group and erases it, soon.
  virtual void Erase(storage::GroupId group) = 0;

  // Whether that node, which may be this one, is known to have a full disk.
  virtual bool HasFullDisk(runtime::NodeId node) const = 0;

 protected:
  ~GroupHome() = default;
};

}  // namespace paxos

#endif  // PAXOS_GROUP_HOME_H_
