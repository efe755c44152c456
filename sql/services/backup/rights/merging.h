// Merges the backup's record of a database or a schema into the existing one. Nothing here waits.
#ifndef SQL_SERVICES_BACKUP_RIGHTS_MERGING_H_
#define SQL_SERVICES_BACKUP_RIGHTS_MERGING_H_

#include <memory>

#include "sql/services/backup/rights/timeline.h"

namespace sql::backup {

// Whether the database has no objects but schemas.
bool IsEmptyDatabase(const Catalog& catalog, ObjectId database);

// A privilege is granted or revoked if either record has done so. Where both have a setting, a
// placement or a limit, the existing one stays. Only an empty database changes owners.
//
// `saved` has the new ids, and `draft` is the present catalog with the new objects.
std::shared_ptr<Object> MergeRecord(const Timeline& time, const Catalog& draft, ObjectId old_id,
                                    const Object& saved, Notes* notes);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_RIGHTS_MERGING_H_
