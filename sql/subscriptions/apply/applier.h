// Applier: what a Follower does with the publisher's stream. TableApplier is that of an ordinary
// subscription.
//
// The stream has the frame of pgoutput: each transaction is a Begin, its messages and a Commit. The
// Follower reads that frame, and the applier gets all messages inside it.
//
// Place:       one for each connection to the stream, on the loop of the job.
#ifndef SQL_SUBSCRIPTIONS_APPLY_APPLIER_H_
#define SQL_SUBSCRIPTIONS_APPLY_APPLIER_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/task.h"
#include "sql/catalog/subscription.h"
#include "sql/frame/frame.h"
#include "sql/jobs/job_run.h"
#include "sql/session/database.h"
#include "sql/session/session.h"
#include "sql/subscriptions/publisher.h"
#include "sql/subscriptions/subscription_rows.h"

namespace sql::subscriptions {

// One try of a job to follow its publisher. It ends with the first error.
struct Following {
  // Opens a session of the subscription's owner, as a replica and with an empty search path.
  runtime::Task<absl::StatusOr<std::unique_ptr<Session>>> OpenSession() const;
  // Runs `work` in a transaction, which is tried again after a conflict. It commits only while the
  // run is the job's latest (JOB-FENCE), and the subscription is as this object has it.
  using Work = std::function<runtime::Task<absl::Status>(Frame*)>;
  runtime::Task<absl::Status> Commit(Session* session, Work work) const;

  Database* database;
  JobRun* run;
  Subscription subscription;
  std::string owner;
  PublisherAddress address;
};

// A transaction of the publisher.
struct SourceTransaction {
  Lsn commit = 0;        // Its name in errors and in SKIP.
  bool skipped = false;  // Its changes must not be applied. What it describes still holds.
};

class Applier {
 public:
  virtual ~Applier() = default;

  // Makes the first copies, before the stream starts. It may move the stored position.
  virtual runtime::Task<absl::Status> Prepare() = 0;
  // The options of START_REPLICATION, without the parentheses.
  virtual std::string StreamOptions() const = 0;

  // One local transaction holds one or more whole source transactions. Each attempt of it calls
  // BeginAttempt(), Apply() for each message, and EndSource() after each source transaction. A
  // new attempt gets the same messages again, or only the first ones.
  virtual void BeginAttempt() = 0;
  virtual runtime::Task<absl::Status> Apply(Frame* frame, SourceTransaction source,
                                            absl::string_view message) = 0;
  virtual runtime::Task<absl::Status> EndSource(Frame* frame) = 0;
  // The last attempt has committed.
  virtual void Committed() = 0;
};

}  // namespace sql::subscriptions

#endif  // SQL_SUBSCRIPTIONS_APPLY_APPLIER_H_
