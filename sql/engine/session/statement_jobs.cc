#include "sql/engine/session/statement_jobs.h"

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/world/experiments.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/migration/expiry_schedules.h"
#include "sql/engine/print/names.h"
#include "sql/engine/session/range_walk.h"
#include "sql/engine/session/session.h"
#include "sql/engine/system/bulk_job.h"
#include "sql/engine/system/schema_job.h"
#include "sql/engine/types/time/interval.h"

namespace sql {

using runtime::Task;

Task<absl::StatusOr<std::unique_ptr<Session>>> OpenJobSession(Database* owner, JobId id,
                                                              std::string user, SchemaJob job) {
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<const Catalog> catalog,
                      co_await owner->NewestCatalog());
  co_return OpenJobSessionIn(catalog, owner, id, std::move(user), std::move(job));
}

absl::StatusOr<std::unique_ptr<Session>> OpenJobSessionIn(
    const std::shared_ptr<const Catalog>& catalog, Database* owner, JobId id, std::string user,
    SchemaJob job) {
  const Object* const database = catalog->FindDatabase(job.database);
  if (database == nullptr)
    return SqlError(sqlstate::kInvalidDatabase, "the job's database was dropped");
  job.settings.emplace_back("statement_timeout", "0");
  auto session =
      std::make_unique<Session>(owner, SessionOptions{.user = std::move(user),
                                                      .database = database->name,
                                                      .application_name = absl::StrCat("job ", id),
                                                      .settings = std::move(job.settings),
                                                      .database_id = job.database,
                                                      .defaults = catalog,
                                                      .job_login = std::move(job.login)});
  RETURN_IF_ERROR(session->opened());
  return session;
}

namespace {

// A run that is stopped rolls back, so the next one begins anew.
Task<absl::StatusOr<std::string>> RunSchemaJob(Database* owner, JobRun* run) {
  CO_ASSIGN_OR_RETURN(SchemaJob job, SchemaJob::Decode(run->spec().arguments));
  job.settings.emplace_back("isochron.replay", "off");
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<Session> session,
                      co_await OpenJobSession(owner, run->id(), run->spec().user, job));
  FirstValue unread;
  CO_RETURN_IF_ERROR(co_await session->Run("BEGIN READ WRITE", &unread));
  CO_RETURN_IF_ERROR(co_await session->Run(job.statements, &unread));
  CO_RETURN_IF_ERROR(co_await run->Succeed("", &session->BlockTransaction()));
  CO_RETURN_IF_ERROR(co_await session->Run("COMMIT", &unread));
  co_return std::string();
}

// --- Bulk DML ---

// Needs no right to set them: they are the node's own, or those that the job's creator had.
Task<absl::Status> ImposeSettings(const SchemaJob* job, Frame* frame) {
  for (const auto& [name, value] : job->settings)
    CO_RETURN_IF_ERROR(frame->settings().SetInitial(name, value, SettingSource::kClient));
  frame->session().ApplySettings();
  co_return absl::OkStatus();
}

Task<absl::StatusOr<WalkPosition>> WalkInSession(Database* owner, JobRun* run, std::string user,
                                                 SchemaJob job, RangeWalk::Options options) {
  // The role's stored defaults are meant for its clients.
  SchemaJob login{.database = job.database,
                  .statements = {},
                  .settings = {{"role", "none"},
                               {"isochron.replay", "on"},
                               {"default_transaction_read_only", "off"},
                               {"lock_timeout", "0"}},
                  .login = job.login};
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<Session> session,
                      co_await OpenJobSession(owner, run->id(), std::move(user), std::move(login)));
  CO_RETURN_IF_ERROR(co_await session->RunWork("", std::bind_front(ImposeSettings, &job)));
  if (run->record().run > 1) owner->core().world().experiments().Probe("sql.bulk_resumed");
  RangeWalk walk(session.get(), run, std::move(options));
  co_return co_await walk.Run();
}

absl::StatusOr<PlannedStatement> PlanBulkStep(const BulkJob& job, const Frame& frame,
                                              TableSizes* sizes) {
  ASSIGN_OR_RETURN(PlannedStatement plan, PlanBatchText(frame, job.statement.statements, sizes));
  if (plan.targets.front() == job.table) return plan;
  return SqlError(sqlstate::kNotInPrerequisiteState,
                  "the statement names another table than when the job began");
}

