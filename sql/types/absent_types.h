// The built-in types of PostgreSQL 15 that no value can have here. Tools name them in their queries
// of the catalog, so pg_type, regtype and format_type() know them.
#ifndef SQL_TYPES_ABSENT_TYPES_H_
#define SQL_TYPES_ABSENT_TYPES_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace sql {

// The members are the columns of pg_type.
// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the fields are grouped by meaning.
struct AbsentType {
  absl::string_view name;
  uint32_t oid;
  uint32_t array_oid;  // 0 if it has no array type.
  int16_t length;
  char kind;
  char category;
  char alignment;
  char storage;
  uint32_t input;
  absl::string_view input_name;
  uint32_t element = 0;
};

// The list also has int2vector and oidvector, of which only the array types are absent.
absl::Span<const AbsentType> AbsentTypes();
// Returns null if the list has no such name.
const AbsentType* FindAbsentType(absl::string_view name);
// Returns a name such as "gtsvector" or "gtsvector[]", or nullopt if the list has no such OID.
std::optional<std::string> NameOfAbsentType(int64_t oid);

}  // namespace sql

#endif  // SQL_TYPES_ABSENT_TYPES_H_
