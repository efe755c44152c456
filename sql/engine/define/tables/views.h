// Views and materialized views.
#ifndef SQL_ENGINE_DEFINE_TABLES_VIEWS_H_
#define SQL_ENGINE_DEFINE_TABLES_VIEWS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

struct DefiningQuery {
  ViewDefinition view;
  std::vector<Column> columns = {};  // They have no ids yet.
  bool temporary = false;            // The query uses a temporary object.
};
// `names` replace the names of the first outputs. `stored` says that the catalog keeps the query.
absl::StatusOr<DefiningQuery> DefineQuery(const Editor& editor, const syntax::QueryText& written,
                                          const std::vector<std::string>& names, bool stored);
absl::Status SetViewOptions(const Editor& editor,
                            const std::vector<syntax::StorageParameter>& options, Table* view);
// Has the empty table filled from the query.
absl::Status Populate(const Table& table, const Definition& query, bool reports_rows,
                      Editor* editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_TABLES_VIEWS_H_
