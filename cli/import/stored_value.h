// Predicts what a column will hold for a value, with the server's own input and output functions.
#ifndef CLI_IMPORT_STORED_VALUE_H_
#define CLI_IMPORT_STORED_VALUE_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/type.h"

namespace cli {

// Returns the text that a query will show for `value`, with times in UTC and without the padding of
// a type modifier. Fails if the type refuses the value, or would round it or drop a part of it. The
// message continues a sentence that begins with the value.
absl::StatusOr<std::string> StoredValue(const sql::Type& type, absl::string_view value);

}  // namespace cli

#endif  // CLI_IMPORT_STORED_VALUE_H_
