// Quotes literals, and splits qualified names. QuoteIdentifier() is in sql/engine/print/names.h.
#ifndef SQL_ENGINE_EXPRESSION_FUNCTIONS_TEXTS_IDENTIFIER_H_
#define SQL_ENGINE_EXPRESSION_FUNCTIONS_TEXTS_IDENTIFIER_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/print/names.h"

namespace sql {

// Returns a literal like 'it''s', or like E'a\\b' if the text contains backslashes.
std::string QuoteLiteral(absl::string_view text);

// Splits a name such as `public."Accounts"`, folding unquoted parts to lower case. Fails with 42602
// for invalid syntax.
absl::StatusOr<std::vector<std::string>> SplitIdentifiers(absl::string_view text);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_FUNCTIONS_TEXTS_IDENTIFIER_H_
