// Which roles own the returning objects and hold their privileges.
//
// A role is the same as an old one if it has its id in the same cluster, or its name in another.
// A missing role gets a stand-in, which cannot log in and has no attributes or members. So does an
// owner who is not allowed to own the object today. No object passes to a role that did not own it.
//
// Nothing here waits.
#ifndef SQL_SERVICES_BACKUP_RIGHTS_ROLES_H_
#define SQL_SERVICES_BACKUP_RIGHTS_ROLES_H_

#include "sql/services/backup/renumbering.h"
#include "sql/services/backup/rights/timeline.h"

namespace sql::backup {

// The objects that return, under their old ids.
struct Returning {
  CatalogChanges created = {};
  CatalogChanges merged = {};  // The old records of existing databases and schemas (merging.h).
  Renumbering reused = {};     // Maps the objects that existing ones stand for.
};

// Adds the roles to `objects`, and gives the objects their owners.
void PlanRoles(const Timeline& time, Returning* objects, Notes* notes);

// For a restore of the cluster. It adds to the existing roles what they can safely take from the
// backup, and checks the memberships of the new ones. `changes` has the new ids.
void MergeRoles(const Timeline& time, const Renumbering& ids, CatalogChanges* changes,
                Notes* notes);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_RIGHTS_ROLES_H_
