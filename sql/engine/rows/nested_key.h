// Order-preserving bytes for values that have parts: arrays, records, ranges and jsonb. A key holds
// these bytes as it holds a text (key_datum.h). Format: docs/formats.md.
#ifndef SQL_ENGINE_ROWS_NESTED_KEY_H_
#define SQL_ENGINE_ROWS_NESTED_KEY_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

namespace sql {

std::string EncodeNestedKey(const Type& type, const Datum& value);
// The result equals the encoded value, but its numbers may have another scale.
absl::StatusOr<Datum> DecodeNestedKey(const Type& type, absl::string_view bytes);

}  // namespace sql

#endif  // SQL_ENGINE_ROWS_NESTED_KEY_H_
