// Brings the loaded rows of stale tables (stale_tables.h) in line with the present definitions,
// before a restore makes them visible. It computes generated columns and indexes again, and then
// tests the constraints.
//
// Requires:    that no step of the restore can write any more.
// Resuming:    a run that is stopped leaves a part of the work, and the next one does all of it.
// Errors:      55000 if the rows cannot be made to fit.
// Concurrency: the loop of the job.
#ifndef SQL_BACKUP_REBUILD_H_
#define SQL_BACKUP_REBUILD_H_

#include <memory>

#include "absl/status/status.h"
#include "runtime/task.h"
#include "sql/backup/stale_tables.h"
#include "sql/jobs/job_run.h"
#include "sql/session/database.h"

namespace sql::backup {

// `catalog` has the restored objects.
runtime::Task<absl::Status> RebuildTables(Database* database, JobRun* run,
                                          std::shared_ptr<const Catalog> catalog,
                                          const StaleTables* stale);

}  // namespace sql::backup

#endif  // SQL_BACKUP_REBUILD_H_
