// A database guards its objects with CONNECT, and a schema with USAGE. Objects that return to
// another database or schema must not become open to the roles that their own kept out.
//
// Nothing here waits.
#ifndef SQL_SERVICES_BACKUP_RIGHTS_ENTRANCES_H_
#define SQL_SERVICES_BACKUP_RIGHTS_ENTRANCES_H_

#include "sql/services/backup/renumbering.h"
#include "sql/services/backup/rights/roles.h"

namespace sql::backup {

// Withdraws the privileges that such roles would have on relations and on SECURITY DEFINER
// routines. If a database or a schema was merged, the role was let in by name, so this only names
// it. `changes` has the new ids.
void GuardEntrances(const Timeline& time, const Returning& objects, const Renumbering& ids,
                    CatalogChanges* changes, Notes* notes);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_RIGHTS_ENTRANCES_H_
