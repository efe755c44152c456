// The features of this floor that wait for a level of the cluster (runtime/levels/features.h).
#ifndef SQL_ENGINE_DEFINE_FEATURES_H_
#define SQL_ENGINE_DEFINE_FEATURES_H_

#include "runtime/levels/features.h"
#include "runtime/levels/release.h"

namespace runtime::feature {

// Release 0.2.0.
inline constexpr Feature kDefinitionTrees{Level::k2, "a definition as a tree"};
inline constexpr Feature kRolesInRecords{Level::k2, "a role in the catalog"};
inline constexpr Feature kRights{Level::k2, "a privilege statement"};
inline constexpr Feature kLargeObjectOwners{Level::k2, "the owner of a large object"};
inline constexpr Feature kStoredSettings{Level::k2, "a stored setting"};
inline constexpr Feature kCollations{Level::k2, "a collation"};
inline constexpr Feature kNarrowForeignKeys{Level::k2, "a foreign key to a narrower type"};
inline constexpr Feature kSequenceHomes{Level::k2, "a counter that is stored with its table"};
inline constexpr Feature kChangeStreams{Level::k2, "logical replication"};

}  // namespace runtime::feature

#endif  // SQL_ENGINE_DEFINE_FEATURES_H_
