#include "sql/engine/jobs/job_run.h"

#include <functional>
#include <memory>

#include "runtime/base/status_macros.h"
#include "sql/engine/jobs/job_rows.h"

namespace sql {

using runtime::Task;

Task<absl::StatusOr<std::string>> JobRun::ReadCheckpoint() {
  const std::unique_ptr<txn::ReadOnly> snapshot = jobs_.gateway().BeginReadOnly({.single = true});
  CO_ASSIGN_OR_RETURN(const txn::Values found,
                      co_await snapshot->Get({JobKey(SystemRows::kJobCheckpoints, id())}));
  co_return found.front().value_or("");
}

Task<absl::StatusOr<JobRecord>> JobRun::LockOwn(txn::LockMode mode,
                                                txn::Transaction* transaction) const {
  CO_ASSIGN_OR_RETURN(std::optional<JobRecord> job, co_await LockJob(id(), mode, transaction));
  if (!job) co_return absl::CancelledError("the job has ended");
  if (job->run != record_.run)
    co_return absl::CancelledError("another node has taken the job over");
  co_return *std::move(job);
}

Task<absl::Status> JobRun::Fence(txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(const JobRecord job, co_await LockOwn(txn::LockMode::kShared, transaction));
  if (job.state != record_.state) co_return absl::CancelledError("the job was paused or cancelled");
  co_return absl::OkStatus();
}

Task<absl::Status> JobRun::PutCheckpoint(std::string checkpoint, txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(co_await Fence(transaction));
  co_return transaction->Put(JobKey(SystemRows::kJobCheckpoints, id()), std::move(checkpoint));
}

Task<absl::Status> JobRun::SaveCheckpoint(std::string checkpoint) {
  const txn::Gateway::Body save = std::bind_front(&JobRun::PutCheckpoint, this, checkpoint);
  co_return (co_await jobs_.gateway().Run(save)).status();
}

Task<absl::Status> JobRun::Succeed(std::string result, txn::Transaction* transaction) {
  // To upgrade the lock of Fence() could deadlock with a report.
  CO_RETURN_IF_ERROR((co_await LockOwn(txn::LockMode::kExclusive, transaction)).status());
  CO_RETURN_IF_ERROR(co_await Fence(transaction));
  co_return co_await Update([&result](JobRecord* job) { job->Succeed(result); }, transaction);
}

Task<absl::Status> JobRun::Update(std::function<void(JobRecord*)> update,
                                  txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(JobRecord job, co_await LockOwn(txn::LockMode::kExclusive, transaction));
  job.progress = record_.progress;
  update(&job);
  if (job.ended()) job.finished = jobs_.Now();
  co_return PutJob(job, transaction);
}

Task<absl::Status> JobRun::End(std::function<void(JobRecord*)> conclude) {
  const std::function<void(JobRecord*)> end = [&conclude](JobRecord* job) {
    job->lease = {};
    conclude(job);
  };
  const absl::Status ended =
      (co_await jobs_.gateway().Run(std::bind_front(&JobRun::Update, this, end))).status();
  lease_.End(/*row_is_clear=*/ended.ok() || absl::IsCancelled(ended));
  co_return ended;
}

Task<absl::StatusOr<JobState>> JobRun::Report() {
  if (lease_.kept() && record_.progress == reported_) {
    CO_ASSIGN_OR_RETURN(const JobRecord job, co_await jobs_.Find(id()));
    if (!job.ended() && job.run == record_.run) co_return job.state;
    co_return absl::CancelledError("the job has ended, or has a later run");
  }
  JobState state = record_.state;
  JobProgress progress;
  const NodeLease::Store store = [&](LeaseMark mark, txn::Transaction* transaction) {
    const auto report = [mark, &state, &progress](JobRecord* job) {
      job->lease = mark;
      state = job->state;
      progress = job->progress;
    };
    return Update(report, transaction);
  };
  CO_RETURN_IF_ERROR(co_await lease_.Write(store));
  reported_ = std::move(progress);
  co_return state;
}

}  // namespace sql
