#include "sql/engine/jobs/job_runner.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/admission/account.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/metrics/log.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/catalog/system_scan.h"
#include "sql/engine/jobs/features.h"
#include "sql/engine/jobs/job_rows.h"
#include "sql/engine/jobs/passing_error.h"
#include "sql/engine/liveness/node_lease.h"
#include "sql/engine/types/error.h"
#include "storage/faults.h"
#include "txn/gateway/session_errors.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

constexpr runtime::Duration kPollEvery = std::chrono::seconds(3);
constexpr runtime::Duration kRetryPause = std::chrono::seconds(1);
// How long a node that stops tries to give its jobs up. Otherwise their leases run out.
constexpr runtime::Duration kGiveUpMax = std::chrono::seconds(1);
constexpr size_t kJobsPerNodeMax = 16;
// A full node still runs this many jobs of each user, so that nobody can hold up all others.
constexpr size_t kJobsForEveryUser = 4;
constexpr size_t kJobsOfAllUsersMax = 64;
// From this run on, every error is final.
constexpr int64_t kRunsMax = 100;

Task<absl::StatusOr<bool>> NeedsRunner(Jobs* jobs, const JobRecord* job) {
  if (!job->attached && job->state == JobState::kPaused) co_return false;
  co_return co_await HasLeaseEnded(&jobs->gateway(), &jobs->truetime(), job->lease, kJobTerms);
}

// Begins the next run. It leaves `adopted` empty if the job needs none.
Task<absl::Status> TryAdopt(Jobs* jobs, JobId id, std::optional<JobRecord>* adopted,
                            LeaseMark lease, txn::Transaction* transaction) {
  adopted->reset();
  CO_ASSIGN_OR_RETURN(std::optional<JobRecord> job,
                      co_await LockJob(id, txn::LockMode::kExclusive, transaction));
  if (!job) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const bool needed, co_await NeedsRunner(jobs, &*job));
  if (!needed) co_return absl::OkStatus();
  if (job->attached) {
    job->state = JobState::kFailed;
    job->finished = jobs->Now();
    job->error =
        SqlError(sqlstate::kConnectionFailure, "the node of its session stopped responding");
  } else {
    ++job->run;
    job->node = jobs->world().node();
    job->lease = lease;
    *adopted = job;
  }
  co_return PutJob(*job, transaction);
}

// Returns when the job of this row succeeded, or Min().
Timestamp SuccessIn(const std::optional<std::string>& ended_row) {
  if (!ended_row) return Timestamp::Min();
  const absl::StatusOr<JobRecord> job = DecodeJob(*ended_row);
  return job.ok() && job->state == JobState::kSucceeded ? job->finished : Timestamp::Min();
}

txn::Key EndedRowOf(const JobSchedule& schedule) {
  return JobKey(SystemRows::kEndedJobs, schedule.last_job);
}

