// The features of this floor that wait for a level of the cluster (runtime/levels/features.h).
#ifndef SQL_ENGINE_HISTORY_FEATURES_H_
#define SQL_ENGINE_HISTORY_FEATURES_H_

#include "runtime/levels/features.h"
#include "runtime/levels/release.h"

namespace runtime::feature {

// Release 0.2.0.
inline constexpr Feature kHistoryHolds{Level::k2, "a hold on history"};

}  // namespace runtime::feature

#endif  // SQL_ENGINE_HISTORY_FEATURES_H_
