// AttachedJob: a job whose work is part of a client's transaction, such as an index build.
//
// It is listed, paused and cancelled like any job, but ends with its session. Its record is kept in
// the background, so the work never waits for that record or fails because of it.
//
// Owner:       the work and Record() together.
// Concurrency: one loop.
#ifndef SQL_ENGINE_JOBS_ATTACHED_JOB_H_
#define SQL_ENGINE_JOBS_ATTACHED_JOB_H_

#include <memory>

#include "absl/status/status.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "sql/engine/jobs/jobs.h"

namespace sql {

class AttachedJob {
 public:
  // Keeps the record until the job ends. Below level 2 there is none.
  static runtime::Task<void> Record(std::shared_ptr<AttachedJob> self, Jobs* jobs, JobSpec spec);

  JobProgress& progress() { return progress_; }
  // The work calls this between its steps. It waits while the job is paused, and fails with 57014
  // if the job was cancelled.
  runtime::Task<absl::Status> Proceed();
  // Only the first call counts.
  void End(absl::Status outcome);

 private:
  runtime::Task<absl::Status> AwaitEnd() { co_return co_await ended_.Wait(); }
  void Conclude(JobRecord* job) const;

  JobId id_ = 0;
  JobState state_ = JobState::kRunning;
  JobProgress progress_;
  absl::Status outcome_;
  runtime::Event ended_;
};

}  // namespace sql

#endif  // SQL_ENGINE_JOBS_ATTACHED_JOB_H_
