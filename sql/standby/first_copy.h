// The first copy of a standby: all keys of the first cluster at one timestamp (SB-COPY).
//
// One transaction writes the system rows, and a row for each range of the other keys. Several
// connections then copy these pieces. Each page commits with its piece's row, so a fault costs one
// page. The last transaction opens the standby for reads, and gives it its position.
#ifndef SQL_STANDBY_FIRST_COPY_H_
#define SQL_STANDBY_FIRST_COPY_H_

#include "absl/status/status.h"
#include "runtime/task.h"
#include "sql/frame/shared/loop_shared.h"
#include "sql/jobs/job_run.h"
#include "sql/subscriptions/publisher.h"

namespace sql::standby {

// Goes on with the copy until it is complete. Several runs of a job may call it at once.
runtime::Task<absl::Status> CompleteFirstCopy(LoopShared* database, JobRun* run,
                                              subscriptions::PublisherAddress address);

}  // namespace sql::standby

#endif  // SQL_STANDBY_FIRST_COPY_H_
