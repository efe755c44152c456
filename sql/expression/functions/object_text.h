// The SQL text of names and definitions, as the catalog functions and system views show it. As in
// PostgreSQL, a name has its schema only if the catalog's search path does not find it.
#ifndef SQL_EXPRESSION_FUNCTIONS_OBJECT_TEXT_H_
#define SQL_EXPRESSION_FUNCTIONS_OBJECT_TEXT_H_

#include <cstddef>
#include <string>

#include "sql/catalog/catalog.h"
#include "sql/catalog/oids.h"
#include "sql/print/names.h"

namespace sql {

namespace syntax {
struct Tree;
}  // namespace syntax

// Whether pg_class has a row for the object.
bool IsInPgClass(const CatalogObject& object);
// These require IsInPgClass(relation).
bool IsOnSearchPath(const Catalog& catalog, const CatalogObject& relation);
std::string ShownName(const Catalog& catalog, const CatalogObject& relation);

std::string NameWithSchema(const Table& object);

// Prints a resolved tree as text that every release binds with the same meaning, in any session.
// `owner` is as in PrintOptions.
std::string PortableText(const Catalog& catalog, const Table* owner, const syntax::Tree& tree);

// Prints a definition. `owner` is as in PrintOptions.
std::string ShownText(const Catalog& catalog, const Table* owner, const Definition& definition,
                      bool pretty = false, const Type* assigned_to = nullptr);
// Returns the name or the expression of an index's column, for an error message or a plan.
std::string IndexColumnLabel(const Catalog& catalog, const Table& table, size_t column);
// Returns a column's default or generation expression, or an empty string if clients see neither.
std::string ShownDefault(const Catalog& catalog, const Table& table, const Column& column);

// Returns the name or the expression of an index's column, by its position in Table::columns.
std::string ShownIndexColumn(const Catalog& catalog, const Table& table, size_t column);
// `pretty` omits what is redundant: the schema of a visible table, and parentheses.
std::string ShownIndex(const Catalog& catalog, const Table& table, const Index& index, bool pretty);
// Requires that `constraint` has an index, a check or a foreign key.
std::string ShownConstraint(const Catalog& catalog, const CatalogObject& constraint, bool pretty);
std::string ShownViewQuery(const Catalog& catalog, const Table& view);
const char* ShownAction(ForeignKey::Action action);

}  // namespace sql

#endif  // SQL_EXPRESSION_FUNCTIONS_OBJECT_TEXT_H_
