// Converts between the definitions of the catalog and resolved syntax trees.
#ifndef SQL_ENGINE_EXPRESSION_FUNCTIONS_OBJECTS_STORED_TREE_H_
#define SQL_ENGINE_EXPRESSION_FUNCTIONS_OBJECTS_STORED_TREE_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/definition.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/syntax/trees/resolved.h"

namespace sql {

// Encodes a resolved tree, which stays unchanged, and lists what it uses. `table` is the table or
// domain whose columns an expression reads, or null. `known` adds other uses.
Definition StoreTree(const Catalog& catalog, syntax::Tree* tree, const Table* table,
                     const std::vector<Dependency>& known = {});

// Decodes a resolved definition. Its types and enum labels are as in `catalog`.
absl::StatusOr<syntax::Tree> OpenTree(const Catalog& catalog, const Definition& definition);
// The same, but these parse the text of a definition that is not resolved.
absl::StatusOr<syntax::Tree> OpenExpression(const Catalog& catalog, const Definition& definition);
absl::StatusOr<syntax::Tree> OpenQuery(const Catalog& catalog, const Definition& definition);
// `finder` is null outside a routine.
absl::StatusOr<syntax::Tree> ParseQuery(const std::string& text,
                                        const syntax::VariableFinder& finder);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_FUNCTIONS_OBJECTS_STORED_TREE_H_
