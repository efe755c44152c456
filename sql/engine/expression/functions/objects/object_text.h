// The SQL text of names and definitions, as the catalog functions and system views show it. As in
// PostgreSQL, a name has its schema only if the catalog's search path does not find it.
#ifndef SQL_ENGINE_EXPRESSION_FUNCTIONS_OBJECTS_OBJECT_TEXT_H_
#define SQL_ENGINE_EXPRESSION_FUNCTIONS_OBJECTS_OBJECT_TEXT_H_

#include <cstddef>
#include <string>

#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/print/names.h"
#include "sql/engine/types/format.h"

namespace sql {

class SessionFacts;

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

// Returns the name or the expression of an index's column, for an error message or a plan.
std::string IndexColumnLabel(const Catalog& catalog, const Table& table, size_t column);

// For whom a definition is printed, and how. The members are as in PrintOptions.
struct Display {
  const Catalog* catalog = nullptr;
  FormatOptions format = {};
  bool pretty = false;  // Also omits the schema of an index's table if it is visible.
  int wrap_column = 0;
  bool old_and_new = false;
  bool quotes_all = false;  // The session has quote_all_identifiers.
};
Display DisplayFor(const SessionFacts& session, bool pretty = false);

// `owner` and `assigned_to` are as in PrintOptions.
std::string ShownText(const Display& display, const Table* owner, const Definition& definition,
                      const Type* assigned_to = nullptr);
// Returns a column's default or generation expression, or an empty string if clients see neither.
std::string ShownDefault(const Display& display, const Table& table, const Column& column);
// Returns the name or the expression of an index's column, by its position in Table::columns.
std::string ShownIndexColumn(const Display& display, const Table& table, size_t column);
// Lists the expressions among the columns of an index.
std::string ShownIndexExpressions(const Display& display, const Table& table, const Index& index);
std::string ShownIndex(const Display& display, const Table& table, const Index& index);
// Requires that `constraint` has an index, a check, a foreign key or a trigger.
std::string ShownConstraint(const Display& display, const CatalogObject& constraint);
std::string ShownViewQuery(const Display& display, const Table& view);
// The system views hold expressions as plain text. This finds the expression of `table` that has
// this text, and prints it in the pretty form. Any other text is returned as it is.
std::string PrettyExpression(Display display, const Table& table, const std::string& plain);
const char* ShownAction(ForeignKey::Action action);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_FUNCTIONS_OBJECTS_OBJECT_TEXT_H_
