// The text formats of records and ranges, which quote their parts alike: (1,"a b",) and [1,5).
// Errors:      22P02 for malformed text.
#ifndef SQL_ENGINE_TYPES_CONTAINERS_TUPLE_TEXT_H_
#define SQL_ENGINE_TYPES_CONTAINERS_TUPLE_TEXT_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/format.h"

namespace sql {

void AppendRecordText(const Record& record, const FormatOptions& options, std::string* out);
absl::StatusOr<Datum> ParseRecord(const Type& type, absl::string_view text,
                                  const FormatOptions& options);
// Fails with 0A000 if the fields of a record type are unknown, so that no input can be read.
absl::Status CheckRecordInput(const Type& type);
// Each level of nesting doubles the quotes in a record's text. This fails with 54000 if that would
// make the text too large, which also bounds the depth of records.
absl::Status CheckRecordNesting(const Datum& record);

// Also writes a multirange.
void AppendRangeText(const Type& type, const Datum& value, const FormatOptions& options,
                     std::string* out);
absl::StatusOr<Datum> ParseRange(const Type& type, absl::string_view text,
                                 const FormatOptions& options);
absl::StatusOr<Datum> ParseMultirange(const Type& type, absl::string_view text,
                                      const FormatOptions& options);
// Fails with 0A000 for anyrange and anymultirange, whose subtype is unknown.
absl::Status CheckRangeInput(const Type& type);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_CONTAINERS_TUPLE_TEXT_H_