Task<absl::StatusOr<std::string>> RunBulkJob(Database* owner, JobRun* run) {
  CO_ASSIGN_OR_RETURN(const BulkJob job, BulkJob::Decode(run->spec().arguments));
  RangeWalk::Options options{.planner = std::bind_front(PlanBulkStep, job), .rows = job.rows};
  CO_ASSIGN_OR_RETURN(
      const WalkPosition end,
      co_await WalkInSession(owner, run, run->spec().user, job.statement, std::move(options)));
  co_return absl::StrCat(end.changed);
}

// The committed ranges stay. The last of them may be missing from the stored progress.
Task<absl::Status> ShowFinalProgress(JobRun* run) {
  CO_ASSIGN_OR_RETURN(const std::string checkpoint, co_await run->ReadCheckpoint());
  CO_ASSIGN_OR_RETURN(const WalkPosition position, WalkPosition::Decode(checkpoint));
  run->progress() = position.progress();
  co_return absl::OkStatus();
}

// --- Expiry ---

// EXPIRY-CURRENT: the condition comes from the step's own catalog, and is tested on locked rows.
absl::StatusOr<PlannedStatement> PlanExpiryStep(TableId id, bool* ended, const Frame& frame,
                                                TableSizes* sizes) {
  const Table* const table = frame.catalog().FindTable(id);
  *ended = table == nullptr || !table->expiry;
  if (*ended) return SqlError(sqlstate::kNotInPrerequisiteState, "the rows no longer expire");
  const Column& column = table->columns[*table->FindColumn(table->expiry->column)];
  return PlanBatchText(
      frame,
      absl::StrCat("DELETE FROM ", WithoutChildren(*table),
                   QuoteQualified(table->schema, table->name), " WHERE ",
                   QuoteIdentifier(column.name),
                   " OPERATOR(pg_catalog.<) (pg_catalog.now() OPERATOR(pg_catalog.-) ",
                   "interval '", IntervalText(table->expiry->after), "')"),
      sizes);
}

Task<absl::StatusOr<std::string>> RunExpiryJob(Database* owner, JobRun* run) {
  uint64_t number = 0;
  if (!absl::SimpleAtoi(run->spec().arguments, &number))
    co_return absl::DataLossError("the arguments of a job are damaged");
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<const Catalog> catalog,
                      co_await owner->NewestCatalog());
  const Table* const table = catalog->FindTable(TableId(number));
  if (table == nullptr) co_return std::string();
  // At READ COMMITTED it locks only the rows that have expired.
  SchemaJob job{.database = table->database,
                .statements = {},
                .settings = {{"TimeZone", "UTC"},
                             {"row_security", "off"},
                             {"session_replication_role", "origin"},
                             {"isochron.isolation_levels", "on"},
                             {"default_transaction_isolation", "read committed"}}};
  std::string user = OwnerNameOf(*catalog, *table);
  if (user.empty()) user = SessionOptions().user;
  bool ended = false;
  RangeWalk::Options options{.planner = std::bind_front(PlanExpiryStep, table->id, &ended),
                             .rows = BulkJob::kRowsByDefault,
                             .persists = true};
  const absl::StatusOr<WalkPosition> end =
      co_await WalkInSession(owner, run, std::move(user), std::move(job), std::move(options));
  if (ended) co_return std::string();
  CO_RETURN_IF_ERROR(end.status());
  if (end->skipped == 0) co_return std::string();
  co_return SqlError(
      {.sqlstate = sqlstate::kNotInPrerequisiteState,
       .message = absl::StrCat(end->skipped, " of the expired rows could not be deleted"),
       .detail = end->first_error});
}

}  // namespace

void RegisterStatementJobs(Database* database, JobRunner* runner) {
  runner->Register(SchemaJob::kKind, {.run = std::bind_front(&RunSchemaJob, database)});
  runner->Register(BulkJob::kKind, {std::bind_front(&RunBulkJob, database), ShowFinalProgress});
  runner->Register(kExpiryJob, {std::bind_front(&RunExpiryJob, database), ShowFinalProgress});
}

}  // namespace sql
