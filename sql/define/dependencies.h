// The dependencies between objects. They are derived from the definitions.
#ifndef SQL_DEFINE_DEPENDENCIES_H_
#define SQL_DEFINE_DEPENDENCIES_H_

#include <string>
#include <vector>

#include "sql/define/editor.h"
#include "sql/define/texts.h"

namespace sql {

// Returns the objects that must exist for `object` to exist. `catalog` may have any scope.
std::vector<TableId> DependenciesOf(const Catalog& catalog, const Object& object);

namespace define {

struct Dependent {
  Part part;
  bool automatic = false;  // It is dropped even without CASCADE, like the index of a column.
};
// Returns the direct dependents of a part. For an object, its own parts are omitted.
std::vector<Dependent> DependentsOf(const Editor& editor, const Part& part);

// Returns a phrase for messages: constraint c on table t.
std::string Describe(const Editor& editor, const Part& part);

}  // namespace define

}  // namespace sql

#endif  // SQL_DEFINE_DEPENDENCIES_H_
