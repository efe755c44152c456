// Keeps the results of functions (sql/engine/catalog/builtins/former_results.h) for the objects
// that a restore or a recovery brings into an existing database.
#ifndef SQL_SERVICES_BACKUP_RESTORED_RESULTS_H_
#define SQL_SERVICES_BACKUP_RESTORED_RESULTS_H_

#include "absl/status/status.h"
#include "sql/services/backup/renumbering.h"
#include "sql/services/backup/rights/roles.h"

namespace sql::backup {

// An empty database takes the results of the restored one. Any other keeps its own, and `notes`
// says so. It fails with 55000 if the stored values of a returning table may depend on them.
absl::Status SettleResults(const Timeline& time, const Returning& objects, const Renumbering& ids,
                           CatalogChanges* changes, Notes* notes);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_RESTORED_RESULTS_H_
