// Makes a new cluster the standby of another one.
#ifndef SQL_SERVICES_STANDBY_START_H_
#define SQL_SERVICES_STANDBY_START_H_

#include <string>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/shared/loop_shared.h"

namespace sql::standby {

// Creates the slot in the first cluster, makes this cluster read-only, and starts its job. On a
// standby it replaces the connection and the job. It returns a sentence for the user. The caller
// checks the user's rights.
runtime::Task<absl::StatusOr<std::string>> StartStandby(LoopShared* database,
                                                        std::string connection, std::string user);

}  // namespace sql::standby

#endif  // SQL_SERVICES_STANDBY_START_H_
