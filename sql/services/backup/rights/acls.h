// Compares the ACLs that two records have under one key (sql/engine/catalog/rights/privileges.h).
// Nothing here waits.
#ifndef SQL_SERVICES_BACKUP_RIGHTS_ACLS_H_
#define SQL_SERVICES_BACKUP_RIGHTS_ACLS_H_

#include <string>

#include "sql/services/backup/rights/timeline.h"

namespace sql::backup {

// Whether the ACL under this key of the initial database holds for all databases.
bool IsClusterAcl(const std::string& key);
// Returns what the ACL grants to the role itself or to PUBLIC.
Grant GrantedTo(const Acl& acl, ObjectId role);
// Returns the part of a grant that may also hold while `holder` has no ACL under the key. A key
// does not tell whether a built-in thing is open to PUBLIC, so this assumes that it is.
PrivilegeSet InitialPart(const Catalog& catalog, const Object& holder, const std::string& key,
                         const Grant& grant);
// Takes privileges from a grant. TidyAcl() must follow.
void Withdraw(PrivilegeSet privileges, Grant* grant);
// Removes the empty grants. The owner becomes the grantor of those whose grantor lacks the option.
// An `owner` of 0 leaves the grantors as they are.
void TidyAcl(ObjectId owner, Acl* acl);

// Returns a phrase for notes: column "ssn" in table "public.people".
std::string MentionAcl(const Catalog& catalog, const Object& holder, const std::string& key);
// Returns a phrase for notes: SELECT, UPDATE on table "public.people" for role "ada".
std::string MentionGrant(const Catalog& catalog, const Object& holder, const std::string& key,
                         ObjectId grantee, PrivilegeSet privileges);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_RIGHTS_ACLS_H_
