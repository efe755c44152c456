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
class WriteBuffer;
}  // namespace txn

namespace sql {

// Reads the latest committed state in a separate snapshot, so it takes no locks and does not start
// the session's transaction. Omits comments on objects that the session's catalog lacks.
// `uncommitted` holds the writes of the session's transaction, or is null.
runtime::Task<absl::StatusOr<RolesAndComments>> ReadRolesAndComments(
    txn::Gateway* gateway, const SessionFacts* session,
    const txn::WriteBuffer* uncommitted = nullptr);

}  // namespace sql

#endif  // SQL_VIEWS_COMMENT_VIEWS_H_
