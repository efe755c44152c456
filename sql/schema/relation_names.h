// Resolves the names of tables, indexes and constraints, and generates names as PostgreSQL does.
#ifndef SQL_SCHEMA_RELATION_NAMES_H_
#define SQL_SCHEMA_RELATION_NAMES_H_

#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/catalog/table.h"
#include "sql/syntax/expression.h"

namespace sql {

// Returns the unqualified name of a relation in schema public, which holds all user tables. Fails
// with 3F000 for an unknown schema, and with 42501 for a system schema.
absl::StatusOr<std::string> PublicName(const syntax::Name& name, int position);

// Generates a name: table t, columns a and b and the label "idx" give "t_a_b_idx"; without columns
// it looks like "t_pkey". As in PostgreSQL, the name is truncated to 63 bytes, and a number is
// appended if it is taken.
std::string MakeName(absl::string_view table, const std::vector<std::string>& columns,
                     absl::string_view label, absl::FunctionRef<bool(const std::string&)> is_taken);

}  // namespace sql

#endif  // SQL_SCHEMA_RELATION_NAMES_H_
