// The subscripts of hstore. hstore_functions.cc also has the other functions of the extension.
#ifndef SQL_EXTENSIONS_HSTORE_HSTORE_FUNCTIONS_H_
#define SQL_EXTENSIONS_HSTORE_HSTORE_FUNCTIONS_H_

#include "absl/status/statusor.h"
#include "sql/engine/types/datum.h"

namespace sql {

// Returns the result of SET hstore[key] = value. Any argument may be null.
absl::StatusOr<Datum> AssignInHstore(const Datum& hstore, const Datum& key, const Datum& value);

}  // namespace sql

#endif  // SQL_EXTENSIONS_HSTORE_HSTORE_FUNCTIONS_H_
