// Finds the objects that COMMENT and the maintenance commands name, in the catalog
// of a session. A missing object or one of the wrong kind gives PostgreSQL's error.
#ifndef SQL_DEFINE_NAMED_OBJECTS_H_
#define SQL_DEFINE_NAMED_OBJECTS_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/expression/evaluate.h"
#include "sql/syntax/statement.h"
#include "storage/key_range.h"

namespace sql {

// The key of the comment's row. The caller checks that a role exists.
absl::StatusOr<storage::Key> FindCommentKey(const syntax::Comment& comment,
                                            const SessionFacts& session);

absl::Status CheckMaintenanceTarget(const syntax::Maintenance::Target& target,
                                    const SessionFacts& session);

}  // namespace sql

#endif  // SQL_DEFINE_NAMED_OBJECTS_H_
