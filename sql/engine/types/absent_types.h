// The built-in types of PostgreSQL 15 that no value can have here. Tools name them in their queries
// of the catalog, so pg_type, regtype and format_type() know them.
#ifndef SQL_ENGINE_TYPES_ABSENT_TYPES_H_
#define SQL_ENGINE_TYPES_ABSENT_TYPES_H_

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

// The pseudo-types that only declare functions, and that no value has. Tools look for them in
// pg_type and pg_proc.
struct SignatureType {
  int64_t oid;
  absl::string_view name;  // As regtype shows it.
  uint32_t input;          // pg_type.typinput.
  int length = 4;
};
inline constexpr SignatureType kSignatureTypes[] = {{269, "table_am_handler", 267},
                                                    {325, "index_am_handler", 326},
                                                    {2276, "\"any\"", 2294},
                                                    {2277, "anyarray", 2296, -1},
                                                    {2279, "trigger", 2300},
                                                    {2280, "language_handler", 2302},
                                                    {2281, "internal", 2304, 8},
                                                    {2283, "anyelement", 2312},
                                                    {2776, "anynonarray", 2777},
                                                    {3115, "fdw_handler", 3116},
                                                    {3310, "tsm_handler", 3311},
                                                    {3500, "anyenum", 3504},
                                                    {3831, "anyrange", 3832, -1},
                                                    {3838, "event_trigger", 3594},
                                                    {4537, "anymultirange", 4229, -1},
                                                    {4538, "anycompatiblemultirange", 4226, -1},
                                                    {5077, "anycompatible", 5086},
                                                    {5078, "anycompatiblearray", 5088, -1},
                                                    {5079, "anycompatiblenonarray", 5092},
                                                    {5080, "anycompatiblerange", 5094, -1}};

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_ABSENT_TYPES_H_
