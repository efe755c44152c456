// A formula of words with !, & and |, which the types ltxtquery and query_int share.
//
// It is held in postfix order, with a blank after each item: "a & !b" is "a b ! & ". So nothing
// that reads it needs recursion.
#ifndef SQL_EXTENSIONS_LTREE_BOOLEAN_QUERY_H_
#define SQL_EXTENSIONS_LTREE_BOOLEAN_QUERY_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/format.h"

namespace sql {

// `parse_word` checks a word, and returns its usual spelling. Fails with 42601.
absl::StatusOr<std::string> ParseBooleanQuery(
    absl::string_view text, absl::StatusOr<std::string> (*parse_word)(absl::string_view));
void AppendBooleanQueryText(absl::string_view query, std::string* out);
// The same as a TextFormat::append.
void AppendHeldBooleanQuery(const Type& type, const Datum& query, const FormatOptions& options,
                            std::string* out);

// Removes the first item from a query that is not empty.
absl::string_view TakeQueryItem(absl::string_view* query);
absl::StatusOr<bool> EvaluateBooleanQuery(absl::string_view query,
                                          absl::FunctionRef<bool(absl::string_view word)> holds);

}  // namespace sql

#endif  // SQL_EXTENSIONS_LTREE_BOOLEAN_QUERY_H_
