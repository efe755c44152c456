// The features of this floor that wait for a level of the cluster (runtime/levels/features.h).
#ifndef CLUSTER_FEATURES_H_
#define CLUSTER_FEATURES_H_

#include "runtime/levels/features.h"
#include "runtime/levels/release.h"

namespace runtime::feature {

// Release 0.2.0.
inline constexpr Feature kShardLoops{Level::k2, "a further shard loop"};

// Release 0.4.0.
inline constexpr Feature kShardOrigins{Level::k4, "the stored cause of a split"};

}  // namespace runtime::feature

#endif  // CLUSTER_FEATURES_H_
