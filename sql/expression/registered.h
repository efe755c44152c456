// Converts between OIDs and names for regclass, regtype, regproc and the other reg* types.
#ifndef SQL_EXPRESSION_REGISTERED_H_
#define SQL_EXPRESSION_REGISTERED_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/expression/evaluate.h"
#include "sql/types/type.h"

namespace sql {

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
// Returns null if the OID is not one of them.
const SignatureType* FindSignatureType(int64_t oid);
// Names such a type, an absent type (absent_types.h), or the row type of a system view.
std::optional<std::string> NameOfTypeWithoutValues(const Catalog& catalog, int64_t oid);

// Parses the name of a type or a pseudo-type.
absl::StatusOr<int64_t> FindTypeOid(const Catalog& catalog, absl::string_view text);

// Parses a name, a number, or "-" for 0. An unknown name fails with 42P01, 42704 or 42883.
absl::StatusOr<int64_t> ReadRegistered(TypeId type, absl::string_view text, const Evaluation& in);
// Whether the type names a configuration or a dictionary. That takes only a catalog, or none.
inline bool IsSearchName(TypeId type) {
  return type == TypeId::kRegconfig || type == TypeId::kRegdictionary;
}
absl::StatusOr<int64_t> ReadSearchName(TypeId type, absl::string_view text, const Catalog* catalog);
// Returns the object's name, or the number if no object has this OID. Only a session knows the
// names of roles.
std::string WriteRegistered(TypeId type, int64_t oid, const Catalog& catalog);
std::string WriteRegistered(TypeId type, int64_t oid, const Evaluation& in);

}  // namespace sql

#endif  // SQL_EXPRESSION_REGISTERED_H_
