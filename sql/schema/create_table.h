// CREATE TABLE: from the statement to a Table.
#ifndef SQL_SCHEMA_CREATE_TABLE_H_
#define SQL_SCHEMA_CREATE_TABLE_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/table.h"
#include "sql/schema/notices.h"
#include "sql/schema/table_shards.h"
#include "sql/schema/tables_editor.h"
#include "sql/syntax/schema_statement.h"
#include "storage/key_range.h"

namespace sql {

// Builds the definition of a new table and validates it against the existing tables.
absl::StatusOr<Table> DefineTable(const syntax::CreateTable& written, TableId id,
                                  const TablesEditor& tables, Notices* notices);

// A table's WITH (...) parameters. interleave_in, split_at and the placement parameters are
// specific to Isochron. PostgreSQL's parameters are ignored with a notice. An unknown parameter
// fails with 22023.
struct StorageOptions {
  std::string interleave_in = {};
  std::string split_at = {};
  TablePlacement placement = {};
  int position = -1;  // The position of the last of these parameters.
};
absl::StatusOr<StorageOptions> ReadStorage(const std::vector<syntax::StorageParameter>& written,
                                           Notices* notices);
// Stores a shard placement parameter in `placement`. Returns false for any other parameter.
absl::StatusOr<bool> ReadPlacement(const syntax::StorageParameter& parameter,
                                   TablePlacement* placement);

// Returns the key ranges that Table::split_at divides the table into: "(1000), (2000)" gives three,
// and an empty split_at gives none. Fails with 22023 if a split point is not a valid prefix of the
// primary key.
absl::StatusOr<std::vector<storage::KeyRange>> SplitRanges(const Catalog& catalog,
                                                           const Table& table);

}  // namespace sql

#endif  // SQL_SCHEMA_CREATE_TABLE_H_
