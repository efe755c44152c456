// Parses SQL text into syntax trees with PostgreSQL's own grammar (libpg_query).
#ifndef SQL_ENGINE_SYNTAX_PARSE_H_
#define SQL_ENGINE_SYNTAX_PARSE_H_

#include <cstddef>
#include <functional>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/syntax/trees/statement.h"

namespace sql::syntax {

// Longer texts fail with 54000.
inline constexpr size_t kTextMax = 64 << 20;

// Returns the semicolon-separated statements of `text`, or none if it holds only blanks and
// comments. Fails with 42601 for a syntax error, and with 0A000 and the feature's name for
// unsupported syntax. The error includes the position.
absl::StatusOr<std::vector<Statement>> Parse(absl::string_view text);

// Returns the variable that a name in an expression may mean.
using VariableFinder = std::function<VariableUse(const Name& name)>;
// Parses a text in the body of a routine. Statement::parameters does not count the variables.
absl::StatusOr<std::vector<Statement>> Parse(absl::string_view text, const VariableFinder& finder);

// Gets each literal with its offset in the text, and may change it before it enters the tree.
using LiteralEditor = std::function<void(size_t start, Literal* literal)>;
absl::StatusOr<std::vector<Statement>> ParseAndEditLiterals(absl::string_view text,
                                                            const LiteralEditor& editor);

// Parses a single expression, such as a default or a check stored in the catalog.
absl::StatusOr<ExpressionPtr> ParseExpression(absl::string_view text);

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_PARSE_H_
