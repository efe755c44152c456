// The operators and functions that only jsonb has: containment, concatenation and changes at a
// path.
#ifndef SQL_ENGINE_EXPRESSION_JSON_JSONB_EDITS_H_
#define SQL_ENGINE_EXPRESSION_JSON_JSONB_EDITS_H_

#include <string>

#include "absl/status/statusor.h"
#include "sql/engine/types/datum.h"

namespace sql {

// Implements SET document[a][b] = value. It creates missing containers and pads arrays with nulls.
// A null document starts as an array if the first subscript is `numbered`, and else as an object.
absl::StatusOr<std::string> AssignInJsonb(const Datum& document, const Array& path,
                                          const Datum& value, bool numbered);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_JSON_JSONB_EDITS_H_
