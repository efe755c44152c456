// Brings the loaded rows of stale tables (stale_tables.h) in line with the present definitions,
// before a restore makes them visible. It moves rows to their partitions, computes generated
// columns and indexes again, and then tests the constraints.
//
// Levels:      below that of feature::kKeyLibraries, it first compares, and writes only to a table
//              whose stored values differ. It always does so if only new OIDs are the cause. The
//              writes that only they cause need feature::kOidRebuilds.
// Resuming:    a run that is stopped leaves a part of the work, and the next one does all of it.
// Errors:      55000 if the rows cannot be made to fit. No other restore could avoid new OIDs, so
//              what a test finds because of them is only listed in the StaleTable.
// Concurrency: the loop of the job.
#ifndef SQL_SERVICES_BACKUP_REBUILD_H_
#define SQL_SERVICES_BACKUP_REBUILD_H_

#include <functional>
#include <memory>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/jobs/job_run.h"
#include "sql/engine/session/database.h"
#include "sql/services/backup/stale_tables.h"

namespace sql::backup {

// It is called before the writes to each table. After it, no step of the restore may write.
using BeforeRebuild = std::function<runtime::Task<absl::Status>()>;

// `catalog` has the restored objects.
runtime::Task<absl::Status> RebuildTables(Database* database, JobRun* run,
                                          std::shared_ptr<const Catalog> catalog,
                                          StaleTables* stale, BeforeRebuild before);

// Makes the broken constraints NOT VALID, also in the tables from which they are inherited. Makes
// the indexes that could not be built outdated.
void MarkBrokenParts(const StaleTables& rebuilt, CatalogChanges* changes);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_REBUILD_H_
