// Takes the ids and the shards for the objects that a restore creates. If the restore goes no
// further, the ids stay unused and the shard master merges the shards away.
#ifndef SQL_SERVICES_BACKUP_NEW_IDS_H_
#define SQL_SERVICES_BACKUP_NEW_IDS_H_

#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/migration/schema_service.h"
#include "sql/services/backup/renumbering.h"

namespace sql::backup {

// Returns `ids` with new ones for the created objects and their parts.
runtime::Task<absl::StatusOr<Renumbering>> TakeNewIds(const CatalogChanges* created,
                                                      Renumbering ids,
                                                      std::shared_ptr<const Catalog> cluster,
                                                      SchemaService* schema);

// Creates the shards of the new tables that have split points.
runtime::Task<absl::Status> FoundShards(const CatalogChanges* changes, SchemaService* schema);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_NEW_IDS_H_
