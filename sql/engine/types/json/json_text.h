// JSON as text (RFC 8259): the values of type json, and the input and output of jsonb.
//
// The parser is our own because json needs the exact source text of each value, and jsonb needs
// numbers beyond the range of a double.
// Errors:      22P02 for invalid text, 22P05 where a zero character would have to become text.
#ifndef SQL_ENGINE_TYPES_JSON_JSON_TEXT_H_
#define SQL_ENGINE_TYPES_JSON_JSON_TEXT_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/json/jsonb.h"

namespace sql {

absl::Status CheckJson(absl::string_view text);
// Returns the bytes of a Jsonb.
absl::StatusOr<std::string> ParseJsonb(absl::string_view text);

// The following three take valid JSON.
JsonKind JsonKindOf(absl::string_view json);
// Returns the contents of a JSON string.
absl::StatusOr<std::string> UnquoteJson(absl::string_view json);
// Visits the entries of an object or array in their written order. An element has an empty key.
using JsonVisitor = absl::FunctionRef<absl::Status(absl::string_view key, absl::string_view value)>;
absl::Status VisitJson(absl::string_view json, JsonVisitor visit);

void AppendJsonString(absl::string_view text, std::string* out);
std::string JsonbText(Jsonb value);
// Puts each entry on its own indented line.
absl::StatusOr<std::string> PrettyJsonbText(Jsonb value);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_JSON_JSON_TEXT_H_
