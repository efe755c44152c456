// Prints a resolved tree (sql/engine/syntax/trees/resolved.h) as PostgreSQL does. Any thread.
#ifndef SQL_ENGINE_PRINT_PRINT_H_
#define SQL_ENGINE_PRINT_PRINT_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/syntax/trees/resolved.h"
#include "sql/engine/types/format.h"

namespace sql {

struct PrintOptions {
  // Has every object that the tree names. Its search path decides which names need a schema.
  const Catalog* catalog = nullptr;
  // The table or domain whose columns an expression reads, or the view that names a query's
  // outputs. May be null.
  const Table* owner = nullptr;
  bool old_and_new = false;  // The expression is the WHEN clause of one of the owner's triggers.
  FormatOptions format = {};
  // Omits the parentheses that precedence makes redundant.
  bool pretty = false;
  // The items of a select list or of FROM share a line up to this length, or always if negative.
  int wrap_column = 0;
  // The text is for a binder: it keeps IN lists and output positions, and every relation has its
  // schema.
  bool portable = false;
  // The type to which the value of the expression is assigned, if any.
  const Type* assigned_to = nullptr;
  // Returns the extension of the function or operator for these argument types, or an empty name.
  absl::string_view (*extension_of)(const Catalog& catalog, absl::string_view name,
                                    absl::Span<const Type> arguments) = nullptr;
  // Whether a function of pg_catalog needs its schema (sql/engine/catalog/builtins/newer_names.h).
  bool (*may_yield)(const Catalog& catalog, absl::string_view function) = nullptr;
  // Returns the schema that an operator's name needs on this search path, or an empty one. `id` is
  // 0 for a built-in operator.
  std::string (*operator_schema)(const Catalog& catalog, uint64_t id, const std::string& name,
                                 absl::Span<const Type> operands) = nullptr;
  // The routine whose body the tree belongs to. It names the parameters.
  const Routine* routine = nullptr;
};

std::string PrintTree(const syntax::Tree& tree, const PrintOptions& options);

// Whether the text of the expression can be a key of CREATE INDEX without parentheses around it.
bool PrintsLikeCall(const syntax::Expression& expression);

}  // namespace sql

#endif  // SQL_ENGINE_PRINT_PRINT_H_
