#include "sql/engine/jobs/jobs.h"

#include <algorithm>
#include <iterator>
#include <memory>

#include "absl/strings/str_cat.h"
#include "runtime/base/backoff.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/catalog/system_scan.h"
#include "sql/engine/jobs/features.h"
#include "sql/engine/jobs/job_rows.h"
#include "sql/engine/types/error.h"
#include "txn/gateway/session_errors.h"

namespace sql {

using runtime::Task;

namespace {

// Sets `steered` to whether the job is in the wanted state afterwards.
Task<absl::Status> TrySteer(JobId id, JobState wanted, bool* steered,
                            txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(std::optional<JobRecord> job,
                      co_await LockJob(id, txn::LockMode::kExclusive, transaction));
  *steered = job && (job->state <= JobState::kPaused || job->state == wanted);
  if (!*steered) co_return absl::OkStatus();
  job->state = wanted;
  co_return PutJob(*job, transaction);
}

Task<absl::Status> TryDropSchedule(std::string name, txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(const txn::Values found,
                      co_await transaction->Get({JobScheduleKey(name)}, txn::LockMode::kExclusive));
  if (found.front()) co_return transaction->Delete(JobScheduleKey(name));
  co_return SqlError(sqlstate::kUndefinedObject,
                     absl::StrCat("schedule \"", name, "\" does not exist"));
}

}  // namespace

Task<absl::Status> SetScheduleIn(JobSchedule schedule, bool keeps_time,
                                 txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(
      const txn::Values found,
      co_await transaction->Get({JobScheduleKey(schedule.name)}, txn::LockMode::kExclusive));
  if (found.front()) {
    CO_ASSIGN_OR_RETURN(const JobSchedule old, DecodeJobSchedule(*found.front()));
    schedule.last_job = old.last_job;
    schedule.succeeded = old.succeeded;
    if (keeps_time && old.every == schedule.every) schedule.next = old.next;
  }
  co_return PutJobSchedule(schedule, transaction);
}

absl::Status DropScheduleIn(const std::string& name, txn::Transaction* transaction) {
  return transaction->Delete(JobScheduleKey(name));
}

Task<absl::Status> StartJobIn(JobRecord* job, txn::Transaction* transaction) {
  return InsertJob(job, transaction);
}

Task<absl::Status> CancelJobIn(JobId id, txn::Transaction* transaction) {
  bool steered = false;
  co_return co_await TrySteer(id, JobState::kCancelling, &steered, transaction);
}

const char* JobStateName(JobState state) {
  constexpr const char* kNames[] = {"running",   "paused",    "cancelling", "failing",
                                    "succeeded", "cancelled", "failed"};
  return kNames[static_cast<size_t>(state)];
}

Task<absl::StatusOr<JobId>> Jobs::Start(JobSpec spec) {
  CO_RETURN_IF_ERROR(co_await world_.level().Require(runtime::feature::kJobs));
  JobRecord job{.spec = std::move(spec), .created = Now(), .node = world_.node()};
  CO_RETURN_IF_ERROR((co_await gateway_.Run(std::bind_front(InsertJob, &job))).status());
  wake_();
  co_return job.id;
}

Task<absl::StatusOr<std::string>> Jobs::Await(JobId id) {
  constexpr runtime::Duration kPauseMax = std::chrono::milliseconds(100);
  for (runtime::Backoff backoff(kPauseMax / 16, kPauseMax);;) {
    const absl::StatusOr<JobRecord> job = co_await Find(id);
    const bool may_pass = absl::IsUnavailable(job.status()) || txn::IsOverload(job.status());
    if (!job.ok() && !may_pass) co_return job.status();
    if (job.ok() && job->state == JobState::kSucceeded) co_return job->result;
    if (job.ok() && job->state == JobState::kCancelled) co_return JobCancelled(id);
    if (job.ok() && job->state == JobState::kFailed) co_return job->error;
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(backoff.Next()));
  }
}

Task<absl::Status> Jobs::Steer(JobId id, JobState wanted) {
  bool steered = false;
  CO_RETURN_IF_ERROR(
      (co_await gateway_.Run(std::bind_front(TrySteer, id, wanted, &steered))).status());
  wake_();
  if (steered) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const JobRecord job, co_await Find(id));
  co_return SqlError(sqlstate::kNotInPrerequisiteState,
                     absl::StrCat("job ", id, " is already in state ", JobStateName(job.state)));
}

Task<absl::StatusOr<JobRecord>> Jobs::Find(JobId id) {
  const std::unique_ptr<txn::ReadOnly> snapshot = gateway_.BeginReadOnly({.single = true});
  CO_ASSIGN_OR_RETURN(
      const txn::Values found,
      co_await snapshot->Get({JobKey(SystemRows::kJobs, id), JobKey(SystemRows::kEndedJobs, id)}));
  for (const std::optional<std::string>& row : found) {
    if (row) co_return DecodeJob(*row);
  }
  co_return SqlError(sqlstate::kUndefinedObject, absl::StrCat("job ", id, " does not exist"));
}

Task<absl::StatusOr<std::vector<JobRecord>>> Jobs::List() {
  const std::unique_ptr<txn::ReadOnly> snapshot = gateway_.BeginReadOnly({});
  std::vector<JobRecord> all;
  for (const SystemRows kind : {SystemRows::kJobs, SystemRows::kEndedJobs}) {
    CO_ASSIGN_OR_RETURN(std::vector<JobRecord> some,
                        co_await DecodeSystemRows(snapshot.get(), kind, DecodeJob));
    std::ranges::move(some, std::back_inserter(all));
  }
  std::ranges::sort(all, {}, &JobRecord::id);
  co_return all;
}

Task<absl::Status> Jobs::SetSchedule(JobSchedule schedule) {
  if (schedule.every < std::chrono::seconds(1)) {
    co_return SqlError(sqlstate::kInvalidParameter,
                       "the interval of a schedule must be at least one second");
  }
  CO_RETURN_IF_ERROR(co_await world_.level().Require(runtime::feature::kJobs, "a schedule"));
  if (schedule.next == runtime::Timestamp::Min()) schedule.next = Now();
  const txn::Gateway::Body set = std::bind_front(SetScheduleIn, schedule, /*keeps_time=*/false);
  CO_RETURN_IF_ERROR((co_await gateway_.Run(set)).status());
  wake_();
  co_return absl::OkStatus();
}

Task<absl::Status> Jobs::DropSchedule(std::string name) {
  co_return (co_await gateway_.Run(std::bind_front(TryDropSchedule, name))).status();
}

Task<absl::StatusOr<std::vector<JobSchedule>>> Jobs::Schedules() {
  const std::unique_ptr<txn::ReadOnly> snapshot = gateway_.BeginReadOnly({.single = true});
  co_return co_await DecodeSystemRows(snapshot.get(), SystemRows::kJobSchedules, DecodeJobSchedule);
}

}  // namespace sql
