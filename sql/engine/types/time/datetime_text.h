// Dates, times and timestamps as text. Output is in ISO 8601 order; input accepts the common
// formats.
#ifndef SQL_ENGINE_TYPES_TIME_DATETIME_TEXT_H_
#define SQL_ENGINE_TYPES_TIME_DATETIME_TEXT_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/type.h"

namespace sql {

void AppendDate(int64_t date, std::string* out);
void AppendTime(int64_t time, std::string* out);
void AppendTimestamp(int64_t timestamp, std::string* out);
// Appends the local time in the session's time zone, with its UTC offset.
void AppendTimestamptz(int64_t timestamptz, const FormatOptions& options, std::string* out);
// Changes the text of a timestamp to the form of XML Schema: 2020-01-01T00:00:00+00:00.
void ToSchemaTimestamp(std::string* text);

// Parses a date, time, timestamp or timestamptz into its Datum representation. Fields that the type
// lacks are ignored, such as the time of a date or the offset of a timestamp. A date like 1/2/2024
// has the month first. Fails with 22007 or 22008.
absl::StatusOr<int64_t> ParseMoment(const Type& type, absl::string_view text,
                                    const FormatOptions& options);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_TIME_DATETIME_TEXT_H_
