// The features of this floor that wait for a level of the cluster (runtime/features.h).
#ifndef SQL_FLASHBACK_FEATURES_H_
#define SQL_FLASHBACK_FEATURES_H_

#include "runtime/features.h"
#include "runtime/release.h"

namespace runtime::feature {

// Release 0.2.0.
inline constexpr Feature kFlashback{Level::k2, "recover_table()"};

}  // namespace runtime::feature

#endif  // SQL_FLASHBACK_FEATURES_H_
