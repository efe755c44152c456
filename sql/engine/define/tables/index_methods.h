// What the index methods allow, and the choice of operator classes.
#ifndef SQL_ENGINE_DEFINE_TABLES_INDEX_METHODS_H_
#define SQL_ENGINE_DEFINE_TABLES_INDEX_METHODS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/define/editor.h"
#include "sql/engine/syntax/trees/schema_statement.h"

namespace sql::define {

absl::StatusOr<IndexMethod> RequireMethod(const Editor& editor, const std::string& name);
// Checks the parameters of WITH or SET. A vector index keeps them.
absl::Status SetIndexParameters(const std::vector<syntax::StorageParameter>& written, Index* index);
void ResetIndexParameter(const std::string& name, Index* index);
// Fails with 0A000 if the method of the index lacks something that the index has.
absl::Status CheckMethodAllows(const Index& index);

// Returns the column with its operator class as written. ChooseClasses() must follow.
absl::StatusOr<IndexColumn> DefineIndexColumn(const Editor& editor, const Index& index,
                                              const syntax::ColumnOrder& written, size_t column);
// Checks the operator classes against the types of the columns, and derives the form of the entries
// from them.
absl::Status ChooseClasses(const Editor& editor, const Table& table, Index* index);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_TABLES_INDEX_METHODS_H_
