// The objects of users that have built-in names (sql/engine/catalog/builtins/newer_names.h). Only
// through them can the meaning of a text depend on its user, or on the routine that it stands in.
//
// Concurrency: the catalog's loop, because the catalog caches their list.
#ifndef SQL_ENGINE_PLAN_BIND_NAMESAKES_H_
#define SQL_ENGINE_PLAN_BIND_NAMESAKES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sql/engine/catalog/catalog.h"

namespace sql {

struct Namesake {
  ObjectId id;
  std::string name;
  uint32_t owner = 0;  // An OID.
  bool hides = false;  // The result of MayHideNewerName().

  friend bool operator==(const Namesake&, const Namesake&) = default;
};

// Lists those on the search path. NamesakesOf() in table_expression.h caches the result.
std::vector<Namesake> FindNamesakes(const Catalog& catalog);

// Whether a name means something else in the routines of this role than in the catalog's scope.
bool NamesDependOnAuthor(const Catalog& catalog, uint32_t author);
// Whether the routine's body would keep its meaning as a part of a statement in this scope.
bool BodyReadsAlikeIn(const Catalog& catalog, const Routine& routine);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_NAMESAKES_H_
