// The jobs that run SQL in a session of their own: schema changes, bulk DML and expiry.
#ifndef SQL_ENGINE_SESSION_STATEMENT_JOBS_H_
#define SQL_ENGINE_SESSION_STATEMENT_JOBS_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/jobs/job_runner.h"
#include "sql/engine/session/database.h"
#include "sql/engine/session/session.h"
#include "sql/engine/system/schema_job.h"

namespace sql {

// Opens a session in the database and with the settings of `job`.
runtime::Task<absl::StatusOr<std::unique_ptr<Session>>> OpenJobSession(Database* owner, JobId id,
                                                                       std::string user,
                                                                       SchemaJob job);
// The same, but the database and the user are those of `catalog`, and need not be committed.
absl::StatusOr<std::unique_ptr<Session>> OpenJobSessionIn(
    const std::shared_ptr<const Catalog>& catalog, Database* owner, JobId id, std::string user,
    SchemaJob job);

// `database` must live until the runner is closed.
void RegisterStatementJobs(Database* database, JobRunner* runner);

}  // namespace sql

#endif  // SQL_ENGINE_SESSION_STATEMENT_JOBS_H_
