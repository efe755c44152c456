// ReplicaContents: all data of one shard replica, for comparison with the other replicas.
#ifndef SIMULATION_REPLICA_CONTENTS_H_
#define SIMULATION_REPLICA_CONTENTS_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/view.h"

namespace simulation {

struct ReplicaContents {
  storage::Slot applied = {};
  runtime::Timestamp horizon = runtime::Timestamp::Min();
  // The versions of each existing row, newest first. Deleted rows are omitted.
  std::map<storage::Key, std::vector<storage::Version>> rows = {};
};

// May block on the disk. Fails with UNAVAILABLE if the replica has applied nothing.
absl::StatusOr<ReplicaContents> ReadContents(storage::View* view, const storage::KeyRange& range);

// Describes a difference between two replicas at the same applied slot, or returns "". Ignores
// versions that were overwritten at or below either horizon.
std::string Difference(const ReplicaContents& a, const ReplicaContents& b);

}  // namespace simulation

#endif  // SIMULATION_REPLICA_CONTENTS_H_
