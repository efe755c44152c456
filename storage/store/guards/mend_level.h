// Whether the cluster's level lets a node mend damaged rows from its peers (PX-MEND).
#ifndef STORAGE_STORE_GUARDS_MEND_LEVEL_H_
#define STORAGE_STORE_GUARDS_MEND_LEVEL_H_

#include "runtime/levels/cluster_level.h"
#include "storage/features.h"

namespace storage {

// Until a node has read its level, it would claim the newest one.
inline bool AllowsMending(const runtime::ClusterLevel& level) {
  return level.is_set() && level.Allows(runtime::feature::kMending);
}

}  // namespace storage

#endif  // STORAGE_STORE_GUARDS_MEND_LEVEL_H_
