// Storage hints: PostgreSQL's storage parameters and those of operator classes. They tune its
// heap and its indexes and change no result. They are checked as PostgreSQL checks them.
#ifndef SQL_ENGINE_DEFINE_TABLES_STORAGE_HINTS_H_
#define SQL_ENGINE_DEFINE_TABLES_STORAGE_HINTS_H_

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/syntax/trees/schema_statement.h"
#include "sql/engine/types/type.h"

namespace sql {

// Reads one of Isochron's own parameters. Fails with 22023 unless its value is a boolean.
absl::StatusOr<bool> ReadBooleanParameter(const syntax::StorageParameter& parameter);
// The same for an integer within these limits.
absl::StatusOr<uint32_t> ReadIntegerParameter(const syntax::StorageParameter& parameter,
                                              uint32_t min, uint32_t max);
// Fails with 22023 if the parameter is unknown or its value is invalid.
absl::Status CheckTableHint(const syntax::StorageParameter& parameter);
absl::Status CheckColumnHint(const syntax::StorageParameter& parameter);
absl::Status CheckIndexHints(const std::vector<syntax::StorageParameter>& parameters,
                             IndexMethod method);
// Checks a parameter of an operator class.
absl::Status CheckClassHint(IndexMethod method, const syntax::StorageParameter& parameter);

}  // namespace sql

#endif  // SQL_ENGINE_DEFINE_TABLES_STORAGE_HINTS_H_
