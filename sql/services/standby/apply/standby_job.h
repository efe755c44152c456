// The job of a standby. It is that of a subscription (subscription_job.h), with another Applier.
//
// The applier first completes the copy. In the stream, each transaction is a whole window of the
// first cluster's time, so the standby commits only states that this cluster had (SB-WINDOW).
#ifndef SQL_SERVICES_STANDBY_APPLY_STANDBY_JOB_H_
#define SQL_SERVICES_STANDBY_APPLY_STANDBY_JOB_H_

#include "sql/engine/jobs/job_runner.h"
#include "sql/engine/session/database.h"

namespace sql::standby {

// `database` must be the node's primary one.
JobKind StandbyJobKind(Database* database);

}  // namespace sql::standby

#endif  // SQL_SERVICES_STANDBY_APPLY_STANDBY_JOB_H_
