// Following: one try of a job to follow its publisher. It ends with the first error.
//
// Place:       the loop of the job. The copy and the follower share it.
#ifndef SQL_SERVICES_SUBSCRIPTIONS_APPLY_FOLLOWING_H_
#define SQL_SERVICES_SUBSCRIPTIONS_APPLY_FOLLOWING_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/objects/subscription.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/jobs/job_run.h"
#include "sql/engine/session/database.h"
#include "sql/engine/session/session.h"
#include "sql/services/subscriptions/publisher.h"

namespace sql::subscriptions {

struct Following {
  // Opens a session of the subscription's owner, as a replica and with an empty search path.
  runtime::Task<absl::StatusOr<std::unique_ptr<Session>>> OpenSession() const;
  // Runs `work` in a transaction, and again after an abort. It commits only while the run is the
  // job's latest (JOB-FENCE), and the subscription has the same owner.
  using Work = std::function<runtime::Task<absl::Status>(Frame*)>;
  runtime::Task<absl::Status> Commit(Session* session, Work work) const;
  // Removes a stored error that may pass, so that the views do not show it during a long copy.
  runtime::Task<absl::Status> ClearPassingError() const;

  runtime::World& world() const { return database->core().world(); }

  Database* database;
  JobRun* run;
  Subscription subscription;
  std::string owner;
  PublisherAddress address;
};

}  // namespace sql::subscriptions

#endif  // SQL_SERVICES_SUBSCRIPTIONS_APPLY_FOLLOWING_H_
