// Whether a column has the type that its parent table, or the view that it replaces, demands.
#ifndef SQL_ENGINE_DEFINE_TABLES_SAME_COLUMN_TYPE_H_
#define SQL_ENGINE_DEFINE_TABLES_SAME_COLUMN_TYPE_H_

#include "sql/engine/types/type.h"

namespace sql::define {

// The modifier of an inet does not count, because it is only a mark
// (sql/engine/types/client_address.h).
inline bool SameColumnType(Type one, const Type& other) {
  if (one.id == TypeId::kInet) one.modifier = other.modifier;
  return one == other;
}

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_TABLES_SAME_COLUMN_TYPE_H_
