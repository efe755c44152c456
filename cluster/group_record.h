// What a replica here says of its shard.
#ifndef CLUSTER_GROUP_RECORD_H_
#define CLUSTER_GROUP_RECORD_H_

#include <optional>

#include "cluster/directory.h"

namespace paxos {
class Group;
}

namespace cluster {

// None: it does not know yet.
std::optional<ShardRecord> RecordOf(paxos::Group* group);

}  // namespace cluster

#endif  // CLUSTER_GROUP_RECORD_H_
