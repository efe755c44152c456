// Converts between OIDs and names for regclass, regtype, regproc and the other reg* types.
#ifndef SQL_ENGINE_EXPRESSION_REGISTERED_H_
#define SQL_ENGINE_EXPRESSION_REGISTERED_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/types/absent_types.h"
#include "sql/engine/types/type.h"

namespace sql {

// Returns null if the OID is not among kSignatureTypes.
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

#endif  // SQL_ENGINE_EXPRESSION_REGISTERED_H_
