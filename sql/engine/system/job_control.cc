// The views and functions with which an operator watches and steers jobs.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/shared/services.h"
#include "sql/engine/jobs/jobs.h"
#include "sql/engine/migration/expiry_schedules.h"
#include "sql/engine/syntax/scanning/secret_text.h"
#include "sql/engine/syntax/trees/schema_statement.h"
#include "sql/engine/system/schema_job.h"
#include "sql/engine/system/system_tables.h"
#include "sql/engine/system/time_values.h"
#include "sql/engine/views/view_rows.h"

namespace sql {

using runtime::Task;

namespace {

Datum NumberUnlessZero(int64_t number) { return number == 0 ? Datum() : Number(number); }

Datum ErrorOfJob(const JobRecord& job) {
  if (job.error.ok()) return Datum();
  const ErrorReport report = ReportOf(job.error);
  return Text(absl::StrCat(report.message, report.detail.empty() ? "" : ": ", report.detail));
}

Task<absl::Status> FillJobs(Frame* frame, ViewRows* rows) {
  CO_ASSIGN_OR_RETURN(const std::vector<JobRecord> jobs,
                      co_await frame->session().database.jobs().List());
  for (const JobRecord& job : jobs) {
    const ServiceJob* const kind = frame->session().database.services().FindJob(job.spec.kind);
    rows->Add(
        {{"id", Number(job.id)},
         {"kind", Text(job.spec.kind)},
         {"description", Text(job.spec.description)},
         {"user_name", Text(job.spec.user)},
         {"state", Text(JobStateName(job.state))},
         {"phase", TextOrNull(job.progress.phase)},
         {"done", Number(job.progress.done)},
         {"total", NumberUnlessZero(job.progress.total)},
         {"node", NumberUnlessZero(job.node.value())},
         {"runs", Number(job.run)},
         {"created", TimestamptzValue(job.created)},
         {"finished", TimestamptzValue(job.finished)},
         {"schedule", TextOrNull(job.schedule)},
         {"error", ErrorOfJob(job)},
         {"result", kind != nullptr && kind->hides_result ? Datum() : TextOrNull(job.result)}});
  }
  co_return absl::OkStatus();
}

Task<absl::Status> FillSchedules(Frame* frame, ViewRows* rows) {
  CO_ASSIGN_OR_RETURN(const std::vector<JobSchedule> schedules,
                      co_await frame->session().database.jobs().Schedules());
  for (const JobSchedule& schedule : schedules) {
    rows->Add({{"name", Text(schedule.name)},
               {"kind", Text(schedule.spec.kind)},
               {"description", Text(schedule.spec.description)},
               {"user_name", Text(schedule.spec.user)},
               {"every", IntervalValue(schedule.every)},
               {"next_run", TimestamptzValue(schedule.next)},
               {"last_job", NumberUnlessZero(schedule.last_job)}});
  }
  co_return absl::OkStatus();
}

template <Task<absl::Status> (Jobs::*steer)(JobId)>
Task<absl::StatusOr<Datum>> SteerJob(const Function*, Row arguments, Frame* frame) {
  CO_RETURN_IF_ERROR(co_await (frame->session().database.jobs().*steer)(arguments[0].integer()));
  co_return VoidValue();
}

Task<absl::StatusOr<Datum>> CancelJob(const Function*, Row arguments, Frame* frame) {
  Jobs& jobs = frame->session().database.jobs();
  CO_ASSIGN_OR_RETURN(const JobRecord job, co_await jobs.Find(arguments[0].integer()));
  const ServiceJob* const kind = frame->session().database.services().FindJob(job.spec.kind);
  if (kind != nullptr && kind->check_cancel != nullptr) CO_RETURN_IF_ERROR(kind->check_cancel(job));
  CO_RETURN_IF_ERROR(co_await jobs.Cancel(job.id));
  co_return VoidValue();
}

Task<absl::StatusOr<Datum>> StartSchemaJob(const Function*, Row arguments, Frame* frame) {
  SchemaJob job{.database = frame->catalog().scope().database, .statements = arguments[0].text()};
  CO_ASSIGN_OR_RETURN(const auto parsed, co_await ParseText(frame, job.statements));
  // The view shows the statements, so they must not hold a password.
  const auto suits = [](const ParsedStatementPtr& one) {
    return std::holds_alternative<syntax::SchemaChange>(one->statement().node) &&
           syntax::CommandAs<syntax::ChangeRole>(one->statement()) == nullptr &&
           syntax::CommandAs<syntax::ChangeSubscription>(one->statement()) == nullptr;
  };
  if (parsed->empty() || !std::ranges::all_of(*parsed, suits)) {
    co_return NotSupported("a job that is not a schema change");
  }
  for (const char* const name : {"search_path", "TimeZone", "DateStyle"}) {
    job.settings.emplace_back(name, *frame->Setting(name));
  }
  job.login = LoginForJob(*frame);
  JobSpec spec{SchemaJob::kKind, syntax::WithoutSecrets(job.statements), frame->user(),
               job.Encode()};
  CO_ASSIGN_OR_RETURN(const JobId id,
                      co_await frame->session().database.jobs().Start(std::move(spec)));
  co_return Datum(id);
}

Task<absl::StatusOr<Datum>> AwaitEndOfJob(const Function*, Row arguments, Frame* frame) {
  Jobs& jobs = frame->session().database.jobs();
  CO_RETURN_IF_ERROR((co_await jobs.Await(arguments[0].integer())).status());
  co_return VoidValue();
}

Task<absl::StatusOr<Datum>> DropJobSchedule(const Function*, Row arguments, Frame* frame) {
  Jobs& jobs = frame->session().database.jobs();
  CO_ASSIGN_OR_RETURN(const std::vector<JobSchedule> schedules, co_await jobs.Schedules());
  const auto found = std::ranges::find(schedules, arguments[0].text(), &JobSchedule::name);
  if (found != schedules.end() && found->spec.kind == kExpiryJob) {
    co_return SqlError({.sqlstate = sqlstate::kDependentObjects,
                        .message = absl::StrCat("schedule \"", found->name, "\" belongs to table ",
                                                found->spec.description),
                        .hint = "Use ALTER TABLE ... RESET (expire_column)."});
  }
  CO_RETURN_IF_ERROR(co_await jobs.DropSchedule(arguments[0].text()));
  co_return VoidValue();
}

constexpr unsigned kSteersJobs = kLastingEffect | kUnrepeatable;
constexpr FunctionEntry kJobFunctions[] = {
    {"start_job(text) int8", StartSchemaJob, kSteersJobs | kWritesRows | kInTransaction},
    {"pause_job(int8) void", SteerJob<&Jobs::Pause>, kSteersJobs},
    {"resume_job(int8) void", SteerJob<&Jobs::Resume>, kSteersJobs},
    {"cancel_job(int8) void", CancelJob, kSteersJobs},
    {"await_job(int8) void", AwaitEndOfJob},
    {"drop_schedule(text) void", DropJobSchedule, kSteersJobs},
};

constexpr SystemView kJobViews[] = {
    {15033,
     "isochron",
     "jobs",
     "id int8, kind text, description text, user_name text, state text, phase text, done int8, "
     "total int8, node int8, runs int8, created timestamptz, finished timestamptz, schedule text, "
     "error text, result text",
     FillJobs,
     0,
     {},
     runtime::Level::k2,
     {{1, runtime::Level::k3}}},
    {15034,
     "isochron",
     "schedules",
     "name text, kind text, description text, user_name text, every interval, "
     "next_run timestamptz, last_job int8",
     FillSchedules,
     0,
     {},
     runtime::Level::k2},
};

}  // namespace

FunctionEntries JobFunctions() { return kJobFunctions; }
SystemViews JobViews() { return kJobViews; }

}  // namespace sql
