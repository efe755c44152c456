// The storage parameters expire_column, expire_after and expire_every.
#ifndef SQL_ENGINE_DEFINE_TABLES_EXPIRY_H_
#define SQL_ENGINE_DEFINE_TABLES_EXPIRY_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/define/editor.h"
#include "sql/engine/syntax/trees/schema_statement.h"

namespace sql::define {

// Applies those of the parameters, and returns the others.
absl::StatusOr<std::vector<syntax::StorageParameter>> SetExpiry(
    const std::vector<syntax::StorageParameter>& written, Table* table);
// Ignores other parameters. Without its column, the table has no expiry at all.
void ResetExpiry(const syntax::StorageParameter& parameter, Table* table);

// Fails if the column of the table's expiry was dropped, or has an unfit type.
absl::Status CheckExpiry(const Table& table);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_TABLES_EXPIRY_H_
