// Converts numbers and booleans to and from text.
#ifndef SQL_ENGINE_TYPES_NUMBERS_NUMBER_TEXT_H_
#define SQL_ENGINE_TYPES_NUMBERS_NUMBER_TEXT_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/type.h"

namespace sql {

// Parses a smallint, integer, bigint or oid. Fails with 22P02, or with 22003 if out of range.
absl::StatusOr<int64_t> ParseInteger(const Type& type, absl::string_view text);

// Parses a real or a double precision. A real is rounded to single precision.
absl::StatusOr<double> ParseReal(const Type& type, absl::string_view text);
// Appends the shortest text that parses back to the same value. If `extra_digits` is 0 or less,
// rounds as PostgreSQL 11 and older did.
void AppendReal(const Type& type, double value, int extra_digits, std::string* out);

// Accepts PostgreSQL's spellings, such as "t", "yes", "off" and "1".
absl::StatusOr<bool> ParseBoolean(absl::string_view text);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_NUMBERS_NUMBER_TEXT_H_
