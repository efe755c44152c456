// Values as text and as bytes, the way PostgreSQL's clients send and expect them.
#ifndef SQL_ENGINE_TYPES_FORMAT_H_
#define SQL_ENGINE_TYPES_FORMAT_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

namespace sql {

class TimeZone;  // Defined in time_zone.h.

// The names behind regclass, regtype and regproc, which only the catalog knows.
class ObjectNames {
 public:
  virtual ~ObjectNames() = default;

  // Returns the name as PostgreSQL shows it: schema-qualified if the bare name would resolve to
  // another object. Returns the number if no object has this OID.
  virtual std::string NameOf(TypeId registered, uint32_t oid) const = 0;
  // Fails with 42P01 (`relation "x" does not exist`) or a similar error for an unknown name.
  virtual absl::StatusOr<uint32_t> OidOf(TypeId registered, absl::string_view name) const = 0;
};

enum class IntervalStyle : uint8_t { kPostgres, kPostgresVerbose, kSqlStandard, kIso8601 };
// The order of month, day and year in ambiguous input such as 01/02/03.
enum class DateOrder : uint8_t { kMdy, kDmy, kYmd };

// The session settings that affect text formats.
struct FormatOptions {
  const TimeZone* time_zone = nullptr;  // A null pointer means UTC.
  bool bytea_escape = false;            // Whether bytea_output is 'escape' instead of 'hex'.
  int extra_float_digits = 1;
  // The transaction's start time as a timestamptz, used for 'now' and 'today'.
  int64_t now = 0;
  const ObjectNames* names = nullptr;  // If null, the reg* types are plain numbers.
  IntervalStyle interval_style = IntervalStyle::kPostgres;
  DateOrder date_order = DateOrder::kMdy;
  bool xml_documents = false;  // Whether xmloption is 'document' instead of 'content'.
};

// Formats a non-null value as text.
std::string ToText(const Type& type, const Datum& value, const FormatOptions& options);
// Like ToText(), but appends to `out`.
void AppendText(const Type& type, const Datum& value, const FormatOptions& options,
                std::string* out);
// Parses a value. Invalid text fails with 22P02, 22003, 22007 or a similar error. The type's
// modifier is not applied: see ApplyModifier().
absl::StatusOr<Datum> FromText(const Type& type, absl::string_view text,
                               const FormatOptions& options);

// PostgreSQL's binary format (typsend, typreceive).
std::string ToBinary(const Type& type, const Datum& value);
void AppendBinary(const Type& type, const Datum& value, std::string* out);
// Fails with 22P03 for malformed bytes, and with 22021 for invalid UTF-8.
absl::StatusOr<Datum> FromBinary(const Type& type, absl::string_view bytes);

// Fits a value to the type's modifier. varchar(n) rejects longer text (22001) unless the excess is
// blanks, char(n) pads, and numeric(p, s) rounds or fails (22003). With `cut`, as in an explicit
// cast, overlong text is silently truncated.
absl::StatusOr<Datum> ApplyModifier(const Type& type, Datum value, bool cut);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_FORMAT_H_
