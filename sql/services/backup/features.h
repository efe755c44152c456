// The features of this floor that wait for a level of the cluster (runtime/levels/features.h).
#ifndef SQL_SERVICES_BACKUP_FEATURES_H_
#define SQL_SERVICES_BACKUP_FEATURES_H_

#include "runtime/levels/features.h"
#include "runtime/levels/release.h"

namespace runtime::feature {

// Release 0.3.0.
inline constexpr Feature kBackupScopes{Level::k3, "a backup's scope by identity"};
inline constexpr Feature kStoreAddresses{Level::k3, "a session token or a style of address"};

// Release 0.4.0.
inline constexpr Feature kOidRebuilds{Level::k4, "a rebuild for the new OIDs of a restore"};

}  // namespace runtime::feature

#endif  // SQL_SERVICES_BACKUP_FEATURES_H_
