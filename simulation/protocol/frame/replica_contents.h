// ReplicaContents: all data of one shard replica, for comparison with the other replicas.
#ifndef SIMULATION_PROTOCOL_FRAME_REPLICA_CONTENTS_H_
#define SIMULATION_PROTOCOL_FRAME_REPLICA_CONTENTS_H_

#include <deque>
#include <string>

#include "absl/status/statusor.h"
#include "storage/key_set.h"
#include "storage/store/view.h"

namespace simulation {

struct KeyVersion {
  storage::Key key;
  storage::Version version;

  friend bool operator==(const KeyVersion&, const KeyVersion&) = default;
};

struct ReplicaContents {
  storage::Slot applied = {};
  runtime::Timestamp horizon = runtime::Timestamp::Min();
  bool witness = false;
  // All versions, deletions included: by key, and then newest first.
  std::deque<KeyVersion> versions = {};
};

// May block on the disk. Fails with UNAVAILABLE if the replica has applied nothing.
absl::StatusOr<ReplicaContents> ReadContents(storage::View* view, const storage::KeySet& keys);

// Describes a difference between two replicas at the same applied slot, or returns "". Ignores
// the versions that garbage collection may have removed from either replica.
std::string Difference(const ReplicaContents& a, const ReplicaContents& b);

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_FRAME_REPLICA_CONTENTS_H_
