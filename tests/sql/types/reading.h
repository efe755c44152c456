// Parses and prints types and values, for table-driven comparisons with PostgreSQL.
#ifndef TESTS_SQL_TYPES_READING_H_
#define TESTS_SQL_TYPES_READING_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/type.h"

namespace sql {

// The time zone is America/New_York, and 'now' is 2024-07-01 12:00 local time.
const FormatOptions& TestOptions();

// Parses a type name such as "numeric(5,2)" or "integer[]".
Type TypeOf(absl::string_view name);
// Parses a value, and aborts the test if the text is invalid.
Datum Value(absl::string_view type, absl::string_view text);

// Formats an error as "SQLSTATE: message", followed by its detail and hint on separate lines.
std::string Shown(const absl::Status& error);
// Returns the value's text, "NULL", or the formatted error.
std::string Shown(absl::string_view type, const absl::StatusOr<Datum>& value);
// Returns the result of explicitly casting `text` to `type`, as text.
std::string Cast(absl::string_view type, absl::string_view text);

}  // namespace sql

#endif  // TESTS_SQL_TYPES_READING_H_
