// The job of an enabled subscription. It never fails: after an error it stores the error for the
// views, waits, and follows the publisher again from the stored position.
#ifndef SQL_SERVICES_SUBSCRIPTIONS_APPLY_SUBSCRIPTION_JOB_H_
#define SQL_SERVICES_SUBSCRIPTIONS_APPLY_SUBSCRIPTION_JOB_H_

#include <functional>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/jobs/job_runner.h"
#include "sql/engine/session/database.h"
#include "sql/services/subscriptions/apply/applier.h"

namespace sql::subscriptions {

// Each try begins with a call of `find` and of `make_applier`.
struct FollowerKind {
  ObjectId id;  // The progress is stored under it.
  // Returns what to follow, or nullopt if the job should end.
  std::function<std::optional<Subscription>(const Catalog&)> find;
  std::function<std::unique_ptr<Applier>(const Following*)> make_applier;
};

// Runs the job of a subscription or a standby. It returns an error only when the run must stop.
runtime::Task<absl::Status> KeepFollowing(Database* database, JobRun* run, FollowerKind kind);

// `database` must be the node's primary one.
JobKind SubscriptionJobKind(Database* database);

}  // namespace sql::subscriptions

#endif  // SQL_SERVICES_SUBSCRIPTIONS_APPLY_SUBSCRIPTION_JOB_H_
