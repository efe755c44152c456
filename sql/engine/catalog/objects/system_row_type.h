// The row types of system views, such as pg_stat_activity. Routines and casts may name them, from
// level 3 if they are stored. No column can have one, because a release may change the view.
#ifndef SQL_ENGINE_CATALOG_OBJECTS_SYSTEM_ROW_TYPE_H_
#define SQL_ENGINE_CATALOG_OBJECTS_SYSTEM_ROW_TYPE_H_

#include "sql/engine/catalog/key_space.h"
#include "sql/engine/types/type.h"

namespace sql {

// Looks through arrays and domains.
inline bool IsSystemRowType(const Type& type) {
  return type.id == TypeId::kRecord && IdentityOf(type) != 0 && IdentityOf(type) < kFirstTableId;
}

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_OBJECTS_SYSTEM_ROW_TYPE_H_
