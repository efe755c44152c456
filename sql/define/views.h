// Views and materialized views.
//
// A view's query is stored with its stars expanded and its names qualified, so that later columns
// and search paths cannot change its meaning. Its outputs carry the names of the view's columns.
#ifndef SQL_DEFINE_VIEWS_H_
#define SQL_DEFINE_VIEWS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/define/editor.h"

namespace sql::define {

struct DefiningQuery {
  ViewDefinition view;
  std::vector<Column> columns = {};  // They have no ids yet.
  bool temporary = false;            // The query uses a temporary object.
};
// `names` replace the names of the first outputs. `is_view` is false for CREATE TABLE AS.
absl::StatusOr<DefiningQuery> DefineQuery(const Editor& editor, const syntax::QueryText& written,
                                          const std::vector<std::string>& names, bool is_view);
absl::Status SetViewOptions(const Editor& editor,
                            const std::vector<syntax::StorageParameter>& options, Table* view);
void Populate(const Table& table, const std::string& query, bool reports_rows, Editor* editor);

bool ViewReads(const Table& view, TableId table, ColumnId column);
// Brings the views up to date after a column of `table` was renamed.
absl::Status RenameColumnInViews(const Column& old_column, Table* table, Editor* editor);
// Keeps a new or renamed column from becoming a join column of a view's NATURAL JOIN.
absl::Status HideFromNaturalJoins(const Table& table, const Column& column, Editor* editor);
// Whether the view's query still binds, and reads the columns that it depends on.
bool KeepsMeaning(const Editor& editor, const Table& view);

}  // namespace sql::define

#endif  // SQL_DEFINE_VIEWS_H_
