// The features of this floor that wait for a level of the cluster (runtime/levels/features.h).
#ifndef SQL_ENGINE_MIGRATION_FEATURES_H_
#define SQL_ENGINE_MIGRATION_FEATURES_H_

#include "runtime/levels/features.h"
#include "runtime/levels/release.h"

namespace runtime::feature {

// Release 0.3.0.
inline constexpr Feature kColumnScans{Level::k3, "a scan that joins, or answers by column"};

}  // namespace runtime::feature

#endif  // SQL_ENGINE_MIGRATION_FEATURES_H_
