// Built-in types and functions that release 0.2.0 lacked yield to a user's own of the same name.
//
// PostgreSQL looks in pg_catalog first. But a program for that release may have its own `point` or
// `area()`, and must still find it. So a name without a schema keeps the meaning that it had there.
// What uses a newer type cannot come from such a program, and follows PostgreSQL's rules.
#ifndef SQL_CATALOG_NEWER_NAMES_H_
#define SQL_CATALOG_NEWER_NAMES_H_

#include <algorithm>
#include <string>
#include <vector>

#include "runtime/release.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/privileges.h"
#include "sql/catalog/rights.h"
#include "sql/types/type.h"

namespace sql {

// `since` is the level of a built-in type or function.
constexpr bool IsNewerName(runtime::Level since) { return since > runtime::Level::k2; }

// Whether a user's object may hide a newer name. If the search path lists pg_catalog, the object's
// schema must come before it. A temporary object's owner must be able to act as the current user,
// so that a caller cannot change what a SECURITY DEFINER routine means.
inline bool MayHideNewerName(const Catalog& catalog, const Object& own) {
  const std::vector<std::string>& path = catalog.search_path();
  if (std::ranges::find(path, "pg_catalog") < std::ranges::find(path, own.schema)) return false;
  if (!own.temporary()) return true;
  const Role* const user = catalog.FindRole(catalog.scope().user);
  return user == nullptr || Rights(catalog, OwnerOf(catalog, own)).IsMemberOf(user->id);
}

// Whether a user's type or table on the search path takes the name of this type of pg_catalog.
inline bool IsHiddenType(const Catalog& catalog, TypeId id) {
  if (!IsNewerName(SinceOf(id))) return false;
  const Table* const own = catalog.FindType("", std::string(ShortTypeName(id)));
  if (own == nullptr || !MayHideNewerName(catalog, *own)) return false;
  return std::ranges::none_of(own->columns,
                              [id](const Column& column) { return column.type.id == id; });
}

}  // namespace sql

#endif  // SQL_CATALOG_NEWER_NAMES_H_
