// The features of this floor that wait for a level of the cluster (runtime/levels/features.h).
#ifndef SQL_ENGINE_SYSTEM_FEATURES_H_
#define SQL_ENGINE_SYSTEM_FEATURES_H_

#include "runtime/levels/features.h"
#include "runtime/levels/release.h"

namespace runtime::feature {

// Release 0.3.0.
inline constexpr Feature kJobLogins{Level::k3, "the session user of a job"};

}  // namespace runtime::feature

#endif  // SQL_ENGINE_SYSTEM_FEATURES_H_
