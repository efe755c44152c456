// The first copy of a standby: all keys of the first cluster at one timestamp (SB-COPY).
//
// One transaction writes the system rows, and a row for each range of the other keys. Several
// connections then copy these pieces. Each page commits with its piece's row, so a fault costs one
// page. The last transaction opens the standby for reads, and gives it its position.
#ifndef SQL_SERVICES_STANDBY_APPLY_FIRST_COPY_H_
#define SQL_SERVICES_STANDBY_APPLY_FIRST_COPY_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/services/subscriptions/apply/following.h"

namespace sql::standby {

// Goes on with the copy until it is complete. Several runs of a job may call it at once.
runtime::Task<absl::Status> CompleteFirstCopy(const subscriptions::Following* following);

}  // namespace sql::standby

#endif  // SQL_SERVICES_STANDBY_APPLY_FIRST_COPY_H_
