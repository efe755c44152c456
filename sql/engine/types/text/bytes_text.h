// Converts bytea and uuid values to and from text.
#ifndef SQL_ENGINE_TYPES_TEXT_BYTES_TEXT_H_
#define SQL_ENGINE_TYPES_TEXT_BYTES_TEXT_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/datum.h"

namespace sql {

// Appends the hex format (\x0aff), or the escape format (a\\b\001) if `escape` is set.
void AppendBytea(absl::string_view bytes, bool escape, std::string* out);
// Parses the hex or the escape format. Fails with 22P02 or 22023.
absl::StatusOr<std::string> ParseBytea(absl::string_view text);

void AppendUuid(const Uuid& uuid, std::string* out);
// Hyphens and braces are optional. Fails with 22P02.
absl::StatusOr<Uuid> ParseUuid(absl::string_view text);

// Parses a bit string such as "101", "b101" or "x1F" into one character, 0 or 1, for each bit.
absl::StatusOr<std::string> ParseBits(absl::string_view text);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_TEXT_BYTES_TEXT_H_
