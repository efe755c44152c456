#include "sql/engine/jobs/job_rows.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/jobs/jobs.pb.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

constexpr JobId kEndedJobsKept = 1000;

void EncodeSpec(const JobSpec& spec, isochron::sql::StoredJobSpec* stored) {
  stored->set_kind(spec.kind);
  stored->set_description(spec.description);
  stored->set_user(spec.user);
  stored->set_arguments(spec.arguments);
}

JobSpec DecodeSpec(const isochron::sql::StoredJobSpec& stored) {
  return {stored.kind(), stored.description(), stored.user(), stored.arguments()};
}

std::string EncodeJob(const JobRecord& job) {
  isochron::sql::StoredJob stored;
  stored.set_id(job.id);
  EncodeSpec(job.spec, stored.mutable_spec());
  if (job.ended()) stored.mutable_spec()->clear_arguments();
  stored.set_schedule(job.schedule);
  stored.set_attached(job.attached);
  stored.set_state(static_cast<uint32_t>(job.state));
  stored.set_phase(job.progress.phase);
  stored.set_done(job.progress.done);
  stored.set_total(job.progress.total);
  stored.set_created(job.created.nanoseconds());
  stored.set_finished(job.finished.nanoseconds());
  stored.set_run(job.run);
  stored.set_node(job.node.value());
  stored.set_lease_end(job.lease.until.nanoseconds());
  stored.set_incarnation(job.lease.incarnation);
  stored.set_result(job.result);
  if (!job.error.ok()) {
    const ErrorReport report = ReportOf(job.error);
    stored.set_sqlstate(report.sqlstate);
    stored.set_message(report.message);
    stored.set_detail(report.detail);
    stored.set_hint(report.hint);
  }
  return stored.SerializeAsString();
}

}  // namespace

absl::StatusOr<JobRecord> DecodeJob(const std::string& bytes) {
  isochron::sql::StoredJob stored;
  if (!stored.ParseFromString(bytes) || stored.state() > static_cast<uint32_t>(JobState::kFailed)) {
    return absl::DataLossError("the record of a job is damaged");
  }
  JobRecord job{.id = stored.id(),
                .spec = DecodeSpec(stored.spec()),
                .schedule = stored.schedule(),
                .attached = stored.attached(),
                .state = static_cast<JobState>(stored.state()),
                .progress = {stored.phase(), stored.done(), stored.total()},
                .created = Timestamp(stored.created()),
                .finished = Timestamp(stored.finished()),
                .run = stored.run(),
                .node = runtime::NodeId(stored.node()),
                .lease = {Timestamp(stored.lease_end()), stored.incarnation()},
                .result = stored.result()};
  // A statement that waits for the job must not take this for an abort of its own.
  if (!stored.sqlstate().empty()) {
    job.error = RaisedError({stored.sqlstate(), stored.message(), stored.detail(), stored.hint()});
  }
  return job;
}

absl::StatusOr<JobSchedule> DecodeJobSchedule(const std::string& bytes) {
  isochron::sql::StoredJobSchedule stored;
  if (!stored.ParseFromString(bytes) || stored.every() <= 0) {
    return absl::DataLossError("the record of a schedule is damaged");
  }
  return JobSchedule{
      .name = stored.name(),
      .spec = DecodeSpec(stored.spec()),
      .every = runtime::Duration(stored.every()),
      .next = Timestamp(stored.next()),
      .last_job = stored.last_job(),
      .succeeded = stored.has_succeeded() ? Timestamp(stored.succeeded()) : Timestamp::Min()};
}

Task<absl::StatusOr<std::optional<JobRecord>>> LockJob(JobId id, txn::LockMode mode,
                                                       txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(const txn::Values found,
                      co_await transaction->Get({JobKey(SystemRows::kJobs, id)}, mode));
  std::optional<JobRecord> job;
  if (found.front()) {
    CO_ASSIGN_OR_RETURN(job, DecodeJob(*found.front()));
  }
  co_return job;
}

Task<absl::Status> InsertJob(JobRecord* job, txn::Transaction* transaction) {
  const txn::Key counter = SystemPrefix(SystemRows::kLastJobId);
  CO_ASSIGN_OR_RETURN(const txn::Values last,
                      co_await transaction->Get({counter}, txn::LockMode::kExclusive));
  if (!absl::SimpleAtoi(last.front().value_or("0"), &job->id)) {
    co_return absl::DataLossError("the counter of jobs is damaged");
  }
  CO_RETURN_IF_ERROR(transaction->Put(counter, absl::StrCat(++job->id)));
  if (job->id > kEndedJobsKept) {
    const txn::ScanQuery query{.range = {JobKey(SystemRows::kEndedJobs, 0),
                                         JobKey(SystemRows::kEndedJobs, job->id - kEndedJobsKept)}};
    CO_ASSIGN_OR_RETURN(const txn::ScanPage old, co_await transaction->Scan(query, txn::kNoLock));
    for (const txn::ScannedRow& row : old.rows) CO_RETURN_IF_ERROR(transaction->Delete(row.key));
  }
  co_return PutJob(*job, transaction);
}

absl::Status PutJob(const JobRecord& job, txn::Transaction* transaction) {
  if (!job.ended()) return transaction->Put(JobKey(SystemRows::kJobs, job.id), EncodeJob(job));
  RETURN_IF_ERROR(transaction->Delete(JobKey(SystemRows::kJobs, job.id)));
  RETURN_IF_ERROR(transaction->Delete(JobKey(SystemRows::kJobCheckpoints, job.id)));
  return transaction->Put(JobKey(SystemRows::kEndedJobs, job.id), EncodeJob(job));
}

absl::Status PutJobSchedule(const JobSchedule& schedule, txn::Transaction* transaction) {
  isochron::sql::StoredJobSchedule stored;
  stored.set_name(schedule.name);
  EncodeSpec(schedule.spec, stored.mutable_spec());
  stored.set_every(schedule.every.count());
  stored.set_next(schedule.next.nanoseconds());
  stored.set_last_job(schedule.last_job);
  if (schedule.succeeded != Timestamp::Min())
    stored.set_succeeded(schedule.succeeded.nanoseconds());
  return transaction->Put(JobScheduleKey(schedule.name), stored.SerializeAsString());
}

absl::Status JobCancelled(JobId id) {
  return RaisedError({.sqlstate = sqlstate::kQueryCancelled,
                      .message = absl::StrCat("job ", id, " was cancelled")});
}

}  // namespace sql
