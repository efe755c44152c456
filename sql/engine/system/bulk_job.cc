// The functions that start bulk DML, and the view of the tables whose rows expire.
#include "sql/engine/system/bulk_job.h"

#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "sql/engine/frame/query_run.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/jobs/jobs.h"
#include "sql/engine/migration/expiry_schedules.h"
#include "sql/engine/plan/planner.h"
#include "sql/engine/syntax/scanning/secret_text.h"
#include "sql/engine/system/system_tables.h"
#include "sql/engine/system/time_values.h"
#include "sql/engine/views/catalog_rows.h"
#include "sql/engine/views/view_rows.h"
#include "storage/coding.h"

namespace sql {

using runtime::Task;

namespace {

// The settings that can change what a statement means.
std::vector<std::pair<std::string, std::string>> SettingsOfBulkJob(const Frame& frame) {
  const auto& made_up = frame.settings().made_up();
  std::vector<std::pair<std::string, std::string>> settings(made_up.begin(), made_up.end());
  std::erase_if(settings, [](const auto& one) { return syntax::IsSecretSetting(one.first); });
  for (const char* const name :
       {"search_path", "TimeZone", "DateStyle", "IntervalStyle", "bytea_output",
        "extra_float_digits", "default_text_search_config", "row_security",
        "session_replication_role", "isochron.isolation_levels", "default_transaction_isolation"}) {
    settings.emplace_back(name, *frame.Setting(name));
  }
  return settings;
}

Task<absl::StatusOr<Datum>> StartBulkDml(const Function* self, Row arguments, Frame* frame) {
  constexpr int64_t kRowsMax = 100'000;
  // The job would wait for the caller's locks, and no rollback would undo it.
  if (frame->block().is_explicit() || frame->transaction()->id().has_value()) {
    co_return SqlError(
        {.sqlstate = sqlstate::kActiveTransaction,
         .message = absl::StrCat(self->name, "() cannot run inside a transaction block"),
         .hint = "Call it in a statement of its own, which reads no table."});
  }
  const int64_t rows =
      arguments.size() > 1 ? arguments[1].integer() : int64_t{BulkJob::kRowsByDefault};
  if (rows < 1 || rows > kRowsMax) {
    co_return SqlError(sqlstate::kInvalidParameter,
                       absl::StrCat("batch_rows must be from 1 to ", kRowsMax));
  }
  const std::string text = arguments[0].text();
  const absl::StatusOr<PlannedStatement> plan = PlanBatchText(*frame, text, /*sizes=*/nullptr);
  if (!plan.ok()) {
    ErrorReport report = ReportOf(plan.status());
    report.position = -1;  // The client would look for it in the calling statement.
    co_return SqlError(std::move(report));
  }
  CO_RETURN_IF_ERROR(CheckRightsOf(*plan, *frame));
  const BulkJob job{
      plan->targets.front(),
      static_cast<size_t>(rows),
      {frame->catalog().scope().database, text, SettingsOfBulkJob(*frame), LoginForJob(*frame)}};
  JobSpec spec{BulkJob::kKind, syntax::WithoutSecrets(text), frame->user(), job.Encode()};
  CO_ASSIGN_OR_RETURN(const JobId id,
                      co_await frame->session().database.jobs().Start(std::move(spec)));
  co_return Datum(id);
}

Task<absl::StatusOr<Datum>> RunBulkDml(const Function* self, Row arguments, Frame* frame) {
  constexpr runtime::Duration kCancelMax = std::chrono::seconds(5);
  CO_ASSIGN_OR_RETURN(const Datum id, co_await StartBulkDml(self, std::move(arguments), frame));
  Jobs& jobs = frame->session().database.jobs();
  const absl::StatusOr<std::string> result = co_await jobs.Await(id.integer());
  if (!result.ok()) {
    // If the statement was cancelled, the job is still running.
    std::ignore =
        co_await runtime::Shielded(runtime::WithTimeout(kCancelMax, jobs.Cancel(id.integer())));
    co_return result.status();
  }
  int64_t rows = 0;
  if (!absl::SimpleAtoi(*result, &rows)) co_return absl::DataLossError("a job's result is damaged");
  co_return Datum(rows);
}

Task<absl::Status> FillExpiringTables(Frame* frame, ViewRows* rows) {
  Jobs& jobs = frame->session().database.jobs();
  CO_ASSIGN_OR_RETURN(const std::vector<JobSchedule> schedules, co_await jobs.Schedules());
  ForEachTable(*rows, [&](const Table& table) {
    if (!table.expiry) return;
    const auto schedule =
        std::ranges::find(schedules, ExpiryScheduleName(table.id), &JobSchedule::name);
    const bool known = schedule != schedules.end();
    rows->Add(
        {{"schema_name", Text(table.schema)},
         {"table_name", Text(table.name)},
         {"expire_column", Text(table.columns[*table.FindColumn(table.expiry->column)].name)},
         {"expire_after", Datum(table.expiry->after)},
         {"expire_every", Datum(Interval{.microseconds = table.expiry->every})},
         {"next_run", known ? TimestamptzValue(schedule->next) : Datum()},
         {"last_job", known && schedule->last_job != 0 ? Datum(schedule->last_job) : Datum()}});
  });
  co_return absl::OkStatus();
}

constexpr unsigned kStartsBulkJob = kLastingEffect | kUnrepeatable | kWritesRows | kInTransaction;
constexpr FunctionEntry kBulkFunctions[] = {
    {"bulk_dml(statement text, batch_rows int8 = 1000) int8", RunBulkDml,
     kStartsBulkJob | kForEveryRole},
    {"start_bulk_dml(statement text, batch_rows int8 = 1000) int8", StartBulkDml, kStartsBulkJob},
};

constexpr SystemView kExpiryViews[] = {
    {15175,
     "isochron",
     "expiring_tables",
     "schema_name text, table_name text, expire_column text, expire_after interval, "
     "expire_every interval, next_run timestamptz, last_job int8",
     FillExpiringTables,
     0,
     {},
     runtime::Level::k2},
};

}  // namespace

std::string BulkJob::Encode() const {
  std::string bytes;
  storage::AppendVarint(table.value(), &bytes);
  storage::AppendVarint(rows, &bytes);
  storage::AppendBytes(statement.Encode(), &bytes);
  return bytes;
}

absl::StatusOr<BulkJob> BulkJob::Decode(const std::string& bytes) {
  storage::Decoder record(bytes);
  const TableId table(record.TakeVarint());
  const size_t rows = record.TakeVarint();
  ASSIGN_OR_RETURN(SchemaJob statement, SchemaJob::Decode(std::string(record.TakeBytes())));
  RETURN_IF_ERROR(record.Finish("the arguments of a job"));
  return BulkJob{table, rows, std::move(statement)};
}

absl::StatusOr<PlannedStatement> PlanBatchText(const Frame& frame, const std::string& text,
                                               TableSizes* sizes) {
  if (text.size() > kLongText) {
    return SqlError(sqlstate::kLimitExceeded,
                    absl::StrCat("a statement of bulk DML may have at most ", kLongText, " bytes"));
  }
  ASSIGN_OR_RETURN(const auto parsed, ParseShortText(frame, text));
  if (parsed->size() != 1)
    return SqlError(sqlstate::kInvalidParameter, "bulk DML takes exactly one statement");
  return PlanBatch(parsed->front()->statement(), frame.visible_catalog(), sizes,
                   frame.transaction()->isolation());
}

FunctionEntries BulkFunctions() { return kBulkFunctions; }
SystemViews ExpiryViews() { return kExpiryViews; }

}  // namespace sql
