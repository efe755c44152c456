// The job that checks tables, indexes and replicas (sql/check). All its runs read at one timestamp,
// for which it holds history. It writes nothing but that hold and its own checkpoint.
#ifndef SQL_SESSION_CHECK_JOB_H_
#define SQL_SESSION_CHECK_JOB_H_

#include "sql/jobs/job_runner.h"
#include "sql/session/database.h"

namespace sql {

// `database` must live until the runner is closed.
void RegisterCheckJob(Database* database, JobRunner* runner);

}  // namespace sql

#endif  // SQL_SESSION_CHECK_JOB_H_
