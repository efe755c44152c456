// Names what a restore leaves out of the definitions around its objects. Nothing here waits.
#ifndef SQL_SERVICES_BACKUP_LEFT_OUT_H_
#define SQL_SERVICES_BACKUP_LEFT_OUT_H_

#include <string>
#include <vector>

#include "sql/services/backup/restore_plan.h"

namespace sql::backup {

// Adds a sentence to `notes` for each such omission. `plan` was made from `backup` for `scope`.
void NameLeftOut(const Catalog& backup, const RestorePlan& plan, const pb::Scope& scope,
                 Notes* notes);
// For tables that are restored away from their database: names the columns whose values may be the
// OIDs of objects that stay there.
void NameLooseOids(const Catalog& backup, const RestorePlan& plan, Notes* notes);

// Returns a phrase for each cast and operator of `old` that is on a type among `created`, and that
// does not return with it.
std::vector<std::string> CastsAndOperatorsLeft(const Catalog& old, const CatalogChanges& created);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_LEFT_OUT_H_
