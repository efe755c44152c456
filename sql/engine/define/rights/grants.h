// GRANT, REVOKE and ALTER DEFAULT PRIVILEGES, and what other statements do to ACLs.
#ifndef SQL_ENGINE_DEFINE_RIGHTS_GRANTS_H_
#define SQL_ENGINE_DEFINE_RIGHTS_GRANTS_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

// What GRANT or REVOKE names (grant_targets.cc). It points into the editor's catalog.
struct GrantTarget {
  Securable securable;
  const Table* table = nullptr;  // Set for a relation.
};
absl::StatusOr<std::vector<GrantTarget>> FindGrantTargets(const Editor& editor,
                                                          const syntax::GrantPrivileges& written);

// Gives each object that the statement has created the default privileges of its owner.
void ApplyDefaultPrivileges(Editor* editor);
// Moves the ACLs that the database holds for a schema to the schema `heir`, or erases them if that
// is null.
void MoveAclsOfSchema(const Object& schema, Object* heir, Editor* editor);
// Checks USAGE on the types of the columns that the statement has added or changed.
absl::Status CheckUsageOfTypes(Editor* editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_RIGHTS_GRANTS_H_
