#include "sql/engine/jobs/attached_job.h"

#include <functional>
#include <tuple>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/jobs/features.h"
#include "sql/engine/jobs/job_rows.h"
#include "sql/engine/jobs/job_run.h"
#include "sql/engine/liveness/node_lease.h"

namespace sql {

using runtime::Task;

Task<void> AttachedJob::Record(std::shared_ptr<AttachedJob> self, Jobs* jobs, JobSpec spec) {
  if (!jobs->world().level().Allows(runtime::feature::kJobs)) co_return;
  JobRecord job{.spec = std::move(spec),
                .attached = true,
                .created = jobs->Now(),
                .run = 1,
                .node = jobs->world().node()};
  NodeLease lease(&jobs->liveness(), &jobs->gateway(), kJobTerms);
  const NodeLease::Store insert = [&job](LeaseMark mark, txn::Transaction* transaction) {
    job.lease = mark;
    return InsertJob(&job, transaction);
  };
  if (!(co_await lease.Write(insert)).ok()) co_return;
  self->id_ = job.id;
  JobRun run(jobs, std::move(job), &lease);
  while (
      absl::IsDeadlineExceeded(co_await runtime::WithTimeout(kJobReportEvery, self->AwaitEnd()))) {
    run.progress() = self->progress_;
    const absl::StatusOr<JobState> state = co_await run.Report();
    // If another node has recorded the job as failed, the work must not go on.
    if (absl::IsCancelled(state.status())) {
      self->state_ = JobState::kFailed;
      co_return;
    }
    self->state_ = state.value_or(self->state_);
  }
  run.progress() = self->progress_;
  if (self->ended_.is_set()) {
    std::ignore = co_await run.End(std::bind_front(&AttachedJob::Conclude, self.get()));
  }
}

void AttachedJob::Conclude(JobRecord* job) const {
  if (outcome_.ok()) {
    job->Succeed("");
  } else if (job->state == JobState::kCancelling || absl::IsCancelled(outcome_)) {
    job->state = JobState::kCancelled;
  } else {
    job->state = JobState::kFailed;
    job->error = outcome_;
  }
}

Task<absl::Status> AttachedJob::Proceed() {
  while (state_ == JobState::kPaused)
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kJobReportEvery));
  if (state_ == JobState::kFailed) {
    co_return absl::AbortedError("another node ended the job because this node stopped responding");
  }
  co_return state_ == JobState::kCancelling ? JobCancelled(id_) : absl::OkStatus();
}

void AttachedJob::End(absl::Status outcome) {
  if (ended_.is_set()) return;
  outcome_ = std::move(outcome);
  ended_.Set();
}

}  // namespace sql
