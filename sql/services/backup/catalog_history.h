// The catalog in a backup. Each backup has one file with the catalog's rows at its start, and all
// their versions up to its end. So it knows the definitions at any time in between.
#ifndef SQL_SERVICES_BACKUP_CATALOG_HISTORY_H_
#define SQL_SERVICES_BACKUP_CATALOG_HISTORY_H_

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/services/backup/file_format.h"
#include "sql/services/backup/reach.h"
#include "txn/gateway/gateway.h"

namespace sql::backup {

struct CatalogHistory {
  std::string versions;      // The content of the file.
  std::set<ObjectId> spans;  // Those of all objects that were in the scope at any time.
  std::vector<pb::Reach> reaches;
  // These names of the scope meant an existing object at some time of the backup.
  std::set<std::string> names_seen;
  std::shared_ptr<const Catalog> last;  // The whole catalog at the backup's end.
};

// Leaves out the objects beyond the scope. Roles have their passwords only for the whole cluster.
// The function also advances `scope` through all versions of the catalog.
runtime::Task<absl::StatusOr<CatalogHistory>> ReadCatalogHistory(txn::Gateway* gateway,
                                                                 const Builtins* builtins,
                                                                 const pb::Manifest* backup,
                                                                 ScopeFollower* scope);

absl::StatusOr<std::shared_ptr<const Catalog>> CatalogAt(absl::string_view versions,
                                                         runtime::Timestamp at,
                                                         const Builtins* builtins);

// Returns the last records of those objects of `then` that were dropped after `since` and up to
// `through`. It looks back only as far as the cluster keeps history.
runtime::Task<absl::StatusOr<CatalogChanges>> ReadDroppedRecords(txn::Gateway* gateway,
                                                                 const Catalog* then,
                                                                 runtime::Timestamp since,
                                                                 runtime::Timestamp through);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_CATALOG_HISTORY_H_
