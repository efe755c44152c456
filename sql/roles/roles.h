// Roles: the database's user accounts. A role is an ordinary system row, so CREATE ROLE is
// transactional and takes effect at commit.
//
// There are no privileges: every role may do everything. Attributes that would restrict a role's
// privileges are rejected.
#ifndef SQL_ROLES_ROLES_H_
#define SQL_ROLES_ROLES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/exec/row_access.h"
#include "sql/syntax/role_statement.h"

namespace sql {

class VersionedCatalog;

struct Role {
  std::string name;
  uint32_t oid = 0;
  bool can_login = false;
  // The password's verifier, in the format of ParseScramVerifier(). Empty if there is no password.
  std::string verifier = {};
};

// Returns nullopt if there is no such role.
runtime::Task<absl::StatusOr<std::optional<Role>>> FindRole(RowAccess* rows, std::string name,
                                                            RowLock lock);
// The same outside a transaction. Under the schema lease it sends no message.
runtime::Task<absl::StatusOr<std::optional<Role>>> FindNewestRole(VersionedCatalog* catalogs,
                                                                  std::string name);
// Returns all roles, sorted by name.
runtime::Task<absl::StatusOr<std::vector<Role>>> ReadRoles(RowAccess* rows, RowLock lock);

// Returns the verifier to store for a statement's password. An empty password gives "", and a SCRAM
// verifier is kept unchanged. Fails with 0A000 for an MD5 hash. Hashing deliberately takes
// milliseconds. For `salt`, see MakeScramVerifier().
absl::StatusOr<std::string> VerifierOf(const std::string& password, std::string salt);

// Executes CREATE ROLE or ALTER ROLE. `verifier` is used if the statement sets a password. The
// arguments must outlive the call. Fails with 42710 if the role already exists, 42704 if it does
// not exist, and 42939 if the name is reserved.
runtime::Task<absl::Status> ChangeRole(RowAccess* rows, const syntax::ChangeRole* change,
                                       const std::string* verifier);
// Keeps the role's OID and password. The errors are those of ChangeRole().
runtime::Task<absl::Status> RenameRole(RowAccess* rows, std::string from, std::string to);
// Returns false if there is no such role.
runtime::Task<absl::StatusOr<bool>> DropRole(RowAccess* rows, std::string name);

}  // namespace sql

#endif  // SQL_ROLES_ROLES_H_
