// The jobs that run SQL in a session of their own: schema changes, bulk DML and expiry.
#ifndef SQL_SESSION_STATEMENT_JOBS_H_
#define SQL_SESSION_STATEMENT_JOBS_H_

#include "sql/jobs/job_runner.h"
#include "sql/session/database.h"

namespace sql {

// `database` must live until the runner is closed.
void RegisterStatementJobs(Database* database, JobRunner* runner);

}  // namespace sql

#endif  // SQL_SESSION_STATEMENT_JOBS_H_
