// Indexes and ranges rely on the order of a composite type, which ALTER TYPE can change.
#ifndef SQL_ENGINE_DEFINE_TABLES_COMPOSITE_ORDER_H_
#define SQL_ENGINE_DEFINE_TABLES_COMPOSITE_ORDER_H_

#include "absl/status/status.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

// Runs after PropagateTypes(). A secondary index whose keys lose an attribute is built again.
// Fails with 0A000 if a primary key or the bounds of a stored range would lose one, or if a key or
// a subtype gains one that has no order.
absl::Status AdaptOrdersToTypes(Editor* editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_TABLES_COMPOSITE_ORDER_H_
