// Built-in types, functions and views that release 0.2.0 lacked yield to a user's own namesakes.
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

// `since` is the level of a built-in type, function or view.
constexpr bool IsNewerName(runtime::Level since) { return since > runtime::Level::k2; }

// Whether a user's object may hide a newer name. If the object is temporary, or the search path
// lists pg_catalog before its schema, the current user must already depend on its owner. So a
// caller cannot change what a SECURITY DEFINER routine with such a path means.
inline bool MayHideNewerName(const Catalog& catalog, const Object& own) {
  const std::vector<std::string>& path = catalog.search_path();
  if (!own.temporary() &&
      std::ranges::find(path, own.schema) <= std::ranges::find(path, "pg_catalog"))
    return true;
  catalog.objects();  // Any change of the catalog may be one of a membership or an owner.
  const Role* const user = catalog.FindRole(catalog.scope().user);
  const Rights owner(catalog, OwnerOf(catalog, own));
  if (user == nullptr) return owner.is_superuser();
  if (owner.IsMemberOf(user->id)) return true;
  // The owner of a schema can replace all that the user takes from it anyway.
  const Object* const schema = catalog.FindSchema(own.schema);
  return !own.temporary() && schema != nullptr && owner.Owns(*schema) &&
         !Rights(catalog).is_superuser();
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
