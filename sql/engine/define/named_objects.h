// Checks the objects that the maintenance commands name, in the catalog of a session. A missing
// object or one of the wrong kind gives PostgreSQL's error.
#ifndef SQL_ENGINE_DEFINE_NAMED_OBJECTS_H_
#define SQL_ENGINE_DEFINE_NAMED_OBJECTS_H_

#include <vector>

#include "absl/status/status.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/syntax/trees/statement.h"
#include "sql/engine/types/error.h"

namespace sql {

absl::Status CheckMaintenanceTarget(const syntax::Maintenance::Target& target,
                                    const SessionFacts& session);
// VACUUM and ANALYZE only warn of a table that is another's.
absl::Status CheckRightToMaintain(const syntax::Maintenance& command, const SessionFacts& session,
                                  std::vector<ErrorReport>* warnings);

}  // namespace sql

#endif  // SQL_ENGINE_DEFINE_NAMED_OBJECTS_H_
