// What GRANT and REVOKE do to one ACL, by PostgreSQL's rules.
#ifndef SQL_ENGINE_DEFINE_RIGHTS_ACL_CHANGES_H_
#define SQL_ENGINE_DEFINE_RIGHTS_ACL_CHANGES_H_

#include "absl/status/status.h"
#include "sql/engine/catalog/rights/rights.h"

namespace sql::define {

// AddGrant(), but fails with 0LP01 if a grant option would go to PUBLIC or in a circle.
absl::Status CheckAndAddGrant(const Catalog& catalog, ObjectId owner, const Grant& grant, Acl* acl);
// Also removes what was granted by virtue of a lost option. Without `cascade`, that is error 2BP01.
absl::Status RemoveGrant(const Catalog& catalog, ObjectId owner, const Grant& grant, bool cascade,
                         Acl* acl);
// Removes all that a role other than the owner holds or has granted.
absl::Status RevokeEverything(const Catalog& catalog, ObjectId owner, ObjectId role, Acl* acl);

// Returns the role in whose name a user grants `wanted`, with the options that it has for them.
Grant BestGrantor(const Rights& user, ObjectId owner, const Acl& acl, PrivilegeSet wanted);
// Gives the ACLs of default privileges their one order.
void SortAcl(Acl* acl);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_RIGHTS_ACL_CHANGES_H_
