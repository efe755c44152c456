// The features of this floor that wait for a level of the cluster (runtime/features.h).
#ifndef SQL_MIGRATION_FEATURES_H_
#define SQL_MIGRATION_FEATURES_H_

#include "runtime/features.h"
#include "runtime/release.h"

namespace runtime::feature {

// Release 0.3.0.
inline constexpr Feature kColumnScans{Level::k3, "a scan that joins, or answers by column"};

}  // namespace runtime::feature

#endif  // SQL_MIGRATION_FEATURES_H_
