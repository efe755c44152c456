// The features of this floor that wait for a level of the cluster (runtime/levels/features.h).
#ifndef SQL_ENGINE_JOBS_FEATURES_H_
#define SQL_ENGINE_JOBS_FEATURES_H_

#include "runtime/levels/features.h"
#include "runtime/levels/release.h"

namespace runtime::feature {

// Release 0.2.0.
inline constexpr Feature kJobs{Level::k2, "a job"};

// Release 0.3.0.
inline constexpr Feature kScheduleSuccess{Level::k3, "the last success of a schedule"};

}  // namespace runtime::feature

#endif  // SQL_ENGINE_JOBS_FEATURES_H_
