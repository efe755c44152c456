// The id of the subscription by which a standby cluster follows its first cluster.
#ifndef SQL_ENGINE_CATALOG_OBJECTS_STANDBY_ID_H_
#define SQL_ENGINE_CATALOG_OBJECTS_STANDBY_ID_H_

#include "sql/engine/catalog/objects/object.h"

namespace sql {

// No catalog has this object. The standby's progress is stored under it, and a transaction that
// uses it may change the standby's definitions.
inline constexpr ObjectId kStandbyId = ObjectId(1);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_OBJECTS_STANDBY_ID_H_
