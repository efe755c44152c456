// The features of this floor that wait for a level of the cluster (runtime/features.h).
#ifndef SQL_HISTORY_FEATURES_H_
#define SQL_HISTORY_FEATURES_H_

#include "runtime/features.h"
#include "runtime/release.h"

namespace runtime::feature {

// Release 0.2.0.
inline constexpr Feature kHistoryHolds{Level::k2, "a hold on history"};

}  // namespace runtime::feature

#endif  // SQL_HISTORY_FEATURES_H_
