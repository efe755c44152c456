// The features of this floor that wait for a level of the cluster (runtime/levels/features.h).
#ifndef STORAGE_FEATURES_H_
#define STORAGE_FEATURES_H_

#include "runtime/levels/features.h"
#include "runtime/levels/release.h"

namespace runtime::feature {

// Release 0.3.0.
inline constexpr Feature kRowFiles{Level::k3, "a row file"};

// Release 0.4.0.
inline constexpr Feature kMending{Level::k4, "mending damaged rows from another replica"};
inline constexpr Feature kPagedFiles{Level::k4, "a row file with pages"};

}  // namespace runtime::feature

#endif  // STORAGE_FEATURES_H_
