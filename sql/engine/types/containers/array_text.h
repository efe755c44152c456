// Arrays of one dimension as text: {1,NULL,"a b"}.
#ifndef SQL_ENGINE_TYPES_CONTAINERS_ARRAY_TEXT_H_
#define SQL_ENGINE_TYPES_CONTAINERS_ARRAY_TEXT_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/type.h"

namespace sql {

// `type` is the array type, not the element type.
void AppendArray(const Type& type, const Array& array, const FormatOptions& options,
                 std::string* out);
// Fails with 22P02 for malformed text, and with 0A000 for several dimensions or a lower bound other
// than 1.
absl::StatusOr<Array> ParseArray(const Type& type, absl::string_view text,
                                 const FormatOptions& options);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_CONTAINERS_ARRAY_TEXT_H_
