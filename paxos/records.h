// The disk records of Paxos: a group's metadata, its log entries and its applied state.
//
// Decoders validate their input, which comes from a disk or another node. They return DATA_LOSS
// unless the record is complete and self-consistent.
#ifndef PAXOS_RECORDS_H_
#define PAXOS_RECORDS_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "paxos/kernel/entry.h"
#include "paxos/kernel/hard_state.h"
#include "runtime/base/time.h"
#include "storage/ids.h"
#include "storage/key_set.h"

namespace storage {
struct StoredGroup;
}

namespace paxos {

// The maximum size of a command.
inline constexpr size_t kCommandBytesMax = 4 << 20;

// A group's origin, known only to its founding replicas. They start at slot 0 without a snapshot.
struct Founding {
  Configuration configuration;
  // SH-SPLIT: the group that writes the initial state when it applies `parent_slot`. 0 if the
  // initial state is empty.
  storage::GroupId parent = {};
  Slot parent_slot = {};

  friend bool operator==(const Founding&, const Founding&) = default;
};

// A group's metadata in the log.
struct GroupMeta {
  // Marks the tombstone of a removed replica. `hard_state` and `founding` are then meaningless.
  bool ended = false;
  // The whole group has ended. Nodes that still have a replica are notified.
  bool over = false;
  // With `ended`: no tombstone, but an unfinished move from another host of the node.
  bool arriving = false;
  HardState hard_state;
  std::shared_ptr<const Founding> founding;  // Null if the replica joined later.
};

// How far a group has applied its log. Written with each checkpoint, and included in snapshots.
struct AppliedState {
  Slot slot;
  Timestamp timestamp = Timestamp::Min();
  // The configuration in force after `slot`, and the slot in which it was chosen.
  Configuration configuration;
  Slot configuration_slot;
  storage::KeySet keys;
  // PX-WITNESS: this is a witness's state, so the rows of `keys` are not in the store.
  bool witness = false;

  friend bool operator==(const AppliedState&, const AppliedState&) = default;
};

// `founding` may be null.
std::string EncodeGroupMeta(const HardState& hard_state, const Founding* founding);
// Encodes the tombstone of a removed replica.
std::string EncodeEndedMeta(bool over);
std::string EncodeArrivingMeta();
absl::StatusOr<GroupMeta> DecodeGroupMeta(absl::string_view bytes);

// The latest expiry of a node's jointly renewed votes. Each group's own metadata has the vote's
// holder, and the expiry of its last individual renewal.
struct GivenVotes {
  Timestamp held_until = Timestamp::Min();
  Timestamp expiry = Timestamp::Min();
  // If not 0, the host rests: it may have renewed votes of this length after it saved the record.
  runtime::Duration unsaved_length{0};
  // No leader has promised anything under those votes. Otherwise they also raise the ceiling.
  bool only_lease = false;
};
// The reserved group id under which the log stores GivenVotes.
inline constexpr storage::GroupId kGivenVotes{0};
std::string EncodeGivenVotes(const GivenVotes& given);
absl::StatusOr<GivenVotes> DecodeGivenVotes(absl::string_view bytes);

// The slot is not encoded: the log stores it separately.
std::string EncodeLogEntry(const AcceptedEntry& accepted);
absl::StatusOr<AcceptedEntry> DecodeLogEntry(Slot slot, absl::string_view bytes);

// A parent group's record of a group that was split off it (SH-SPLIT).
struct Child {
  storage::GroupId group;
  Slot slot;  // The slot of the split in the parent's log.
  // The child assigns only timestamps above this bound.
  Timestamp floor = Timestamp::Min();
  Configuration configuration;  // The child's initial membership.

  friend bool operator==(const Child&, const Child&) = default;
};
// The state keys of Child records. They begin with 0xff, which state machines must not use.
std::string ChildKey(storage::GroupId group);
storage::KeyRange ChildKeys();
std::string EncodeChild(const Child& child);
absl::StatusOr<Child> DecodeChild(absl::string_view bytes);

// Returns `state` without keys, for a group whose rows another group has taken over.
AppliedState WithoutRows(AppliedState state);
std::string EncodeAppliedState(const AppliedState& state);
absl::StatusOr<AppliedState> DecodeAppliedState(absl::string_view bytes);

// Returns the keys that the group owns in this store; none if it has no state there.
absl::StatusOr<storage::KeySet> KeysOf(const storage::StoredGroup& stored);

}  // namespace paxos

#endif  // PAXOS_RECORDS_H_
