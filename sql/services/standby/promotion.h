// The job that promotes a standby: the cluster stops following, and takes writes (SB-PROMOTE).
//
// If the first cluster answers, the job first waits until the standby has all that was committed
// there when the job began. Work that was under way in the first cluster ends as after a crash.
#ifndef SQL_SERVICES_STANDBY_PROMOTION_H_
#define SQL_SERVICES_STANDBY_PROMOTION_H_

#include <string>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/jobs/job_runner.h"
#include "sql/engine/jobs/jobs.h"
#include "sql/engine/session/database.h"

namespace sql::standby {

inline constexpr char kPromotionJob[] = "promotion";

// `database` must be the node's primary one.
JobKind PromotionJobKind(Database* database);

// Fails with 55000 unless the cluster is a standby with a complete copy. With `force`, the job does
// not wait for the first cluster. The caller checks the user's rights.
runtime::Task<absl::StatusOr<JobId>> StartPromotion(LoopShared* database, bool force,
                                                    std::string user);

}  // namespace sql::standby

#endif  // SQL_SERVICES_STANDBY_PROMOTION_H_
