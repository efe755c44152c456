// Indexes, including those of PRIMARY KEY, UNIQUE and EXCLUDE.
#ifndef SQL_ENGINE_DEFINE_TABLES_INDEXES_H_
#define SQL_ENGINE_DEFINE_TABLES_INDEXES_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

Deferral DeferralOf(const syntax::Deferrability& timing);
bool HasKeyColumn(const Index& index, size_t column);
// Whether rows are stored by a declared primary key rather than by a hidden row id.
bool HasPrimaryKey(const Table& table);
absl::Status CheckKeyType(const Type& type);
// Checks the expression of an index column, and gives the column its type.
absl::Status DefineIndexExpression(const Editor& editor, const Table& table, Column* column);
// Returns the position of a key's column. For an expression, it adds a hidden one.
absl::StatusOr<size_t> ColumnToIndex(const Editor& editor, const syntax::ColumnOrder& written,
                                     Table* table);
// Checks the predicate of a partial index, and brings it into its stored form.
absl::Status DefinePredicate(const Editor& editor, const Table& table, Index* index);

// Adds PRIMARY KEY or UNIQUE. A new table must get its primary index first.
absl::Status AddKey(const syntax::Constraint& written, Table* table, Editor* editor);
absl::Status AddExclusion(const syntax::Constraint& written, Table* table, Editor* editor);
// Makes a hidden row id the table's primary index, in place of any other.
absl::Status UseRowIds(Table* table, Editor* editor);
// Copies an index of `source`, whose visible columns `table` also has. Returns the copy's name.
absl::StatusOr<std::string> CopyIndex(const Table& source, const Index& index, Table* table,
                                      Editor* editor);

// Gives a secondary index a new id, so that it is filled again.
void RenewIndex(Table* table, Index* index);
// Gives all indexes new ids, which leaves them empty.
void RenewIndexes(Table* table);
// Has all rows copied to new indexes. The tables that are interleaved in this one move with it.
RowWork& RewriteRows(Table* table, Editor* editor);
// Fails with 0A000 if the table shares its primary key with a parent or a child.
absl::Status CheckKeyMayChange(const Editor& editor, const Table& table);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_TABLES_INDEXES_H_
