// DROP and TRUNCATE. The stored rows are deleted later (sql/engine/catalog/records/removals.h).
#ifndef SQL_ENGINE_DEFINE_DROP_H_
#define SQL_ENGINE_DEFINE_DROP_H_

#include <vector>

#include "absl/status/status.h"
#include "sql/engine/define/dependencies.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

// Drops the parts and their dependents. Without `cascade`, it fails with 2BP01 if a dependent is
// not automatic.
absl::Status DropParts(const std::vector<Part>& parts, bool cascade, Editor* editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_DROP_H_
