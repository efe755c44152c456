// The features of this floor that wait for a level of the cluster (runtime/levels/features.h).
#ifndef PAXOS_FEATURES_H_
#define PAXOS_FEATURES_H_

#include "runtime/levels/features.h"
#include "runtime/levels/release.h"

namespace runtime::feature {

// Release 0.2.0.
inline constexpr Feature kMemberRoles{Level::k2, "a witness or a read-only replica"};
inline constexpr Feature kJointConfigurations{Level::k2, "a joint configuration"};

// Release 0.3.0.
inline constexpr Feature kNodeLiveness{Level::k3, "the liveness record of a node"};
inline constexpr Feature kLaggingFollowers{Level::k3, "a follower that gets its entries late"};

// Release 0.4.0.
inline constexpr Feature kWholeFiles{Level::k4, "a snapshot that keeps its files whole"};
inline constexpr Feature kStoreState{Level::k4, "a request to make a replica's state durable"};

}  // namespace runtime::feature

#endif  // PAXOS_FEATURES_H_
