// The id by which a client's transaction declares that it writes (SB-READ-ONLY).
#ifndef SQL_ENGINE_CATALOG_OBJECTS_CLIENT_WRITE_ID_H_
#define SQL_ENGINE_CATALOG_OBJECTS_CLIENT_WRITE_ID_H_

#include <cstdint>

#include "sql/engine/catalog/objects/object.h"

namespace sql {

// No catalog has this object. A transaction that uses it cannot commit at a timestamp at which the
// cluster is a standby, whatever keys it has written.
inline constexpr ObjectId kClientWriteId = ObjectId(UINT64_MAX);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_OBJECTS_CLIENT_WRITE_ID_H_
