// The features of this floor that wait for a level of the cluster (runtime/levels/features.h).
#ifndef SQL_SERVICES_AUDIT_FEATURES_H_
#define SQL_SERVICES_AUDIT_FEATURES_H_

#include "runtime/levels/features.h"
#include "runtime/levels/release.h"

namespace runtime::feature {

// Release 0.4.0.
inline constexpr Feature kSpreadAuditRows{Level::k4, "audit records in several shards"};

}  // namespace runtime::feature

#endif  // SQL_SERVICES_AUDIT_FEATURES_H_
