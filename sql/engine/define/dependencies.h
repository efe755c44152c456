// The dependencies between objects. They are derived from the definitions.
#ifndef SQL_ENGINE_DEFINE_DEPENDENCIES_H_
#define SQL_ENGINE_DEFINE_DEPENDENCIES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sql/engine/define/editor.h"

namespace sql {

// Returns the objects that must exist for `object` to exist. `catalog` may have any scope.
std::vector<TableId> DependenciesOf(const Catalog& catalog, const Object& object);

namespace define {

// An object, or a part of one that can be dropped on its own.
struct Part {
  // In the order of removal: an index goes before its columns.
  enum class Kind : uint8_t {
    kPolicy,
    kListing,
    kForeignKey,
    kTrigger,
    kCheck,
    kDefault,
    kIndex,
    kColumn,
    kObject
  };

  Kind kind;
  TableId object;
  std::string name = {};  // A default has the name of its column.

  friend auto operator<=>(const Part&, const Part&) = default;
};
// Returns the part that goes with a definition. The arguments are those of ForEachDefinition().
Part PartOf(const Table& table, DefinitionKind kind, const std::string& name);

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

#endif  // SQL_ENGINE_DEFINE_DEPENDENCIES_H_
