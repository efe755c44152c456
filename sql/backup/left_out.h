// Names what a restore leaves out of the definitions around its objects. Nothing here waits.
#ifndef SQL_BACKUP_LEFT_OUT_H_
#define SQL_BACKUP_LEFT_OUT_H_

#include "sql/backup/restore_plan.h"

namespace sql::backup {

// Adds a sentence to `notes` for each such omission. `plan` was made from `backup` for `scope`.
void NameLeftOut(const Catalog& backup, const RestorePlan& plan, const pb::Scope& scope,
                 Notes* notes);

}  // namespace sql::backup

#endif  // SQL_BACKUP_LEFT_OUT_H_
