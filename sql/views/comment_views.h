// Reads comments for pg_description, pg_shdescription and the functions that show them.
#ifndef SQL_VIEWS_COMMENT_VIEWS_H_
#define SQL_VIEWS_COMMENT_VIEWS_H_

#include <vector>

#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/catalog/roles_and_comments.h"
#include "sql/catalog/table.h"
#include "sql/expression/evaluate.h"

namespace txn {
class Gateway;
}

namespace sql {

// Reads the latest committed state in a separate snapshot, so it takes no locks and does not start
// the session's transaction. Omits comments on objects that the session's catalog lacks.
runtime::Task<absl::StatusOr<RolesAndComments>> ReadRolesAndComments(txn::Gateway* gateway,
                                                                     const SessionFacts* session);

bool IsCommentView(const Table& view);
runtime::Task<absl::StatusOr<std::vector<Row>>> ReadCommentView(const Table* view,
                                                                txn::Gateway* gateway,
                                                                const SessionFacts* session);

}  // namespace sql

#endif  // SQL_VIEWS_COMMENT_VIEWS_H_
