// Adds columns to a definition, and removes them.
#ifndef SQL_ENGINE_DEFINE_COLUMNS_H_
#define SQL_ENGINE_DEFINE_COLUMNS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

// The default of the hidden row id and of spread ids: a unique bigint that needs no coordination.
inline constexpr char kRowIdDefault[] = "isochron_row_id()";

// Returns the column's position. Fails with 42703 if `table` has no such visible column.
absl::StatusOr<size_t> RequireColumn(const Table& table, const std::string& name);
absl::StatusOr<Type> BindColumnType(const Editor& editor, const syntax::ColumnDefinition& written,
                                    const Table& table);

// Gives the column its id and appends it.
absl::Status AppendColumn(Column column, Table* table);
// Appends a column with its default and its sequence. DefineGeneration() must follow for a
// generated column, once the columns that it reads exist.
absl::Status DefineColumn(const syntax::ColumnDefinition& written, Table* table, Editor* editor);
absl::Status DefineGeneration(const Editor& editor, const Table& table, Column* column);
absl::Status DefineDefault(const Editor& editor, const std::string& text, Column* column);

// No index may still refer to the column.
void EraseColumn(size_t position, Table* table);
// Erases the index expressions and the row id that no index uses.
void EraseUnusedHiddenColumns(Table* table);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_COLUMNS_H_
