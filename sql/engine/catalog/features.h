// The features of this floor that wait for a level of the cluster (runtime/levels/features.h).
#ifndef SQL_ENGINE_CATALOG_FEATURES_H_
#define SQL_ENGINE_CATALOG_FEATURES_H_

#include "runtime/levels/features.h"
#include "runtime/levels/release.h"

namespace runtime::feature {

// Release 0.2.0.
inline constexpr Feature kSchemaLeases{Level::k2, "a schema lease"};
inline constexpr Feature kExtensions{Level::k2, "an extension with types or operator classes"};

// Release 0.3.0.
inline constexpr Feature kKeyLibraries{Level::k3, "the version of a key's library"};
inline constexpr Feature kAuditTrail{Level::k3, "the audit trail"};
inline constexpr Feature kClusterPrivileges{Level::k3, "a privilege for the past or for placing"};
inline constexpr Feature kDatabaseConnectionLimits{Level::k3, "the connection limit of a database"};
inline constexpr Feature kSubscriptions{Level::k3, "a subscription"};
inline constexpr Feature kStandby{Level::k3, "a standby cluster"};

// Release 0.4.0.
inline constexpr Feature kCorrectedResults{Level::k4, "isochron.former_results = off"};
inline constexpr Feature kTrackingPrivilege{Level::k4, "a privilege for tracking transaction ids"};
inline constexpr Feature kMeasuredRecall{Level::k4, "the measured recall of a vector index"};
inline constexpr Feature kBarredLocalReads{Level::k4, "a stored local_reads = off"};
inline constexpr Feature kEntryBounds{Level::k4, "vector distances at the shards"};

}  // namespace runtime::feature

#endif  // SQL_ENGINE_CATALOG_FEATURES_H_
