// Storage hints: PostgreSQL's storage parameters and operator classes. They tune its heap and its
// B-trees and change no result. They are checked as PostgreSQL checks them.
#ifndef SQL_DEFINE_STORAGE_HINTS_H_
#define SQL_DEFINE_STORAGE_HINTS_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "sql/syntax/schema_statement.h"
#include "sql/types/type.h"

namespace sql {

// Fails with 22023 if the parameter is unknown or its value is invalid.
absl::Status CheckTableHint(const syntax::StorageParameter& parameter);
absl::Status CheckColumnHint(const syntax::StorageParameter& parameter);
absl::Status CheckIndexHints(const std::vector<syntax::StorageParameter>& parameters,
                             bool inverted = false);

// Fails with 42704 for an unknown operator class, and with 42804 if it is for another type.
absl::Status CheckOperatorClass(absl::string_view name, const Type& type);
// The same for an inverted index. An empty `name` means the type's default class.
absl::Status CheckInvertedClass(absl::string_view name, const Type& type);
// Fails with 42804 if the type does not support COLLATE.
absl::Status CheckCollatable(const Type& type);

}  // namespace sql

#endif  // SQL_DEFINE_STORAGE_HINTS_H_
