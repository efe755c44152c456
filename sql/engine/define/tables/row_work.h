// Derives the work on existing rows from the difference between old and new definitions.
#ifndef SQL_ENGINE_DEFINE_TABLES_ROW_WORK_H_
#define SQL_ENGINE_DEFINE_TABLES_ROW_WORK_H_

#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

// New constraints must not have OIDs yet.
absl::StatusOr<std::vector<RowWork>> DeriveRowWork(Editor* editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_TABLES_ROW_WORK_H_
