// The rights of returning objects: a role gets only what it had then and still has now.
//
// Nothing here waits.
#ifndef SQL_SERVICES_BACKUP_RIGHTS_NARROWING_H_
#define SQL_SERVICES_BACKUP_RIGHTS_NARROWING_H_

#include "sql/services/backup/renumbering.h"
#include "sql/services/backup/rights/roles.h"

namespace sql::backup {

// Narrows the ACLs and the policies of the objects, and merges the records that exist. `changes`
// has the objects under their new ids, after PlanRoles().
void SettleRights(const Timeline& time, const Returning& objects, const Renumbering& ids,
                  CatalogChanges* changes, Notes* notes);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_RIGHTS_NARROWING_H_