// Starts the schedule's job if it is due. Times that were missed are skipped. With `keeps_success`,
// it also stores the last job's success, because the row of an ended job does not last.
Task<absl::Status> TryAdvanceSchedule(std::string name, Timestamp now, bool keeps_success,
                                      txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(const txn::Values found,
                      co_await transaction->Get({JobScheduleKey(name)}, txn::LockMode::kExclusive));
  if (!found.front()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(JobSchedule schedule, DecodeJobSchedule(*found.front()));
  CO_ASSIGN_OR_RETURN(const std::optional<JobRecord> unfinished,
                      co_await LockJob(schedule.last_job, txn::LockMode::kShared, transaction));
  if (unfinished) co_return absl::OkStatus();
  const Timestamp stored = schedule.succeeded;
  if (keeps_success) {
    CO_ASSIGN_OR_RETURN(const txn::Values ended,
                        co_await transaction->Get({EndedRowOf(schedule)}, txn::LockMode::kShared));
    schedule.succeeded = std::max(stored, SuccessIn(ended.front()));
  }
  if (schedule.next > now) {
    co_return schedule.succeeded == stored ? absl::OkStatus()
                                           : PutJobSchedule(schedule, transaction);
  }
  if (keeps_success && schedule.succeeded == Timestamp::Min()) schedule.succeeded = now;
  JobRecord job{.spec = schedule.spec, .schedule = name, .created = now};
  CO_RETURN_IF_ERROR(co_await InsertJob(&job, transaction));
  schedule.last_job = job.id;
  schedule.next = now - (now - schedule.next) % schedule.every + schedule.every;
  co_return PutJobSchedule(schedule, transaction);
}

// Reports regularly, and cancels `body` when the run must stop.
Task<void> KeepReporting(JobRun* run, runtime::CancelScope* body) {
  while ((co_await runtime::SleepFor(kJobReportEvery)).ok()) {
    const absl::StatusOr<JobState> state = co_await run->Report();
    if (state.ok() ? *state != run->record().state : absl::IsCancelled(state.status())) {
      body->Cancel();
    }
  }
}

Task<absl::StatusOr<std::string>> RunOrCleanUp(const JobKind* kind, JobRun* run) {
  if (run->record().state == JobState::kRunning) co_return co_await kind->run(run);
  if (kind->clean_up != nullptr) CO_RETURN_IF_ERROR(co_await kind->clean_up(run));
  co_return std::string();
}

bool MayPass(const absl::Status& error) {
  if (IsMarkedAsPassing(error)) return true;
  // A shard is overloaded, or its disk is full.
  if (absl::IsResourceExhausted(error)) return txn::IsOverload(error) || storage::IsDiskFull(error);
  return absl::IsUnavailable(error) || absl::IsAborted(error) || absl::IsUnknown(error) ||
         absl::IsDeadlineExceeded(error);
}

// Gives the job its state after a run that began in the state `began`.
void Conclude(JobState began, const absl::StatusOr<std::string>& result, Timestamp now,
              JobRecord* job) {
  if (absl::IsCancelled(result.status())) return;
  if (MayPass(result.status()) && job->run < kRunsMax) {
    job->lease.until = now + kRetryPause;
    if (began == JobState::kRunning) job->error = result.status();
  } else if (began != JobState::kRunning) {
    job->state = began == JobState::kFailing ? JobState::kFailed : JobState::kCancelled;
    if (began == JobState::kCancelling) job->error = result.status();
  } else if (result.ok()) {
    job->Succeed(*result);
  } else if (job->state != JobState::kCancelling) {
    job->state = JobState::kFailing;
    job->error = result.status();
  }
}

Task<absl::Status> AwaitEvent(runtime::Event* event) { co_return co_await event->Wait(); }

}  // namespace

JobRunner::JobRunner(Jobs* jobs) : jobs_(*jobs) { scope_.Spawn(PollForever()); }

void JobRunner::Register(const std::string& name, JobKind kind) {
  kinds_.emplace(name, std::move(kind));
  metrics_.Failures(
      name);  // Prometheus misses the first increase of a counter that it has not seen.
}

void JobRunner::Wake() const {
  loop_.Post([woken = woken_] { woken->Set(); });
}

bool JobRunner::IsEndless(const JobRecord& job) const {
  const auto kind = kinds_.find(job.spec.kind);
  return kind != kinds_.end() && kind->second.endless;
}

// The polls read only the newest commit of the first shard, so that an idle host rests (PX-REST).
Task<void> JobRunner::PollForever() {
  for (;;) {
    std::ignore = co_await runtime::WithTimeout(kPollEvery, AwaitEvent(woken_.get()));
    if (scope_.closed()) co_return;
    woken_->Reset();
    if (jobs_.world().level().Allows(runtime::feature::kJobs)) std::ignore = co_await Poll();
  }
}

Task<absl::Status> JobRunner::PollSchedules() {
  txn::Gateway& gateway = jobs_.gateway();
  CO_ASSIGN_OR_RETURN(std::vector<JobSchedule> schedules, co_await jobs_.Schedules());
  txn::Values ended;
  if (!schedules.empty()) {
    std::vector<txn::Key> keys;
    std::ranges::transform(schedules, std::back_inserter(keys), EndedRowOf);
    const std::unique_ptr<txn::ReadOnly> snapshot = gateway.BeginReadOnly({.single = true});
    CO_ASSIGN_OR_RETURN(ended, co_await snapshot->Get(std::move(keys)));
  }
  const bool keeps_success = jobs_.world().level().Allows(runtime::feature::kScheduleSuccess);
  for (size_t i = 0; i < schedules.size(); ++i) {
    JobSchedule& schedule = schedules[i];
    const Timestamp succeeded = SuccessIn(ended[i]);
    const bool is_news = succeeded > schedule.succeeded;
    if (is_news) schedule.succeeded = succeeded;
    if (schedule.next > jobs_.Now() && !(is_news && keeps_success)) continue;
    std::ignore = co_await gateway.Run(
        std::bind_front(TryAdvanceSchedule, schedule.name, jobs_.Now(), keeps_success));
  }
  metrics_.Show(schedules, jobs_.Now());
  co_return absl::OkStatus();
}

