// Converts between OIDs and names for regclass, regtype, regproc and the other reg* types.
#ifndef SQL_EXPRESSION_REGISTERED_H_
#define SQL_EXPRESSION_REGISTERED_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/expression/evaluate.h"
#include "sql/types/type.h"

namespace sql {

// Parses a name, a number, or "-" for 0. An unknown name fails with 42P01, 42704 or 42883.
absl::StatusOr<int64_t> ReadRegistered(TypeId type, absl::string_view text, const Evaluation& in);
// Returns the object's name, or the number if no object has this OID.
std::string WriteRegistered(TypeId type, int64_t oid, const Evaluation& in);

}  // namespace sql

#endif  // SQL_EXPRESSION_REGISTERED_H_
