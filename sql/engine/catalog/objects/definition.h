// Definition: the query of a view, or an expression of a table or a domain, as the catalog has it.
//
// It is a resolved syntax tree (sql/engine/syntax/trees/resolved.h), so it means the same after
// every rename and in every session. sql/engine/expression/functions/objects/stored_tree.h makes
// and opens it. Its record has the tree from level 2, and SQL text below that (docs/formats.md,
// "Definitions").
#ifndef SQL_ENGINE_CATALOG_OBJECTS_DEFINITION_H_
#define SQL_ENGINE_CATALOG_OBJECTS_DEFINITION_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "runtime/base/strong_id.h"
#include "sql/engine/catalog/objects/object.h"

namespace sql {

// Column ids are unique within a table, and are never reused after a DROP.
using ColumnId = runtime::StrongId<struct ColumnIdTag, uint32_t>;

// An object that a definition uses, with the columns that it reads by name.
struct Dependency {
  ObjectId object;
  std::vector<ColumnId> columns = {};  // Sorted.
  bool primary_key = false;            // A GROUP BY relies on the table's primary key.
};

struct Definition {
  // If set, the record has this text in place of the tree.
  std::string text = {};
  // The encoded tree. A text gets its tree when it is loaded, unless it no longer binds.
  std::string tree = {};
  std::vector<Dependency> uses = {};  // Sorted by object. It may include the definition's own.
  // Set in a copy that is still text. It is resolved with the operators and casts of this one.
  std::shared_ptr<const Definition> original = {};

  bool empty() const { return text.empty() && tree.empty(); }
  bool resolved() const { return !tree.empty(); }
  // Returns null if the definition does not use the object.
  const Dependency* UseOf(ObjectId object) const;
  bool Reads(ObjectId table, ColumnId column) const;
};

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_OBJECTS_DEFINITION_H_
