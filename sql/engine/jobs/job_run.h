// JobRun: one node's turn at a job, as the job's body sees it.
//
// Fencing:     a node that seems dead may still be running the body. A transaction that has called
//              Fence() commits only while this run is the latest, and the job is in the state in
//              which the run found it (JOB-FENCE).
// Concurrency: one loop; any number of calls at a time. Fence() may also run on another loop.
#ifndef SQL_ENGINE_JOBS_JOB_RUN_H_
#define SQL_ENGINE_JOBS_JOB_RUN_H_

#include <functional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/jobs/jobs.h"
#include "sql/engine/liveness/node_lease.h"

namespace sql {

class JobRun {
 public:
  // `lease` is the one in the job's row. It must outlive the run.
  JobRun(Jobs* jobs, JobRecord record, NodeLease* lease)
      : jobs_(*jobs), record_(std::move(record)), lease_(*lease), reported_(record_.progress) {}

  JobId id() const { return record_.id; }
  const JobSpec& spec() const { return record_.spec; }
  const JobRecord& record() const { return record_; }
  // The body may change it at any time. It is stored twice a second.
  JobProgress& progress() { return record_.progress; }

  // Returns the last checkpoint that any run has committed, or "".
  runtime::Task<absl::StatusOr<std::string>> ReadCheckpoint();

  // These three fence the transaction. They fail with CANCELLED if the run must stop.
  runtime::Task<absl::Status> Fence(txn::Transaction* transaction);
  runtime::Task<absl::Status> PutCheckpoint(std::string checkpoint, txn::Transaction* transaction);
  // Makes the job succeed together with its last effect, so that no cancellation comes between.
  runtime::Task<absl::Status> Succeed(std::string result, txn::Transaction* transaction);

  // PutCheckpoint() in a transaction of its own.
  runtime::Task<absl::Status> SaveCheckpoint(std::string checkpoint);

  // --- For the owner of the run ---

  // Stores the progress and the lease if they need it, and returns the job's state. Fails with
  // CANCELLED if the job has ended or has a later run.
  runtime::Task<absl::StatusOr<JobState>> Report();
  // Ends the run and its lease. It stores the progress and what `conclude` changes, which it calls
  // once in each attempt.
  runtime::Task<absl::Status> End(std::function<void(JobRecord*)> conclude);

 private:
  // Returns the stored record, if this run is its latest.
  runtime::Task<absl::StatusOr<JobRecord>> LockOwn(txn::LockMode mode,
                                                   txn::Transaction* transaction) const;
  runtime::Task<absl::Status> Update(std::function<void(JobRecord*)> update,
                                     txn::Transaction* transaction);

  Jobs& jobs_;
  JobRecord record_;
  NodeLease& lease_;
  JobProgress reported_;
};

}  // namespace sql

#endif  // SQL_ENGINE_JOBS_JOB_RUN_H_