Task<absl::Status> JobRunner::Poll() {
  CO_RETURN_IF_ERROR(co_await PollSchedules());
  txn::Gateway& gateway = jobs_.gateway();
  const std::unique_ptr<txn::ReadOnly> snapshot = gateway.BeginReadOnly({.single = true});
  CO_ASSIGN_OR_RETURN(const std::vector<JobRecord> unfinished,
                      co_await DecodeSystemRows(snapshot.get(), SystemRows::kJobs, DecodeJob));
  std::map<std::string, size_t> running_by_user;
  size_t places = 0;
  const auto count = [&](const JobRecord& job) {
    if (IsEndless(job) || !running_.contains(job.id)) return;
    ++places;
    ++running_by_user[job.spec.user];
  };
  std::ranges::for_each(unfinished, count);
  for (const JobRecord& job : unfinished) {
    if (scope_.closed()) break;
    const bool is_full =
        places >= kJobsOfAllUsersMax ||
        (places >= kJobsPerNodeMax && running_by_user[job.spec.user] >= kJobsForEveryUser);
    if (is_full && !IsEndless(job)) continue;
    // The node that started a job has the first turn.
    const bool offered =
        job.run == 0 && job.schedule.empty() && jobs_.Now() < job.created + kJobLease;
    if (offered && job.node != jobs_.world().node()) continue;
    const bool known = job.attached || kinds_.contains(job.spec.kind);
    if (!known || running_.contains(job.id)) continue;
    CO_ASSIGN_OR_RETURN(const bool needed, co_await NeedsRunner(&jobs_, &job));
    if (!needed || scope_.closed()) continue;
    running_.insert(job.id);
    count(job);
    scope_.Spawn(Adopt(job.id));
  }
  co_return absl::OkStatus();
}

Task<void> JobRunner::Adopt(JobId id) {
  std::optional<JobRecord> job;
  NodeLease lease(&jobs_.liveness(), &jobs_.gateway(), kJobTerms);
  const bool tried = (co_await lease.Write(std::bind_front(TryAdopt, &jobs_, id, &job))).ok();
  if (!job) {
    lease.End(/*row_is_clear=*/true);
  } else if (tried) {
    JobRun run(&jobs_, *std::move(job), &lease);
    co_await Drive(&run);
    woken_->Set();  // The job may need to be cleaned up.
  }
  running_.erase(id);
}

Task<void> JobRunner::Drive(JobRun* run) {
  runtime::Account account(runtime::Priority::kJob);
  runtime::CancelScope body(&scope_.cancel_scope());
  const JobKind& kind = kinds_.at(run->spec().kind);
  if (!kind.urgent) body.set_account(&account);
  runtime::TaskScope reports(loop_, &scope_.cancel_scope());
  reports.Spawn(KeepReporting(run, &body));
  absl::StatusOr<std::string> result = co_await runtime::Under(&body, RunOrCleanUp(&kind, run));
  if (!result.ok() && body.cancelled()) result = absl::CancelledError("the run was stopped");
  co_await reports.Close();
  if (!result.ok() && !absl::IsCancelled(result.status())) {
    jobs_.world().log().Write(runtime::Severity::kWarning, "sql.job_run_failed",
                              {{"job", absl::StrCat(run->id())},
                               {"kind", run->spec().kind},
                               {"why", result.status().message()}});
  }
  bool failed = false;
  Task<absl::Status> store = run->End([&, now = jobs_.Now()](JobRecord* job) {
    Conclude(run->record().state, result, now, job);
    failed = job->state == JobState::kFailing && run->record().state == JobState::kRunning;
  });
  if (scope_.closed())
    store = runtime::Shielded(runtime::WithTimeout(kGiveUpMax, std::move(store)));
  if ((co_await std::move(store)).ok() && failed) metrics_.Failures(run->spec().kind).Add();
}

}  // namespace sql
