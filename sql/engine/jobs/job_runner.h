// JobRunner: runs the jobs that no live node has, and starts those that schedules ask for.
//
// Place:       one per node, on the loop of its primary Database. The bodies run there.
// Concurrency: one loop.
#ifndef SQL_ENGINE_JOBS_JOB_RUNNER_H_
#define SQL_ENGINE_JOBS_JOB_RUNNER_H_

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/jobs/job_metrics.h"
#include "sql/engine/jobs/job_run.h"

namespace sql {

// Both functions are cancelled when the run must stop, and may be called again on any node. They
// are also called again after UNAVAILABLE, ABORTED, UNKNOWN or DEADLINE_EXCEEDED.
struct JobKind {
  // Continues from the checkpoint, and returns the job's result.
  std::function<runtime::Task<absl::StatusOr<std::string>>(JobRun*)> run;
  // Undoes the work of a job that has failed or was cancelled. It may be null.
  std::function<runtime::Task<absl::Status>(JobRun*)> clean_up = nullptr;
  // The job runs until it is cancelled, so it neither waits for a place on its node nor takes one.
  bool endless = false;
  // The job is never slowed: it must keep up with another cluster, or clients wait for its end.
  bool urgent = false;
};

class JobRunner {
 public:
  explicit JobRunner(Jobs* jobs);

  // What `kind` refers to must live until Close() has returned.
  void Register(const std::string& name, JobKind kind);
  // Makes the runner look for work. Any loop may call it.
  void Wake() const;
  // Stops the runs, and leaves their jobs to other nodes.
  runtime::Task<void> Close() { return scope_.Close(); }

 private:
  bool IsEndless(const JobRecord& job) const;
  runtime::Task<void> PollForever();
  runtime::Task<absl::Status> Poll();
  runtime::Task<absl::Status> PollSchedules();
  runtime::Task<void> Adopt(JobId id);
  runtime::Task<void> Drive(JobRun* run);

  Jobs& jobs_;
  runtime::Executor& loop_ = runtime::Executor::Current();
  std::map<std::string, JobKind> kinds_;
  std::set<JobId> running_;
  JobMetrics metrics_{&jobs_.world().metrics()};
  const std::shared_ptr<runtime::Event> woken_ = std::make_shared<runtime::Event>();
  runtime::TaskScope scope_{loop_};
};

}  // namespace sql

#endif  // SQL_ENGINE_JOBS_JOB_RUNNER_H_
