// Builds a shard's directory record from a local replica.
#ifndef CLUSTER_DIRECTORY_GROUP_RECORD_H_
#define CLUSTER_DIRECTORY_GROUP_RECORD_H_

#include <optional>

#include "cluster/directory/directory.h"

namespace paxos {
class Group;
}

namespace cluster {

// Returns nullopt if the replica does not know its range or members yet.
std::optional<ShardRecord> RecordOf(paxos::Group* group);

}  // namespace cluster

#endif  // CLUSTER_DIRECTORY_GROUP_RECORD_H_
