// JobRun: one node's turn at a job, as the job's body sees it.
//
// Fencing:     a node that seems dead may still be running the body. A transaction that has called
//              Fence() commits only while this run is the latest, and the job is in the state in
//              which the run found it (JOB-FENCE).
// Concurrency: one loop; any number of calls at a time.
#ifndef SQL_JOBS_JOB_RUN_H_
#define SQL_JOBS_JOB_RUN_H_

#include <functional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/jobs/jobs.h"

namespace sql {

class JobRun {
 public:
  JobRun(Jobs* jobs, JobRecord record) : jobs_(*jobs), record_(std::move(record)) {}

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

  // Extends the lease, stores the progress, and returns the job's state. Fails with CANCELLED if
  // the job has ended or has a later run.
  runtime::Task<absl::StatusOr<JobState>> Renew();
  // Stores the progress and what `update` changes. It calls `update` once in each attempt.
  runtime::Task<absl::Status> Store(std::function<void(JobRecord*)> update);

 private:
  // Returns the stored record, if this run is its latest.
  runtime::Task<absl::StatusOr<JobRecord>> LockOwn(txn::LockMode mode,
                                                   txn::Transaction* transaction) const;
  runtime::Task<absl::Status> Update(std::function<void(JobRecord*)> update,
                                     txn::Transaction* transaction);

  Jobs& jobs_;
  JobRecord record_;
};

}  // namespace sql

#endif  // SQL_JOBS_JOB_RUN_H_
