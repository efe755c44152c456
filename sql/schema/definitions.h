// Builds columns, checks and indexes from the clauses of CREATE TABLE, ALTER TABLE and CREATE
// INDEX. New ids come from the table's counters. Validation and error messages follow PostgreSQL.
#ifndef SQL_SCHEMA_DEFINITIONS_H_
#define SQL_SCHEMA_DEFINITIONS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/catalog/table.h"
#include "sql/expression/evaluate.h"
#include "sql/schema/notices.h"
#include "sql/schema/tables_editor.h"
#include "sql/syntax/schema_statement.h"

namespace sql {

// The hidden column that identifies the rows of a table without a declared primary key.
inline constexpr char kRowIdColumn[] = "isochron_row_id";
// The default of the row id column and of serial columns.
inline constexpr char kRowIdDefault[] = "isochron_row_id()";

// Appends a column. All serial types become bigint, with a default that generates unique, ascending
// values with gaps.
absl::Status AddColumn(const syntax::ColumnDefinition& written, Table* table, Notices* notices);
absl::Status AddRowIdColumn(Table* table);

// Checks that `text` is a valid DEFAULT for a column of this type.
absl::Status CheckDefault(const std::string& text, const Type& type, int position);

// Builds a CHECK constraint. Its text uses unqualified column names, so the table can be renamed.
absl::StatusOr<Check> DefineCheck(const syntax::Constraint& written, const Table& table);
// Rewrites an expression to use the column names of `after`. Fails with 0A000 if it cannot.
absl::StatusOr<std::string> RenameColumns(const std::string& text, const Table& before,
                                          const Table& after);
// Returns the positions of the columns that the check refers to.
absl::StatusOr<std::vector<size_t>> ColumnsOf(const std::string& check, const Table& table);

// Builds the index for PRIMARY KEY or UNIQUE. The caller must make primary key columns NOT NULL.
absl::StatusOr<Index> DefineKey(const syntax::Constraint& written, const TablesEditor& tables,
                                Table* table);
absl::StatusOr<Index> DefineIndex(const syntax::CreateIndex& written, const TablesEditor& tables,
                                  Table* table);

// Returns the column's position. Fails with 42703 if `table` has no such visible column.
absl::StatusOr<size_t> RequireColumn(const Table& table, const std::string& column, int position);

// Evaluates a new column's default once, for all existing rows. Fails with 0A000 if it is volatile.
absl::StatusOr<Datum> ValueForOldRows(const Column& column, const SessionFacts& session,
                                      int position);

}  // namespace sql

#endif  // SQL_SCHEMA_DEFINITIONS_H_
